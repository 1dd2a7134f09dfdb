"""What the lab says about a scene."""
