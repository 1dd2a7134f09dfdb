"""The defense: after a win, you choose the settings, and kvlab attacks them.

desk.py leads the player from boss to boss. choice.py turns settings into a cluster, and a wish into a level.
trial.py lets opponent.py play such a level, and fault_model.py says what it may do there.
results.py collects the findings and the prices (price.py), and grid.py lays them out.
"""
