"""The sentences of the game: what a move did, what it changed, and how the game ended."""
