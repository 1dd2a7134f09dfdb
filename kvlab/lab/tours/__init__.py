"""The tour of each stage: its steps, and where the reader is in it."""
