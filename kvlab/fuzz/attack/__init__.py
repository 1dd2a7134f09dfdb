"""Adaptive fault injection: the parts of the adversary. They work for any design.

Before a run:

    design_constants.py      find the design's timeouts and batch sizes in its source
    run_options.py           choose the run's options at random, as in swarm testing
    workload.py              choose its keys and values
    outage_schedule.py       choose its long outages, if it has those

During the run:

    rolling_outages.py       take one node after the other down, in the middle of its work
    long_outages.py          or let one node miss many writes
    triggered_faults.py      inject a small fault right after a node has done something
    targeted_reads.py        read from damaged replicas, so a client sees the damage

Their tools:

    instrumentation.py       observe the nodes' state
    clients.py               write and read
    faults.py                begin and end faults
    incremental_scenario.py  run each line, and append it to the scenario
"""
