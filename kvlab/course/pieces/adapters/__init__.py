"""Fit the reader's pieces into a node: a file for each kind of piece. Read course/given.py first."""
