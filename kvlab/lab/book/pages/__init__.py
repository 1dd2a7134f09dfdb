"""The pages of the book. Each is a subclass of `BookPage`."""
