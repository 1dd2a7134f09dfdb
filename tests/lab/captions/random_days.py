"""Random settings and lines, for a day on any stage."""


def settings(stage, random, durable):
    chosen = {"durable": durable, "seed": random.randrange(1000), "gossip_ms": 400}
    if stage.ring:
        chosen |= {"nodes": random.choice([3, 4, 5, 5, 7]), "zones": random.choice([1, 1, 2])}
    if stage.leader:
        chosen |= {"nodes": random.choice([3, 4, 5]), "gossip_ms": 200}
    if stage.mirrored:
        chosen["choice"] = random.choice(["cp", "ap"])
    if stage.quorum and random.random() < 0.4:
        chosen |= {"r": random.randint(1, 3), "w": random.randint(1, 3)}
    if stage.hints:
        chosen["hint_ttl_ms"] = random.choice([5000, 60_000, 60_000])
    return chosen


def random_line(reader, random, number):
    world, nodes = reader.run.world, reader.model.nodes
    members = [name for name, node in nodes.items() if node.state != "left"]
    one, other = random.choice(members), random.choice(members)
    away = [name for name in members if nodes[name].state != "up"] or [one]
    key = random.choice(["cart:42", "cart:42", "cart:42", "cart:7"])
    how = f"via {random.choice(world.up() or members)} {random.choice(['', '', 'as ben'])}"
    old = reader.model.items.get(one, {}).get(key.encode(), b"missing").decode()
    cut = random.randrange(1, max(2, len(members)))
    random.shuffle(members)
    lines = {
        f"put {key} v{number} {how}": 8,
        f"put {key} v{number} {how} {random.choice(['w=1', 'w=3', 'blind', 'ttl=3s'])}": 2,
        f"put {key} v{number} {how} if {old}": 4 * world.stage.leader,
        f"get {key} {how}": 7,
        f"del {key} {how}": 1,
        f"kill {one}": 3,
        f"restart {random.choice(away)} {random.choice(['', 'empty'])}": 4,
        f"pause {one}": 1,
        f"resume {random.choice(away)}": 2,
        f"partition {' '.join(members[:cut])} | {' '.join(members[cut:])}": 2 * (len(members) > 1),
        "heal": 3,
        f"slow {one} {random.choice([0, 500, 900])}ms": 1,
        random.choice([f"lose {one} {other} 100%", f"cut from {one} to {other}"]): 1 * (one != other),
        f"skew {one} {random.choice(['-10m', '+5s', '+0ms'])}": 1,
        f"add n{len(nodes) + 1}": 0.5,
        f"remove {one}": 0.5,
    }
    if world.stage.quorum and not world.stage.contexts:
        lines |= {"show quorum": 2, f"quorum {random.choice('rw')}={random.randint(1, 3)}": 2}
    if world.stage.trees:
        lines |= {"show trees": 2, f"show trees part={random.choice(['next', 'top', 'level2'])}": 1}
    if world.stage.gossip:
        lines |= {f"show gossip of {one}": 2, "show gossip": 1}
    return random.choices(list(lines), list(lines.values()))[0]
