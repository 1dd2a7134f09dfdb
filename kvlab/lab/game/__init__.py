"""The game's terminal UI. It renders a `View` and forwards input. The rules are in kvlab/game/.

screen.py   handles keys and the mouse, with cursor.py and autoplay.py
plain.py    is the text-only alternative
levels.py   opens levels and saves wins. checkpoints.py stores unfinished games
compose.py  lays out a screen: the header, body.py or defense.py, and the footer
board.py    draws the clients, the servers, and the chapter's diagram (sketches/)
panel.py    draws the text around the board
lines.py    has the layout primitives
"""
