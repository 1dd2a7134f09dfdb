"""The game: you are the network, and make a store break its promise, one move at a time.

A level is data (level/). Each move is a line of a scenario, so `kvlab break` can judge a game (game.py).
The terminal and the site both draw the `View` of a `Play`, and know nothing else (play.py).
After a win, the player defends, and kvlab attacks (defense/).
The board has the picture of its chapter's idea (sketches/), and marks the broken promise (violation.py).
If the servers run a design, the view has its code (source_view.py), and the cards its variables
(node_variables.py).
"""
