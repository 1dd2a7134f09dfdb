"""Signal handling and cleanup, so the terminal is restored however the lab exits."""
