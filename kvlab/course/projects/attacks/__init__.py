"""Casts: a few customers in a short scenario, in which the opponent meddles with a design's own messages.

A scenario alone catches the mistake that its author thought of. The opponent first watches which messages
this design sends. Then it plays the scenario again and again, each time with one of them late, lost or twice.

settings.py         its settings
scenario.py        the lines of a cast, and their mistakes
message_faults.py     the opponent's moves, and the lines that make them
run.py      play one game, and judge each read
final_reads.py   the end of a game: a read at every server
shrink.py   leave out what a failure doesn't need
model.py        the games that the opponent tries
"""
