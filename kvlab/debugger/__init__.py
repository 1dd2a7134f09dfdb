"""The core of both debuggers. It only reads a record, so it also goes backward.

recorded_run.py      records a run again
inspector.py         says what there is to see at each stop, in the types of view_model.py
sequence_diagram.py  turns the run's events into rows
line_values.py       chooses the values next to the code
server_state.py      says in a word what each server has, and variables.py lists it all
menus.py             lists methods and calls
"""
