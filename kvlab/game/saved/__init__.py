"""Saved games: write a win as a scenario, verify and run it, and checkpoint an unfinished game."""
