"""A database that grows into Dynamo, one idea at a time."""

import kvlab

LIMIT = 3  # carts that fit into this server


class Dynamo(kvlab.Node):
    async def put(self, key, value):
        self.store[key] = value
        self.use(key)

    async def get(self, key):
        if key in self.store:
            self.use(key)
        return self.store.get(key)

    def use(self, key):
        """Note that this cart was used last. Evict the one used longest ago."""
        order = self.disk.setdefault("order", [])
        if key in order:
            order.remove(key)
        order.append(key)
        if len(order) > LIMIT:
            del self.store[order.pop(0)]
