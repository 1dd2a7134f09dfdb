"""Figures with servers: figure.py takes the clicks, shop.py runs the cluster, and sentences.py tells."""

from kvlab.moved import names_of_old_file

__getattr__ = names_of_old_file(__name__)
