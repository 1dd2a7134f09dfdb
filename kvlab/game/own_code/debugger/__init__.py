"""A debugger that also goes backward. It only reads a record, so none of the reader's code runs.

controller.py   keeps the current place, and carries out commands
run_index.py    finds the places to go to: events, the report's lines, and the calls that a line begins
line_values.py  chooses the values next to the code
menus.py        lists methods and calls
variables.py    lists what a server has
"""
