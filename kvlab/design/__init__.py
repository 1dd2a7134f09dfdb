"""Designs: a store that the reader writes in one file. `kvlab.Node` is in node.py."""
