"""Execution tracing: replay a scenario, and record what each line of the design reads, writes and sends."""
