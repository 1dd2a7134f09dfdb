"""Questions about the reader's own file: we change one line, run the file, and ask what happens to Ann.

As in mutation testing, a changed file is a mutant. It is killed if a run shows that it differs.

    mutants.py      the changes that a line allows
    story.py        the steps of a situation, each both a sentence and a part of a run
    situations.py   the situations of each chapter
    runs.py         what a file answers in a situation
    search.py       choose the questions
    listing.py      the code that you need for them
    reason/         why a change gives its answer
    question.py     the result, and its words
    fallback.py     the chapter's usual questions, if there are too few
"""
