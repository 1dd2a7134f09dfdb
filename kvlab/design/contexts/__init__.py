"""Causal contexts of a design: encode them for a client, and validate them when they come back."""
