"""Your code on the board: a chapter's pieces, or a case's repair.

own_play.py     a level whose servers run your code. Its wins aren't saved
repair.py       a case's level, fitted to your file
repair_play.py  a case's game, in which one key switches between the starter and your repair
film.py         pictures to watch, one after the other
attack.py       a win against the starter, again on your repair
failure.py      a failed check as a film
camera.py       its pictures. run_board.py is their board, and narrating.py has their words
"""
