"""The opponent: kvlab plays the network, and looks for the shortest game that breaks a promise.

search.py chooses the games, and fingerprint.py says which positions count as one. What the moves are is up
to a
`Table`: game/defense/model.py has that of a level.
"""
