"""mydb: the reader's own database. It's one `kvlab.Node` that grows in chapters 1 to 9, and in the finale.

Each chapter's step is a project, and only its behavior is judged.

task.py              a chapter's task, checks, milestones and tips, from chapters/mydb/
milestones.py        the results of the checks and the reader's position, from those of the milestones
checkpoints.py       the reader's file as it was at their last new milestone
solutions.py         our file after each milestone
check_thresholds.py  the numbers that the tasks state and the checks use
step_files.py        which step a file belongs to, with its picture and its number of nodes
harness.py           one simulated cluster of the reader's nodes, with assertions
hint_search.py       finds hints that a stand-in keeps outside its store
checks/              what each milestone does, with a file for each chapter
"""
