"""A database that grows into Dynamo, one idea at a time."""

import kvlab


class Dynamo(kvlab.Node):
    async def put(self, key, value):
        pass

    async def get(self, key):
        pass
