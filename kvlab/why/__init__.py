"""Why a design has failed: replay its scenario, note each step, and tell the steps that led to the failure.

    explaining.py   the entry: `explain`
    explanation.py  the result, and how it's printed
    hooks.py        a world whose nodes report what they do
    record.py       what each step has read, changed and sent
    findings.py     the causes of the failure, and the way of its value
    plot.py         the rules that choose the steps
    faults.py       each fault as a sentence, with what it did
    words.py        steps and operations as words
    values.py       copies of variables, and their short texts

Invariant: each sentence is made from the record of the run. None guesses the fix.
"""
