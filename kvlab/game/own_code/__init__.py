"""Run the student's code in the game: a chapter's pieces, a case's repair, or their own database.

level_controller.py  a level whose servers run that code
repair_snapshot.py   adapts a case's level to the student's file
case_controller.py   switches a case's game between the starter code and the repair
attack_replay.py     replays a win against the starter code on the repair
failure_playback.py  builds the frames of a failed run, with server_cards.py and client_history.py
playback.py          steps through frames
check_playback.py    shows any failed run of a design, or a check that has no level
"""
