"""Guided tours: the steps of each stage's tour, and the code that runs and verifies them."""
