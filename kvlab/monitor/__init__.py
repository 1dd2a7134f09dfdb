"""Check each read while a cluster runs, with the checkers of `check/`. The lab and the site's Run use it.

Collect the evidence:

    session.py           runs the commands, follows the events, and has each read checked
    evidence.py          all that we know about the cluster
    key_history.py       the recent writes of one key, and its servers
    fault_log.py         the faults so far
    node_activity.py     which nodes of a design have had a request or a message
    source_scan.py       what a design's source certainly doesn't use
    wiped_disks.py       the keys for which a design's disk had something

Check a read:

    read_check.py        whether its answer is right
    anomalies.py         which acknowledged write it has missed
    read_order.py        whether it goes back in time
    overwrites.py        which write a client has replaced without having seen it

Report an anomaly:

    anomaly_reporter.py  makes its event
    causes.py            which faults can have caused it
    contract.py          whether the store had promised better
    sentences.py         all that in words

Invariant: a reported anomaly is certain. If a write that we don't know could explain an answer, we only
report that the history is incomplete.
"""
