"""The pages of your own database: its Build, and the choice between it and the pieces."""
