"""The animated view of the cluster. film.py turns events into scenes, and paint.py draws a scene."""
