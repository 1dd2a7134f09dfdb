"""The game's terminal UI. It renders a `View` and forwards input. The rules are in kvlab/game/.

screen.py            handles keys and the mouse, with cursor.py and autoplay.py
plain_text.py        is the text-only alternative
level_navigation.py  opens levels and saves wins. checkpoints.py stores unfinished games
compose.py           lays out a screen: the header, body_layout.py or defense.py, and the footer
board.py             draws the clients, the servers, and the chapter's diagram (diagrams/)
text_panel.py        draws the text around the board
debugger/            draws the debugger for a run of the reader's design
text_layout.py       has the layout primitives
"""
