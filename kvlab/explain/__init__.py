"""Explain a failure of a design: replay its scenario with tracing, and find what led to the violation.

`counterexample_of`, in pipeline.py, runs:

1. recording/  replay the scenario, and trace what each statement of the design reads, writes and sends
2. analysis/   find the operations that contradict each other, and a dynamic backward slice from there
3. excerpt.py  choose the lines and notes of the report
4. events/     list what happened in the run, and tell that as a story. The result is in counterexample.py
5. text/       put values into words, and fit the report on a screen

Invariant: each sentence is made from the record of the run. None guesses the fix.
Invariant: a sentence says "no" or "nowhere" only if that is certain.
Invariant: the work grows with the length of the run, and has a limit.
"""
