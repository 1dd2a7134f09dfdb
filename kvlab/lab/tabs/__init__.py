"""The lab's detail tabs, each drawn by its own file from one view model (view_model.py)."""
