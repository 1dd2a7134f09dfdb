# Wrong: a node that has lost its disk counts its writes from 1 again, as the same actor. Reported in basho/riak_kv#1094.
"""A map without a leader and without tombstones: each key has dotted values and a version vector.

Source: Bieniusa and others, "An optimized conflict-free replicated set", 2012, in the style of Riak.
A dot is (counter, actor). A value that a vector covers, but that its copy lacks, was replaced or deleted.
Of concurrent values, a read returns the one with the highest dot.
"""

import kvlab

GOSSIP_MS = 300
EMPTY = ({}, {})


def covers(vector, dot):
    counter, actor = dot
    return vector.get(actor, 0) >= counter


def joined(ours, theirs):
    (our_vector, our_values), (their_vector, their_values) = ours, theirs
    values = {dot: value for dot, value in our_values.items() if dot in their_values or not covers(their_vector, dot)}
    values.update({dot: value for dot, value in their_values.items() if not covers(our_vector, dot)})
    actors = sorted({*our_vector, *their_vector})
    return {actor: max(our_vector.get(actor, 0), their_vector.get(actor, 0)) for actor in actors}, values


class Orswot(kvlab.Node):
    promises = ["convergence"]
    survives = ["delay", "loss", "duplication", "partition", "pause", "restart", "skew", "death", "amnesia"]

    def __init__(self):
        self.disk.setdefault("actor", self.me)

    async def put(self, key, value):
        vector, _ = self.copy(key)
        actor = self.disk["actor"]
        counter = vector.get(actor, 0) + 1
        self.change(key, ({**vector, actor: counter}, {(counter, actor): value}))

    async def delete(self, key):
        vector, values = self.copy(key)
        self.change(key, (vector, {}))
        return bool(values)

    async def get(self, key):
        return self.store.get(key)

    def copy(self, key):
        return self.disk.get(("copy", key), EMPTY)

    def change(self, key, copy):
        self.keep(key, copy)
        for peer in self.peers:
            self.send(peer, self.merge, {key: copy})

    def keep(self, key, copy):
        self.disk["copy", key] = copy
        _, values = copy
        if values:
            self.store[key] = values[max(values)]
        else:
            self.store.pop(key, None)

    async def merge(self, copies):
        for key, theirs in copies.items():
            if theirs != self.copy(key):
                self.keep(key, joined(self.copy(key), theirs))

    async def run(self):
        while True:
            for peer in self.peers:
                await self.sleep(GOSSIP_MS)
                keys = sorted(name[1] for name in self.disk if name != "actor")
                self.send(peer, self.merge, {key: self.copy(key) for key in keys})
