"""Probes: what a node finds out about its design for the pictures, without knowing any of its names.

Only a world that is `probed` has them. So checks and the fuzzer pay nothing, and their replays stay exact.

host.py        the node that has all probes
placement.py   what @kvlab.replicas answers for a sample of keys
beliefs.py     what @kvlab.alive answers, whenever that changes
checksums.py   whether two replicas have the same, however many keys that is
calls.py       whom a request asks, and which answers count
saved_rows.py  what `disk` has about a key

side_effects.py keeps these questions out of the run.
"""
