"""Why a design has failed: replay its scenario, note each step, and tell the steps that led to the failure.

`explain`, in pipeline.py, has three parts. To change what an explanation tells, you only need the third.

1. Record the run.
    recording/replay.py      run the scenario twice, and make sure that it's the same run
    recording/hooks.py          a world whose nodes report what they do
    recording/record.py         what they report, line by line
    recording/focus.py          which steps of a long run are worth each line
    recording/steps.py          the parts of a record: steps, changes and messages
    recording/change_detection.py       notice which variables of a node have changed
    recording/value_copies.py         copies of their values
2. Find out what matters.
    analysis/contradiction.py  the operations that can't all be right
    analysis/causes.py         what an answer depends on
    analysis/value_search.py       whether a node has the value: yes, no, or we can't tell
    analysis/source_code.py         what a repair adds to its starter
    analysis/faults.py         each fault, with its end and the messages that it has hit
    analysis/findings.py       all of this in one object, for the rules
3. Tell it.
    rules/            what to tell. Start at rules/table.py
    statement.py      what a rule yields
    text/words.py          steps, operations and values as words
    text/times.py          moments and durations as words
    text/client_names.py         what to call the clients
    text/page.py           the statements that fit, between text/headline.py and text/final_state.py
    timeline.py       those statements and the story around them, for the game's board
    explanation.py    the result, and how it's printed

Invariant: each sentence is made from the record of the run. None guesses the fix.
Invariant: a sentence says "no" or "nowhere" only if that is certain.
Invariant: the work grows with the length of the run, and has a limit.
"""
