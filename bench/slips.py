"""One-line mistakes in our files, each made at the milestone that needs the line. They are model-written."""

from __future__ import annotations

from typing import NamedTuple

from kvlab.course.mydb.solutions import solution_text


class Slip(NamedTuple):
    chapter: int
    milestone: int
    right: str
    wrong: str

    @property
    def text(self) -> str:
        return self.wrong.join(self._around())

    @property
    def line(self) -> int:
        return self._around()[0].count("\n") + 1

    def _around(self) -> tuple[str, str]:
        before, after = solution_text(self.chapter, self.milestone).split(self.right)
        return before, after


SLIPS = (
    Slip(1, 1, "self.store[key] = value", "stored = value"),
    Slip(5, 4, "self.ask(R, self.fetch, key)", "self.each(self.replicas(key), self.fetch, key, need=1)"),
    Slip(6, 4, 'self.disk["count", key] = count', "self.count = count"),
    Slip(6, 4, "dot = (self.me, count)", "dot = (key, count)"),
    Slip(6, 4, "mine | version", "version"),
    Slip(6, 5, "kept.update(siblings)", "kept = siblings"),
    Slip(6, 5, "merged(*answers.values())", "merged(list(answers.values())[0])"),
    Slip(6, 7, "count <= context.get(node, 0)", "count > context.get(node, 0)"),
    Slip(6, 9, "if has_seen(seen, dot)", "if has_seen(context, dot)"),
    Slip(6, 9, "kept.keys() - siblings.keys()", "siblings.keys() - kept.keys()"),
    Slip(6, 9, "context = joined(context, seen)", "joined(context, seen)"),
    Slip(6, 8, "in b.items()", "in a.items()"),
    Slip(6, 17, "or dot in dots", "and dot in dots"),
    Slip(6, 17, "({}, [dot])", "({self.me: count}, [])"),
    Slip(6, 22, "count == clock.get(node, 0) + 1", "count == clock.get(node, 0)"),
    Slip(7, 2, "self.hear, self.me)", "self.hear, peer)"),
    Slip(7, 2, "self.uptime() - self.heard[node]", "self.heard[node] - self.uptime()"),
    Slip(7, 3, "self.beats[self.me] += 1", "self.beats[self.me] = 1"),
    Slip(7, 3, "self.beats[node] = beat", "beats[node] = beat"),
    Slip(7, 13, "len(servers) < need", "len(servers) <= need"),
    Slip(7, 13, "if self.alive(node)]", "if self.alive]"),
    Slip(8, 1, "servers[:N]", "servers[:need]"),
    Slip(8, 6, "if answers.keys().isdisjoint", "if not answers.keys().isdisjoint"),
    Slip(8, 9, "self.me not in replicas", "self.me in replicas"),
    Slip(8, 9, "self.call(peer, self.keep", "self.call(self.me, self.keep"),
    Slip(8, 10, "owed.remove(peer)", "owed.clear()"),
    Slip(8, 10, "del self.hints[key], self.store[key], ", "del self.hints[key], "),
    Slip(8, 22, "self.each(servers, method", "self.each(servers[:N], method"),
    Slip(9, 1, "if key not in theirs", "if key in theirs"),
    Slip(9, 2, "self.hash(repr(siblings))", "self.hash(repr(len(siblings)))"),
    Slip(9, 2, "if peer != self.me", "if peer == self.me"),
    Slip(9, 11, "sorted(children.items())", "sorted(children)"),
    Slip(9, 11, "tree.setdefault(path, {})", "tree.get(path, {})"),
    Slip(9, 13, 'len(path) < len("/")', 'len(path) <= len("/")'),
)
