"""Projects: a letter says what the shop needs, and checks judge what a cluster of the reader's nodes does.

A case is a project with a starter: a design with a bug, which the reader repairs.

project.py      a project's file, as a value
toml_errors.py      read that file, and explain its mistakes
starters.py     the files that it names: a design to repair, and a level
run_checks.py      run a project's checks on a piece
scripted_checks.py       the checks that follow a script: a restart, a death, a cut. interrupted_writes.py
has those that interrupt
hard_workloads.py         those with values that repeat, many keys and long times
teacher_scenario.py a teacher's scenario, and its mistakes. scenario_variants.py gives it other keys and
values
attacks/          scenarios in which the opponent meddles with the design's messages
budget_checks.py      the checks that measure: data, messages, time
fuzz_checks.py  the checks that the fuzzer makes
harness.py         one run, with customers who notice a wrong answer
step_budget.py     end code that only burns time, by counting
metrics.py      what a design costs, to compare it with others
"""
