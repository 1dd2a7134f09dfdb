"""Presentation mode: run a scenario in front of a class, one step for each key press."""

from kvlab.moved import names_of_old_file

__getattr__ = names_of_old_file(__name__)
