"""Adapters that fit the reader's components into a node. Read course/given.py first."""
