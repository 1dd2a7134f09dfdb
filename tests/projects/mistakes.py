"""Wrong solutions of the projects, each with the check that it fails."""

from __future__ import annotations

from pathlib import Path

from kvlab.course.projects.project import CheckKind, Project, find
from kvlab.course.projects.run_checks import run_checks
from kvlab.course.verdict import Check
from tests.projects.designs import design

OPEN, BIG, CARD = find("always-open"), find("too-big"), find("gift-card")


def checked(project: Project, piece: Path, name: str, seed: int = 1) -> Check:
    (check,) = run_checks(project, piece, seed, only=[name], shrinks=False)
    return check


def changed(folder: Path, name: str, old: str, new: str) -> Path:
    text, path = design(name).read_text(), folder / "mine.py"
    assert old in text
    path.write_text(text.replace(old, new))
    return path


WRONG = [
    (BIG, "all_on_n1", "survives_a_death", "and heard unknown"),
    (BIG, "always_failed", "answers", "and heard failed: no. In all, 0 of 50"),
    (BIG, "always_failed", "is_quiet_at_night", "and heard failed"),
    (BIG, "always_failed", "serves_many_at_once", "the shop doesn't work"),
    (BIG, "hides_on_disk", "fits_on_the_disks", "is full: it has 100%"),
    (BIG, "no_promises", "answers", "and found last"),
    (BIG, "no_promises", "survives_anything", "an answer that can't be right"),
    (OPEN, "nothing_to_compare", "shares", "n1 has nothing"),
    (OPEN, "real_clock", "ignores_wrong_clocks", "though the shop had said ok to"),
    (BIG, "waits_for_all", "survives_a_death", "a customer waited 400 ms"),
    (BIG, "shares_a_dict", "survives_a_cut", "Your nodes share memory"),
    (BIG, "other_object", "survives_a_cut", "Your nodes share memory"),
    (BIG, "packs_everything", "fits_on_the_disks", "is full"),
    (BIG, "only_in_memory", "fits_on_the_disks", "found nothing, though the shop had said ok"),
    (BIG, "only_in_memory", "survives_a_restart", "found nothing, though the shop had said ok"),
    (OPEN, "greatest_value_wins", "shares", "we still can't rely on"),
    (CARD, "never_pays", "pays_once", "a good payment was refused"),
    (CARD, "reads_then_writes", "serves_many_at_once", "a card can pay twice"),
    (OPEN, "tells_once", "agrees_afterwards", "we still can't rely on"),
    (OPEN, "tells_once", "agrees_after_a_restart", "we still can't rely on"),
    (OPEN, "tells_once", "survives_a_bad_network", "we still can't rely on"),
    (BIG, "one_copy", "survives_a_death", "and heard unknown"),
    (BIG, "no_write_back", "survives_anything", "such as an old value"),
    (CARD, "one_cashier", "survives_a_death", "and heard unknown"),
]

ONE_MISTAKE = [
    (OPEN, "gossip", "sleep(100)", "sleep(9)", "is_quiet_at_night", "messages a second"),
    (OPEN, "gossip", "sleep(100)", "sleep(3000)", "shares", "after 5 s"),
    (OPEN, "vectors", "if write[1] >=", "if write[0] == self.me and write[1] >=",
     "agrees_without_the_writer", "we still can't rely on"),
    (OPEN, "vectors", "self.disk.log", "vars(self).setdefault('log', [])",
     "agrees_after_a_restart", "we still can't rely on"),
    (OPEN, "gossip", "count, _ =", "await self.sleep(self.uptime() // 4000 * 200); count, _ =",
     "answers_alone", "a customer waited 200 ms"),
    (BIG, "shards", "[:3]", "[:5]", "fits_on_the_disks", "it has 100%"),
    (CARD, "one_cashier", " and found == change[2]", "", "pays_once", "isn't missing"),
    (CARD, "one_cashier", " == old", " != 0", "pays_once", "a card can pay twice"),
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
