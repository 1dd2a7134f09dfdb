"""The parts of the adversary. None of them knows a design.

Before a run:

    design_constants.py    guess the design's waits and counts
    options.py    draw how the run behaves
    workload.py   draw its keys and values
    outage_schedule.py   draw its absences, if it has those

The run itself:

    rolling_outages.py      take one node after the other away, in the middle of its work
    long_outages.py   or let a node miss much, for long
    triggered_faults.py  small faults right after a node has done something
    targeted_reads.py      turn damage inside the nodes into a wrong answer

What these work with:

    instrumentation.py        look into the nodes
    clients.py    write and read
    faults.py     take nodes away, and bring them back
    timeline.py   run each line, and write it down
"""
