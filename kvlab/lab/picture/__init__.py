"""The animated view of the cluster. animation.py turns events into scenes, and paint.py draws a scene."""
