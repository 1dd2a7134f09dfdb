"""Why a design has failed: replay its scenario, note each step, and tell the steps that led to the failure.

`explain`, in explaining.py, has three parts. To change what an explanation tells, you only need the third.

1. Record the run.
    replaying.py      run the scenario twice, and make sure that it's the same run
    hooks.py          a world whose nodes report what they do
    record.py         what they report, line by line
    focus.py          which steps of a long run are worth each line
    steps.py          the parts of a record: steps, changes and messages
    watching.py       notice which variables of a node have changed
    values.py         copies of their values
2. Find out what matters.
    contradiction.py  the operations that can't all be right
    causes.py         what an answer depends on
    presence.py       whether a node has the value: yes, no, or we can't tell
    source.py         what a repair adds to its starter
    faults.py         each fault, with its end and the messages that it has hit
    findings.py       all of this in one object, for the rules
3. Tell it.
    rules/            what to tell. Start at rules/table.py
    statement.py      what a rule yields
    words.py          steps, operations and values as words
    times.py          moments and durations as words
    people.py         what to call the clients
    page.py           the statements that fit, between headline.py and ending.py
    timeline.py       those statements and the story around them, for the game's board
    explanation.py    the result, and how it's printed

Invariant: each sentence is made from the record of the run. None guesses the fix.
Invariant: a sentence says "no" or "nowhere" only if that is certain.
Invariant: the work grows with the length of the run, and has a limit.
"""
