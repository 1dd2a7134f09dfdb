"""The rules that choose what an explanation tells. Start at table.py."""
