"""The opponent: kvlab plays the network, and looks for the shortest game that breaks a promise.

search.py chooses the games, and sameness.py says which positions count as one. What the moves are is up to a
`Table`: game/defense/opponent.py has that of a level.
"""
