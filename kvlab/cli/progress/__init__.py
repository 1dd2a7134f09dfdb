"""Progress through the course, for the commands: find the workspace, and print the next step."""
