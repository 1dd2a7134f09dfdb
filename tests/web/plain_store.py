"""The text of a reader's file with one dictionary. Tests put their mistakes into it."""

STORE = """import kvlab

class Store(kvlab.Node):
    async def put(self, key, value):
        self.store[key] = value

    async def get(self, key):
        return self.store.get(key)
"""
