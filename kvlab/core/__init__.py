"""The algorithms and data structures, one per file. All are pure: no I/O, clock or global randomness."""
