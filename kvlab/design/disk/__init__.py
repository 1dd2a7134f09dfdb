"""Transparent persistence: a design changes ordinary objects, and kvlab saves them before it sends anything.

This uses dirty tracking and a write barrier. "How a design's data is saved" in docs/architecture.md follows
one change through these files.
"""
