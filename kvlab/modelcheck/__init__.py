"""A bounded model checker: it looks for the shortest sequence of transitions that violates an invariant.

search.py explores the state space of a `Model`, and fingerprint.py recognizes states that it has visited.
The models are a level of the game (game/defense/level_model.py), and an attack on a student's design
(course/projects/attacks/search_space.py).
"""
