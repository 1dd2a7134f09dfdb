"""Figures with servers: figure.py takes the clicks, simulation.py runs the cluster."""

from kvlab.moved import names_of_old_file

__getattr__ = names_of_old_file(__name__)
