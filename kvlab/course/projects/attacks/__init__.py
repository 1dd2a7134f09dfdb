"""Systematic fault injection into a design's messages. A project's file calls such an attack a cast.

A fixed scenario only catches the bug that its author thought of. An attack first records which messages the
design sends. Then it repeats the scenario many times, and delays, drops or duplicates one of them.

    schema.py          the attack's settings
    scenario.py        its requests, and their validation
    message_faults.py  the faults, as lines of a scenario
    search_space.py    the combinations of faults that modelcheck/ explores
    run.py             one run, which checks each read. final_reads.py then reads at every node
    shrink.py          remove what a failure doesn't need
"""
