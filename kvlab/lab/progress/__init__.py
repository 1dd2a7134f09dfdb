"""Progress through the course, in the lab: the reader's current step, and the next one after a tour."""
