"""The site's debugger: a recorded run as a sequence diagram, with the lines and values of each step.

kvlab/debugger/ says what there is to see. stepping.py lists the slider's stops, value_budget.py limits the
values at each, and session.py answers the page. Its scripts are in docs/live/exercises/debugger/.
"""
