"""The lab's captions: generate a sentence from a scene. Start at scene_caption.py."""
