"""mydb: the reader's own database. It's one `kvlab.Node` that grows in chapters 1 to 9, and in the finale.

Only its behavior is judged.

registry.py          the table of the steps
step.py              MydbStep, their type of exercise
task.py              the schema of a step's task, checks, milestones and tips, in chapters/mydb/
milestones.py        the reader's position, from the results. milestone_text.py puts it into words
tips.py              the tips that fit a verdict
solutions.py         our file after each milestone. excerpts.py cuts the lines of a tip out of it
check_thresholds.py  the numbers that the tasks state and the checks use
harness.py           one simulated cluster of the reader's nodes, with assertions
hint_search.py       finds hints that a stand-in keeps outside its store
clock_search.py      finds vector clocks in a message
checks/              what each milestone does, with a file for each chapter
mutation/            questions about the reader's own file
"""
