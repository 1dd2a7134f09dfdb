"""Text that people type, save and read: quoting, encodings, and the width of a terminal."""
