"""Run the student's code in the game: a chapter's pieces, a case's repair, or their own database.

level_controller.py  a level whose servers run that code
repair_snapshot.py   adapts a case's level to the student's file
case_controller.py   switches a case's game between the starter code and the repair
attack_replay.py     replays a win against the starter code on the repair
playback.py          steps through the frames of that replay
check_playback.py    opens any run of a design in the debugger, or a check that has no level
debugger_controller.py  steps through the events, lines and calls of that run
"""
