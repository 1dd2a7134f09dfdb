"""Pieces: run one of our stages with a component that the reader has written. Start at loader.py."""

from kvlab.moved import names_of_old_file

__getattr__ = names_of_old_file(__name__)
