"""Run the student's code in the game: a chapter's pieces, a case's repair, or their own database.

level_controller.py  a level whose servers run that code
repair_snapshot.py   adapts a case's level to the student's file
case_controller.py   switches a case's game between the starter code and the repair
attack_replay.py     replays a win against the starter code on the repair
check_playback.py    shows any run of a design, or a check that has no level
recorded_run.py      records that run, and node_state.py rebuilds its variables for any moment
failure_playback.py  chooses its events, and builds their frames with server_cards.py and client_history.py
playback.py          steps through frames
debugger/            steps through the lines and calls between those events
"""
