"""Uploaded files: unpack them, and match each to a student and an exercise."""
