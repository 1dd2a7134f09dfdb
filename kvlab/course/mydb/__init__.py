"""mydb: the reader's own database. It's one `kvlab.Node` that grows in chapters 1 to 9, and in the finale.

Each chapter's step is a project, and only its behavior is judged.

task.py              a chapter's task, checks and tips, from chapters/mydb/
check_thresholds.py  the numbers that the tasks state and the checks use
step_files.py        which step a file belongs to, with its picture and its number of nodes
harness.py           one simulated cluster of the reader's nodes, with assertions
checks/              what each check does, with a file for each chapter
"""
