"""Event tracing: the events of a cluster, their file format, and the state that is rebuilt from them."""
