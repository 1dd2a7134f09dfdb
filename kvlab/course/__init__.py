"""The exercises: their definitions, their checks, and the reader's workspace and progress.

    mydb/      the reader's own database, which grows in chapters 1 to 9
    pieces/    exercises that replace one component of our database
    projects/  exercises that design or repair a whole store
    breaking/  exercises that ask for a failing scenario
    runner/    the test runner

The files in chapters/ import checking.py, compare.py, complexity.py, given.py and measuring.py.
"""
