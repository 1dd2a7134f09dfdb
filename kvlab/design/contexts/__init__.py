"""The contexts of a design, on their way to a client and back."""
