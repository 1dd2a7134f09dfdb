"""The class roster: parse an exported list of students, and look them up."""
