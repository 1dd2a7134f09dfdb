"""Check each read while a cluster runs, with the checkers of `check/`. The lab and the site's Run use it.

    session.py       runs the commands, and reports each right read and each anomaly as an event
    key_history.py   the recent writes of one key, and its servers
    anomalies.py     which acknowledged write a read has missed
    read_order.py    whether a read goes back in time
    overwrites.py    which write a client has replaced without having seen it
    fault_log.py     the faults so far
    causes.py        which of them can have caused an anomaly
    contract.py      whether the store had promised better
    sentences.py     all that in words

Invariant: a reported anomaly is certain. If a write that we don't know could explain an answer, we only
report that the history is incomplete.
"""
