"""Consistency checkers: linearizability, session guarantees, durability and convergence.

Most take the history of the clients' operations, as in Jepsen. All are pure: nothing here runs a cluster.
"""
