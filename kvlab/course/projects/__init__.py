"""Projects and cases: the reader writes or repairs a design, and black-box tests run it in the simulator.

project.py             the two types of exercise. registry.py has the names of ours
project_file.py        the schema of their file. toml_errors.py reports its mistakes
starters.py            the files that it names: a design to repair, and a level
workspace_files.py     where a workspace has the file of a teacher's project
metrics.py             measure a design, to compare it with others
run_trials.py          run the trials of one check, which are these:

scripted_checks.py     a fixed sequence of faults: a restart, a crash, a partition
interrupted_writes.py  a fault in the middle of a write
hard_workloads.py      repeated values, many keys and long outages
teacher_scenario.py    a teacher's scenario. scenario_variants.py changes its keys and values
attacks/               systematic faults in the design's own messages
budget_checks.py       limits on data, messages and latency
"""
