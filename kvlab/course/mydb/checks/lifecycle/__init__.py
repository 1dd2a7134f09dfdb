"""The checks of mydb-grows: a replaced disk, a change of the members, and deletes."""
