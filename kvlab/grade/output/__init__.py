"""The reports of a grading run: tables, a gradebook to import, and feedback for each student."""
