"""Explain a counterexample: replay its scenario with tracing, and list the steps that led to the failure.

The steps are a kind of dynamic backward slice from the wrong response. `explain`, in pipeline.py, runs:

1. recording/  replay the scenario, and trace what each line of the design reads, writes and sends
2. analysis/   find the operations that contradict each other, and the steps that they depend on
3. rules/      turn those findings into statements. To change what is said, start at rules/table.py
4. text/       fit the statements on a page

explanation.py has the result, and timeline.py arranges the statements for the game's board.

Invariant: each sentence is made from the record of the run. None guesses the fix.
Invariant: a sentence says "no" or "nowhere" only if that is certain.
Invariant: the work grows with the length of the run, and has a limit.
"""
