"""Interactive figures with a cluster. figure.py handles clicks, and simulation.py runs the nodes."""

from kvlab.moved import names_of_old_file

__getattr__ = names_of_old_file(__name__)
