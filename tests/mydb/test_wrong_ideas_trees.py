"""In chapter 9, each common wrong idea first fails at a milestone about that idea, and a tree pays off."""

import runpy

import pytest

from kvlab.course.engine.run_checks import PartRunner
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.script.parse import parse
from tests.mydb.stuck import first_failure, replaced

pytestmark = pytest.mark.long

OPTIONAL = "searches_level_by_level"
BY_POSITION = """
    async def leaves(self):
        return [digest for _, digest in self.in_order(self.caller)]

    def in_order(self, peer):
        buckets = [keys for path, keys in self.trees[peer].items() if len(path) > DEPTH]
        pairs = [(key, self.hash(key) ^ digest) for keys in buckets for key, digest in keys.items()]
        return sorted(pairs, key=lambda pair: self.hash(pair[0]))

    async def repair(self, peer, path):
        if await self.call(peer, self.hashes, "") != self.trees[peer].get("", {}):
            theirs = await self.call(peer, self.leaves)
            for at, (key, digest) in enumerate(self.in_order(peer)):
                if theirs[at : at + 1] != [digest]:
                    self.send(peer, self.keep, key, self.disk[key])

    async def descend("""
PULLS = """
    async def repair(self, peer, path):
        mine = self.trees[peer]
        for bucket, digest in (await self.call(peer, self.hashes, "/")).items():
            if mine.get("/", {}).get(bucket) != digest:
                for key, digest in (await self.call(peer, self.hashes, bucket)).items():
                    if mine.get(bucket, {}).get(key) != digest:
                        await self.keep(key, await self.call(peer, self.fetch, key))
"""
WRONG = [
    ("repairs_a_missing_cart", {"theirs.get(child)": "theirs.get(child, digest)"}),
    ("repairs_an_old_copy", {"key, siblings)": "key, key)"}),
    ("repairs_a_missing_cart", {"in cycle(self.peers)": "in self.peers"}),
    ("repairs_only_replicas", {"for peer in replicas": "for peer in self.peers"}),
    ("repairs_an_equal_value", {"key, siblings)": "key, sorted(siblings.values()))"}),
    ("repairs_after_a_restart", {"for key in self.store": "for key in []"}),
    (
        "is_quiet_with_many_carts",
        {'repair(peer, "")': 'repair(peer, "/")', "DEPTH = 3": "DEPTH = 0", "[-DEPTH:]": "[:0]"},
    ),
    ("is_quiet_in_any_order", {"dict(sorted(kept.items()))": "kept"}),
    ("finds_a_missing_cart_cheaply", {"\n    async def repair(": BY_POSITION}),
]


def tree(children, levels):
    """Return our file with another shape of tree. One level is a flat list below a root."""
    digits = f'"".join(chr(256 + self.hash(key) // {children}**at % {children}) for at in range(DEPTH))'
    edits = {"DEPTH = 3": f"DEPTH = {levels}", 'f"{self.hash(key):08x}"[-DEPTH:]': digits}
    return replaced(solution_text(9), edits)


def result(milestone, text, folder):
    of = mydb(9)
    (piece := folder / of.piece).write_text(text, encoding="utf-8")
    return PartRunner(of, piece, seed=1).run(
        next(part for part in of.check_parts() if part.milestone == milestone)
    )


@pytest.mark.corpus
@pytest.mark.parametrize(("milestone", "edits"), WRONG)
def test_wrong_idea_first_fails_at_its_milestone(milestone, edits, tmp_path):
    assert first_failure(9, replaced(solution_text(9), edits), tmp_path) == milestone


@pytest.mark.corpus
def test_four_buckets_miss_only_the_optional_milestone(tmp_path):
    assert first_failure(9, tree(4, 1) + PULLS, tmp_path) == OPTIONAL


@pytest.mark.corpus
@pytest.mark.parametrize(("children", "levels"), [(32, 1), (4, 1), (256, 1), (16, 3), (2, 8), (4, 4)])
def test_only_several_levels_meet_the_optional_milestone(children, levels, tmp_path):
    check = result(OPTIONAL, tree(children, levels), tmp_path)
    assert (check.passed, len(check.measurement.bars)) == ((True, 3) if levels > 1 else (False, 1))


@pytest.mark.corpus
@pytest.mark.parametrize("form", ["{}.hex()", "{}", "base64.b64encode({}).decode()"])
@pytest.mark.parametrize(("children", "levels"), [(64, 1), (16, 2)])
def test_form_of_a_hash_makes_no_difference(form, children, levels, tmp_path):
    edits = {
        "import kvlab": "import base64, hashlib, kvlab",
        "self.hash(repr(content))": form.format("hashlib.sha256(repr(content).encode()).digest()"),
    }
    assert result(OPTIONAL, replaced(tree(children, levels), edits), tmp_path).passed == (levels > 1)


@pytest.mark.corpus
def test_bars_say_which_repair_was_of_a_missing_cart(tmp_path):
    bars = result("finds_an_old_copy_cheaply", solution_text(9), tmp_path).measurement.bars
    assert [label for label, _ in bars] == ["old copy 1", "old copy 2", "old copy 3", "missing cart"]


def test_worked_examples_agree_with_our_file():
    ours = object.__new__(runpy.run_path(str(mydb(9).solution_file))["Dynamo"])

    def root(bucket):
        paths = {}
        for key, siblings in bucket.items():
            ours.rehash(paths, "/", key, siblings)
        return paths[""]

    for one, other, are_equal in runpy.run_path(str(mydb(9).path.with_name("test_mydb_9.py")))["EXAMPLES"]:
        assert (root(one) == root(other)) == are_equal


@pytest.mark.long
@pytest.mark.corpus
def test_traffic_far_above_its_goal_is_counted_only_until_that_is_certain(tmp_path):
    found = result("is_quiet_with_many_carts", solution_text(9, 10), tmp_path)
    assert found.measurement.value > 3 * found.measurement.goal
    assert 11_000 < parse(found.failure.scenario).commands[-1].ms < 15_000  # two whole counts take 20 s


@pytest.mark.long
@pytest.mark.corpus
def test_first_costly_repair_ends_the_measurement(tmp_path):
    found = result("finds_an_old_copy_cheaply", solution_text(9, 12), tmp_path)
    assert (found.passed, len(found.measurement.bars)) == (False, 1)
