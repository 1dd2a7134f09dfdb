"""The one list of a run's events. A report, `--json` and both debuggers only lay it out.

event_list.py    builds the list from the next five files
selection.py     chooses the requests, messages and changes. request_clients.py names their clients
node_events.py   turns those into events
fault_events.py  adds the faults, with link_faults.py
last_contact.py  adds the last message of a peer that a node believes to be dead
last_event.py    adds the crash, or the check's look at the servers
story.py         puts the list into sentences, short or step by step
run_index.py     gives each event its place among the lines, and node_state.py the variables there
"""
