"""Analyze an execution trace: find the wrong answer, and the steps that it depends on."""
