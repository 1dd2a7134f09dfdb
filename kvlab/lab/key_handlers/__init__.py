"""What the keys do, by topic. `Controls` finds a key's action, and calls its handler here."""
