"""Casts: a few customers in a short scenario, in which the opponent meddles with a design's own messages.

A scenario alone catches the mistake that its author thought of. The opponent first watches which messages
this design sends. Then it plays the scenario again and again, each time with one of them late, lost or twice.

cast.py         its settings
lines.py        the lines of a cast, and their mistakes
meddling.py     the opponent's moves, and the lines that make them
playing.py      play one game, and judge each read
last_reads.py   the end of a game: a read at every server
shortening.py   leave out what a failure doesn't need
table.py        the games that the opponent tries
"""
