"""The picture of each chapter, with the servers around it. The marks are those of the tours.

Each file has a function `board`, which returns the best drawing that fits into a room, or [].
"""
