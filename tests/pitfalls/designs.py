"""Mistakes planted in right designs. `python -m tests.pitfalls.designs [SECONDS] [NAME]...` gives each one
that much processor time, and says when the fuzzer finds it. It also takes the name of a right design.
"""

from __future__ import annotations

import sys
import time
from pathlib import Path
from tempfile import TemporaryDirectory

from kvlab.design.loader import declared
from kvlab.fuzz.search import hurried, search

DESIGNS = Path(__file__).parents[1] / "fuzz" / "designs"

MISTAKES = {
    "raft_vote_not_saved": ("self.leader, self.heard, self.results =", 'self.disk["vote"] = None\n        &'),
    "raft_figure_8": ("if self.term_at(commit) == self.term:", "if True:"),
    "raft_longest_log_wins": ("last < self.last()", "last[1] < len(self.log)"),
    "raft_leader_reads_alone": (
        'return await self.order(key, ("get",))',
        "if self.leader == self.me and self.term_at(self.disk['applied']) == self.term:\n"
        "            return self.store.get(key)\n        &",
    ),
    "raft_late_append_cuts_the_log": (
        "for at, entry in enumerate(entries, before):",
        "del self.log[before:]\n        &",
    ),
    "raft_wins_with_old_votes": (
        "if self.term == term:\n            self.leader,",
        "if term := self.term:\n            self.leader,",
    ),
    "raft_commits_past_the_match": (
        "min(commit, before + len(entries))",
        "min(commit, len(self.log))",
        "self.log[sent:]",
        "self.log[sent : sent + 2]",
    ),
    "abd_two_are_a_majority": (
        "self.majority(self.keep, key, stamp, value)",
        "self.each(self.nodes, self.keep, key, stamp, value, need=2)",
    ),
    "abd_stamps_from_the_clock": ("stamp = count + 1,", "stamp = self.now(),"),
    "caspaxos_delete_forgets_ballots": ("self.store.pop(key, None)", "&\n            del self.disk[key]"),
}
"""Each name begins with its design. Then come pairs: a text, and what replaces it. & is the old text."""


def planted(name: str, folder: Path) -> Path:
    """Write the design with this mistake into the folder."""
    text = (DESIGNS / "right" / f"{name.partition('_')[0]}.py").read_text(encoding="utf-8")
    edits = MISTAKES.get(name, ())
    for old, new in zip(edits[::2], edits[1::2], strict=True):
        assert old in text, old
        text = text.replace(old, new.replace("&", old))
    (path := folder / f"{name}.py").write_text(text, encoding="utf-8")
    return path


def hunted(path: Path, seconds: float) -> str:
    begun, runs = time.process_time(), 0
    for run in search(hurried(declared(path)), range(1, 1_000_000)):
        runs, took = runs + 1, time.process_time() - begun
        if run.failed or took > seconds:
            break
    found = f"found: {run.violated} {run.sentence}" if run.failed else "not found"
    return f"{took:5.1f} s, {runs:4} runs, seed {run.plan.seed:3}, {found}"


def main(seconds: str = "90", *names: str) -> None:
    with TemporaryDirectory() as folder:
        for name in names or MISTAKES:
            print(f"{name:32} {hunted(planted(name, Path(folder)), float(seconds))}", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
