"""The framework for a design: a store that the reader writes in one file, as a subclass of `kvlab.Node`.

node.py has the API, and node_host.py runs it with RPC (rpc.py), tasks (tasks.py) and persistence (disk/).
"""
