"""The defense: after a win, you choose the settings, and kvlab attacks them.

session.py leads the player from boss to boss. configuration.py turns settings into a cluster, and a wish
into a level.
requirement_check.py lets model.py play such a level, and fault_model.py says what it may do there.
results.py collects the findings and the prices (cost.py), and grid.py lays them out.
"""
