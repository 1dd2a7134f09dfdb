"""The site's debugger: a recorded run as a sequence diagram, with the lines and values of each step.

event_selection.py chooses what to show, sequence_diagram.py and stepping.py put that in order, and session.py
answers the page. Its scripts are in docs/live/exercises/debugger/.
"""
