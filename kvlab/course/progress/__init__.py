"""The record of a reader's work: the progress file, the bookmark, and which exercise they work on."""
