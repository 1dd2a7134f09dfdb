"""Draw each chapter's diagram with the servers around it, using the same symbols as the tours.

A diagram's function `board` returns the best drawing that fits the available size, or [].
"""
