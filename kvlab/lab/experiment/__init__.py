"""The load tab's experiment, without its drawing: the settings, what each has measured, and the keys' lines.

All of it comes from a `Model`, so a replay and the past show what the live cluster showed.
"""
