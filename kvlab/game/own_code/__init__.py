"""Your code on the board: a chapter's pieces, or a case's repair.

own_play.py     a level whose servers run your code. Its wins aren't saved
repair.py       a case's level, fitted to your file
repair_play.py  a case's game, in which one key switches between the starter and your repair
playback.py         pictures to watch, one after the other
attack_replay.py       a win against the starter, again on your repair
failure_playback.py      the run of a check as a film, made of the moments of its explanation
server_cards.py        its servers at one moment. client_history.py has its customers
check_play.py   that film alone, for your own database, which has no level
"""
