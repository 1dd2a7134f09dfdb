"""A first try at mydb-1, which loses its carts in a restart."""

FORGETFUL = """import kvlab

class Mine(kvlab.Node):
    def __init__(self):
        self.carts = {}

    async def put(self, key, value):
        self.carts[key] = value

    async def get(self, key):
        return self.carts.get(key)
"""
