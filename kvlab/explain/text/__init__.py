"""Format an explanation: its headline, its steps, and the final state of the nodes."""
