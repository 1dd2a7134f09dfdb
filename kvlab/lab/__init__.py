"""The lab: a terminal UI, built on Textual, to watch a cluster and inject faults. Start at app.py."""
