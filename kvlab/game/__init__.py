"""The game: interactive fault injection. The player controls the network, and tries to violate a guarantee.

A level (level/) configures a simulated cluster, its clients ("customers"), their requests ("errands") and the
allowed faults. Each move is a scenario command or two, so `kvlab break` can check a game like any scenario.

simulated_cluster.py  runs the cluster, and moves.py lists the legal moves
move_history.py       has the move history, undo and the verdict
controller.py         handles choices. The terminal and the site only render its `View` (view_model.py)
defense/              swaps the roles after a win: the player chooses settings, and the model checker attacks
own_code/             runs the student's code in the servers
"""
