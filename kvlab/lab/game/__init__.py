"""The game in a terminal. Its rules are in kvlab/game/: these files only show a View, and pass on choices.

screen.py    keys and the mouse, in the book and in `kvlab break N --play`
cursor.py    where the arrows lead. autoplay.py says when a replay takes its next step
plain.py     the game as a numbered list
levels.py    which level is open, where a win goes, and the way to the next level. checkpoints.py keeps it
own_code.py     which of your files it can run
compose.py   one screen: its header, its body and its footer
body.py      it shares the rows between the words and the board
board.py     the customers, the servers, the chapter's picture, and the sentence below them
sketches/    each chapter's picture
servers.py   where the cards stand. cards.py, inboxes.py and customers.py draw those parts
defense.py      in place of the body, while you defend: the result. grid.py draws the settings
panel.py     the goal, the verdict, the hint and the offers
code_listing.py   the code of a design, with the lines that have just run
draw_context.py      the size, the theme and the keys that each part gets
lines.py     what all parts are made of
"""
