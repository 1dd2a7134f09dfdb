"""A design for tests that change its members."""

LOCAL = """
@kvlab.replicas
def owners(self, key):
    return self.nodes[-2:]

async def get(self, key):
    return " ".join(self.nodes) if key == "nodes" else self.store.get(key)
"""
"""Each server stores what it's given, and tells its `self.nodes`."""


def views(cluster):
    return {node: cluster.get("nodes", via=node).value for node in cluster.up}
