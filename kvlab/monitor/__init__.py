"""Check each read while a cluster runs, with the checkers of `check/`. The lab and the site's Run use it.

    session.py       runs the commands, and reports each anomaly as an event
    key_history.py   the recent writes of one key
    anomalies.py     which acknowledged write a read has missed
    fault_log.py     the faults so far
    contract.py      whether the store had promised better
    sentences.py     all that in words

Invariant: a reported anomaly is certain. If a write that we don't know could explain an answer, we only
report that the history is incomplete.
"""
