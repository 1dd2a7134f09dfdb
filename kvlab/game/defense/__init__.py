"""The defense: after a win, you choose the settings, and kvlab attacks them.

desk.py has the dials and the table. choice.py turns the dials into a cluster, and each wish into a level.
trial.py lets opponent.py play those levels, and price.py measures what the settings cost.
"""
