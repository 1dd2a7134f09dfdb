"""Put a failure into words, and lay out its report."""
