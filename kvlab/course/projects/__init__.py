"""Projects: a letter says what the shop needs, and checks judge what a cluster of the reader's nodes does.

A case is a project with a starter: a design with a bug, which the reader repairs.

project.py      a project's file, as a value
reading.py      read that file, and explain its mistakes
starters.py     the files that it names: a design to repair, and a level
judging.py      run a project's checks on a piece
trials.py       the checks that follow a script: a restart, a death, a cut. midway.py has those that interrupt
rude.py         those with values that repeat, many keys and long times
own_scenario.py a teacher's scenario, and its mistakes. varying.py gives it other keys and values
casts/          scenarios in which the opponent meddles with the design's messages
budgets.py      the checks that measure: data, messages, time
random_runs.py  the checks that the fuzzer makes
shop.py         one run, with customers who notice a wrong answer
counting.py     end code that only burns time, by counting
figures.py      what a design costs, to compare it with others
"""
