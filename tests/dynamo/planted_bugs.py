"""Planted mistakes in the page: at least one for each of its seven ideas."""

from typing import NamedTuple

from kvlab.design.examples import example


class Mistake(NamedTuple):
    right: str
    wrong: str
    day: int = 0
    """The bad day that catches it. 0: only the search does."""

    def planted(self, folder):
        text = example("dynamo").read_text(encoding="utf-8")
        assert text.count(self.right) == 1
        (path := folder / "mine.py").write_text(text.replace(self.right, self.wrong), encoding="utf-8")
        return path


MISTAKES = {
    "ring: each server draws its own": Mistake('self.hash(f"{node}#{i}")', "self.random.getrandbits(32)", 1),
    "ring: each key begins at the same token": Mistake("bisect(self.ring, (self.hash(key),))", "0", 1),
    "replicas: one too few": Mistake("return self.walk(key)[:N]", "return self.walk(key)[: N - 1]", 2),
    "quorum: a read takes the first answer": Mistake("self.ask(R,", "self.ask(1,", 3),
    "quorum: no read repair": Mistake("if answer != newest:", "if False:", 3),
    "quorum: a write waits for one": Mistake("(W, self.keep, key, ({dot", "(1, self.keep, key, ({dot", 3),
    "clocks: a gap counts as seen": Mistake(
        "count == clock.get(node, 0) + 1", "count > clock.get(node, 0)", 4
    ),
    "clocks: a read has no context": Mistake("values()), context", "values()), NOTHING", 4),
    "clocks: a late copy replaces a newer one": Mistake("self.disk.get(key, EMPTY), copy", "copy", 4),
    "gossip: no heartbeat counts as news": Mistake("if beat > self.beats[node]:", "if False:", 5),
    "hints: never handed back": Mistake("await self.hand_back(peer)", "pass", 6),
    "hints: sent and forgotten": Mistake("await self.call(peer, self.keep", "self.send(peer, self.keep", 6),
    "hints: never deleted": Mistake("if not self.hints[key]:", "if False:", 6),
    "hints: a restart forgets them": Mistake("for key in self.store:", "for key in []:", 6),
    "trees: a restart forgets them": Mistake("for key in self.store:", "for key in []:", 7),
    "trees: only keys are hashed": Mistake("leaf, key, content)", "leaf, key, key)", 7),
    "trees: a parent keeps its hash": Mistake(
        "path, sorted(children.items()))", "path, sorted(children))", 7
    ),
}
