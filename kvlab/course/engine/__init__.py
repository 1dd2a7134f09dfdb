"""The engine that checks a design in the simulator. It knows no exercise.

An exercise is a `CheckSuite` to it: that supplies its parts, and runs one of them.

    requirements.py         what a design must do: its promises, checks and budgets
    suite.py                CheckSuite, the interface that an exercise implements
    check_parts.py          a part: the unit that can run in any order, and in any process
    run_checks.py           the entry point: run parts on a file
    part_executor.py        run them in this process. worker_pool.py uses several
    reuse_results.py        which results still hold after an edit

What a part is written with:

    harness.py              a simulated cluster, and clients that verify each response
    fuzz_checks.py          random faults
    traffic.py              count the messages of a run
    step_budget.py          limit the design's work by counting steps

What the reader sees:

    failure_report.py       the counterexample of a failure. broken_rule.py names its rule
    counterexample_text.py  its layout. measurement_text.py draws its number
    status_text.py          the progress of running checks
"""
