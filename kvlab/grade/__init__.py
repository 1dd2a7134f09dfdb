"""What grades a class: `kvlab grade` and the autograders."""
