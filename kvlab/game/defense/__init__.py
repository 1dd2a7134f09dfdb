"""The defense: after a win, the player chooses settings, and the model checker attacks them.

In a level's file, `dials` are the settings, and `wishes` are the requirements. Each of the `rounds` (a
"boss") has a goal, which is a set of requirements.

controller.py         leads the player through the rounds
configuration.py      turns settings into a cluster, and a requirement into a level
requirement_check.py  model-checks that level (level_model.py). fault_model.py describes the allowed faults
pending_checks.py     collects the results and the costs (cost.py), and grid.py arranges them
"""
