"""The debugger in a terminal. Its rules are in kvlab/game/own_code/debugger_controller.py.

keys.py            says what each key does
layout.py          draws a screen, with annotated_code.py and diagram.py
plain_text.py      is the text-only alternative
recheck.py         checks the file again after each save, for an exercise with design_watcher.py
recheck_result.py  shows the result of that check, or of the one that the book has made
"""
