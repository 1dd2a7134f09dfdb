"""The engine that checks a design in the simulator. It knows no exercise.

An exercise is a `CheckSuite` (suite.py) to it: that supplies its parts, and runs one of them. The entry point
is run_checks.py, and a part is written with harness.py.
"""
