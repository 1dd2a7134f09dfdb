"""A server for RESP, the protocol of Redis. server.py reads requests, and commands.py lists the commands."""

from kvlab.moved import names_of_old_file

__getattr__ = names_of_old_file(__name__)
