"""The path through the book, in the commands: how far you are, and the way on."""
