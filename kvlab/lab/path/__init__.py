"""The path through the book, in the lab: how far you are, and what the end of a tour offers."""
