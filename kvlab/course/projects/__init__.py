"""Projects: the reader implements a specification, and black-box tests run it in the simulator.

A case is a project that begins with a buggy design, which the reader repairs.

    project.py             the schema of a project's file. toml_errors.py reports its mistakes
    starters.py            the files that it names: a design to repair, and a level
    run_checks.py          the entry point: run a project's checks on a design
    harness.py             one cluster, and clients that verify each response
    step_budget.py         limit the design's work by counting steps
    metrics.py             measure a design, to compare it with others

The kinds of checks:

    scripted_checks.py     a fixed sequence of faults: a restart, a crash, a partition
    interrupted_writes.py  a fault in the middle of a write
    hard_workloads.py      repeated values, many keys and long outages
    teacher_scenario.py    a teacher's scenario. scenario_variants.py changes its keys and values
    attacks/               systematic faults in the design's own messages
    fuzz_checks.py         random faults
    budget_checks.py       limits on data, messages and latency
"""
