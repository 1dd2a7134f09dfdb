"""Watch mode for a design: fuzz it at each save, and step through the counterexample."""
