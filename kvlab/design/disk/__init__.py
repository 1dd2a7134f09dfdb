"""Persistence for a design."""
