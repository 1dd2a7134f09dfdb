"""Wrong solutions of the projects, each with the check that it fails."""

from __future__ import annotations

from pathlib import Path

from kvlab.course.engine.run_checks import run_checks
from kvlab.course.projects.project import Project, find
from kvlab.course.projects.project_file import CheckKind
from kvlab.course.verdict import Check, Failure
from kvlab.explain import violation as v
from tests.projects.designs import design

OPEN, BIG, CARD = find("always-open"), find("too-big"), find("gift-card")

Expected = dict[str, object]


def checked(project: Project, piece: Path, name: str, seed: int = 1) -> Check:
    (check,) = run_checks(project, piece, seed, only=[name], shrinks=False)
    return check


def changed(folder: Path, name: str, old: str, new: str) -> Path:
    text, path = design(name).read_text(), folder / "mine.py"
    assert old in text
    path.write_text(text.replace(old, new))
    return path


def like(kind: type[v.Violation], **fields: object) -> Expected:
    """Describe a violation of this kind, with at least these fields."""
    return {"__class__": kind, **fields}


def assert_violation(failure: Failure, expected: Expected) -> None:
    assert failure.counterexample is not None
    found = failure.counterexample.violation
    assert {name: getattr(found, name, None) for name in expected} == expected, found


UNKNOWN, FAILED = like(v.NoAnswer, outcome="unknown"), like(v.NoAnswer, outcome="failed", reason="no")
NOT_LINEARIZABLE = like(v.BrokenPromise, promise="linearizable")
FULL = like(v.OverBudget, cost="data", value=100)
FORGOTTEN = like(v.WrongRead, found=())
NO_AGREEMENT = like(v.WrongCopy, waited_ms=5000)
REFUSED = like(v.WrongCas, old=(), current=())

WRONG = [
    (BIG, "all_on_n1", "survives_a_death", UNKNOWN),
    (BIG, "always_failed", "answers", FAILED),
    (BIG, "always_failed", "is_quiet_at_night", FAILED),
    (BIG, "always_failed", "serves_many_at_once", like(v.FailedExpectation, found="failed: no")),
    (BIG, "hides_on_disk", "fits_on_the_disks", FULL),
    (BIG, "no_promises", "answers", like(v.WrongRead, found=("last",), allowed=((),))),
    (BIG, "no_promises", "survives_anything", NOT_LINEARIZABLE),
    (OPEN, "nothing_to_compare", "shares", like(v.WrongCopy, node="n1", found=())),
    (OPEN, "real_clock", "ignores_wrong_clocks", like(v.WrongRead, allowed=(("butter-17",),))),
    (BIG, "waits_for_all", "survives_a_death", like(v.TooSlow, took_ms=400)),
    (BIG, "shares_a_dict", "survives_a_cut", like(v.SharedMemory)),
    (BIG, "other_object", "survives_a_cut", like(v.SharedMemory)),
    (BIG, "packs_everything", "fits_on_the_disks", like(v.OverBudget, cost="data")),
    (BIG, "only_in_memory", "fits_on_the_disks", FORGOTTEN),
    (BIG, "only_in_memory", "survives_a_restart", FORGOTTEN),
    (OPEN, "greatest_value_wins", "shares", NO_AGREEMENT),
    (CARD, "never_pays", "pays_once", REFUSED),
    (CARD, "reads_then_writes", "serves_many_at_once", NOT_LINEARIZABLE),
    (OPEN, "tells_once", "agrees_afterwards", NO_AGREEMENT),
    (OPEN, "tells_once", "agrees_after_a_restart", NO_AGREEMENT),
    (OPEN, "tells_once", "survives_a_bad_network", NO_AGREEMENT),
    (BIG, "one_copy", "survives_a_death", UNKNOWN),
    (BIG, "no_write_back", "survives_anything", NOT_LINEARIZABLE),
    (CARD, "one_cashier", "survives_a_death", UNKNOWN),
]

ONE_MISTAKE = [
    (OPEN, "gossip", "sleep(100)", "sleep(9)", "is_quiet_at_night", like(v.OverBudget, cost="messages")),
    (OPEN, "gossip", "sleep(100)", "sleep(3000)", "shares", NO_AGREEMENT),
    (OPEN, "vectors", "if write[1] >=", "if write[0] == self.me and write[1] >=",
     "agrees_without_the_writer", NO_AGREEMENT),
    (OPEN, "vectors", "self.disk.log", "vars(self).setdefault('log', [])",
     "agrees_after_a_restart", NO_AGREEMENT),
    (OPEN, "gossip", "count, _ =", "await self.sleep(self.uptime() // 4000 * 200); count, _ =",
     "answers_alone", like(v.TooSlow, took_ms=200)),
    (BIG, "shards", "[:3]", "[:5]", "fits_on_the_disks", FULL),
    (CARD, "one_cashier", " and found == change[2]", "", "pays_once", REFUSED),
    (CARD, "one_cashier", " == old", " != 0", "pays_once", like(v.WrongCas, old=("50.00",), current=())),
]  # fmt: skip

KEEP = "await self.quorum(self.keep, key, (count + 1, self.random.getrandbits(48)), value)"

CAUGHT = f"try: {KEEP}\n        except kvlab.Unknown: raise kvlab.Failed('no')"

PROPOSE = "        self.tickets.add(ticket)\n"

LEASE = """        if change == ("get",) and key in self.prepared and self.now() < self.lease:
            return self.prepared[key][2]
        self.lease = self.now() + 300
"""

INTERRUPTED = [
    (BIG, "shards", "(count + 1,", "(self.now(),", CheckKind.HALF_WRITE),
    (BIG, "shards", KEEP, CAUGHT, CheckKind.HALF_WRITE),
    (CARD, "paxos", PROPOSE, PROPOSE + LEASE, CheckKind.CUT_OFF),
]
