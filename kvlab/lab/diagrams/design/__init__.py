"""The diagrams for a design. They draw facts/design/ with the marks of our stages' diagrams.

ring.py      `show ring`: the ring, the key's replicas, and each server's share
versions.py  `show clocks`: siblings, saved rows and contexts
beliefs.py   `show gossip`: which server believes which one dead, and since when
repair.py    `show trees`: which replicas differ, and what their repair has cost

`show quorum` needs no diagram of its own.
"""
