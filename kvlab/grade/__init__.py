"""Batch grading for instructors: `kvlab grade`, `kvlab exam`, and autograders for Gradescope and GitHub.

load_class.py matches uploads/ to the roster/. batch.py runs the checks, and output/ writes the reports.
"""
