"""Run a file of the reader's, a piece or a design: name the line of each error, and end endless loops."""
