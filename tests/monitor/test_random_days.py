"""Random days: no right store is accused, no mark is false, and none is missing."""

import contextlib
import re
from random import Random

import pytest

from kvlab.check.durability import stale_reads
from kvlab.errors import UserError
from kvlab.script.parse import parse_line
from kvlab.stages import STAGES
from kvlab.trace import events as e
from tests.helpers.seeds import each_seed
from tests.lab.captions.random_days import random_line, settings
from tests.lab.headless_lab import Reader
from tests.monitor import mark_oracle
from tests.monitor.files import WRONG, saved

pytestmark = pytest.mark.long

VERDICTS = e.AnomalyFound | e.ReadChecked
LINES = 40
GROCERIES = ("milk", "bread", "eggs")


def day(stage, seed, chosen, *, repeats_values=False):
    """Play random lines. Return the verdicts on the reads, and the session."""
    random, verdicts = Random(seed), []
    with Reader(stage, **chosen) as reader:
        world = reader.run.world
        world.watch(lambda event: isinstance(event, VERDICTS) and verdicts.append(event))

        async def do(line):
            with contextlib.suppress(UserError):  # such as a restart of a node that is up
                await reader.run.do(parse_line(line))

        for number in range(LINES):
            line = random_line(reader, random, number)
            if repeats_values:
                line = re.sub(r"\bv(\d+)", lambda value: GROCERIES[int(value[1]) % len(GROCERIES)], line)
            world.submit(lambda _, line=line: do(line))
            world.run_to(world.at_ms() + random.choice([3, 100, 100, 2000]))
        return verdicts, reader.run.session


def anomalies(verdicts):
    return [one for one in verdicts if isinstance(one, e.AnomalyFound)]


def assert_marks_are_true_and_complete(verdicts, session):
    history, stage = session.all_begun(), session.world.stage
    reads = [op for op in history if op.kind == "get" and op.outcome == "ok"]
    left, marked = list(verdicts), []
    for read in reads:
        verdict = next((one for one in left if (one.at_ms, one.node) == (read.end_ms, read.via)), None)
        verdict = verdict or next((one for one in left if abs(one.at_ms - read.end_ms) < 1e-6), None)
        left = [one for one in left if one is not verdict]
        marked.append((read, verdict))
    assert left == []
    right = [
        read
        for read, one in marked
        if one is not None and getattr(one, "kind", "overwritten") == "overwritten"
    ]
    for read, verdict in marked:
        judged = mark_oracle.Read(read, history, stage.contexts, right)
        if isinstance(verdict, e.AnomalyFound):
            assert judged.may(verdict), (str(read), verdict)
        if verdict is None:  # only with a time to live, or an earlier unknown write
            assert any(op.mortal for op in judged.writes) or judged.passed_over(), str(read)
        elif kinds := judged.must():
            assert getattr(verdict, "kind", "right") in kinds, str(read)


@pytest.mark.corpus
@each_seed(30)
@pytest.mark.parametrize("stage", STAGES, ids=lambda stage: stage.name)
def test_a_stage_breaks_no_promise_and_each_wrong_read_is_marked(stage, seed):
    chosen = settings(stage, Random(seed), durable=seed % 2 == 1)
    verdicts, session = day(stage.number, f"{stage.number} {seed}", chosen)
    assert [one for one in anomalies(verdicts) if not one.excuse] == []
    assert_marks_are_true_and_complete(verdicts, session)
    stale = {(read.key, read.end_ms) for read in stale_reads(session.all_begun())}
    assert stale <= {(one.key, one.at_ms) for one in anomalies(verdicts)}


@each_seed(30)
@pytest.mark.parametrize("stage", [6, 9])
def test_values_that_repeat_add_no_mark(stage, seed):
    chosen = {"seed": seed, "r": 1, "w": 1, "gossip_ms": 400}
    unique, repeated = (day(stage, seed, chosen, repeats_values=repeats)[0] for repeats in (False, True))
    assert {one.request for one in anomalies(repeated)} <= {one.request for one in anomalies(unique)}


@pytest.mark.corpus
@each_seed(30)
@pytest.mark.parametrize("step", range(1, 11))
def test_our_file_of_a_chapter_breaks_no_promise(step, seed, tmp_path):
    verdicts, session = day(saved(tmp_path, step), f"{step} {seed}", {"seed": seed, "timeout_ms": 200})
    assert session.history
    assert [one for one in anomalies(verdicts) if not one.excuse] == []
    assert_marks_are_true_and_complete(verdicts, session)


@each_seed(30)
@pytest.mark.parametrize("file", WRONG, ids=lambda file: f"{file[0]}-{file[-1]}"[:20])
def test_no_wrong_answer_of_a_wrong_file_gets_a_check_mark(file, seed, tmp_path):
    chosen = {"seed": seed, "timeout_ms": 200}
    assert_marks_are_true_and_complete(*day(saved(tmp_path, *file), f"{file} {seed}", chosen))


def unsure_line(random, number):
    """Return a line of a day with one key, on which many writes get no ok, and clocks are wrong."""
    one, how = f"n{random.randint(1, 5)}", random.choice(["", "as ben"])
    lines = {
        f"put cart:42 v{number} via {one} {how}": 5,
        f"get cart:42 via {one} {how}": 8,
        f"partition {one} | others": 3,
        "heal": 2,
        f"skew {one} {random.choice(['-1h', '+1h', '+0ms'])}": 1,
    }
    return random.choices(list(lines), list(lines.values()))[0]


@pytest.mark.corpus
@each_seed(30, fixed=(1, 2, 3))
@pytest.mark.parametrize(("stage", "r", "w"), [(5, 2, 2), (5, 1, 3), (5, 1, 2), (6, 1, 3), (6, 1, 2)])
def test_among_unknown_writes_and_wrong_clocks_each_mark_is_there_and_has_its_cause(stage, r, w, seed):
    random, verdicts, skews = Random(seed), [], []
    with Reader(stage, seed=seed, r=r, w=w) as reader:
        reader.run.world.watch(lambda event: isinstance(event, VERDICTS) and verdicts.append(event))
        reader.run.world.watch(lambda event: isinstance(event, e.ClockSkewed) and skews.append(event))
        for number in range(2 * LINES):
            reader.do(line := unsure_line(random, number))
            if not line.startswith("get"):
                continue
            history, op = reader.run.session.history, next(reversed(reader.model.operations.values()))
            judged = mark_oracle.Read(history[-1], history, stage == 6, [])
            if op.is_right:
                assert not judged.passed_over(), line
            elif op.anomaly is not None and op.anomaly.detail == "skew":
                assert judged.may_blame_a_clock(op.anomaly, skews)
        assert [one for one in anomalies(verdicts) if not one.excuse] == []
        assert_marks_are_true_and_complete(verdicts, reader.run.session)


@pytest.mark.corpus
@each_seed(30, fixed=(1, 2, 3))
@pytest.mark.parametrize("stage", [5, 6])
def test_among_retries_no_read_that_goes_back_gets_a_check_mark(stage, seed):
    random, right = Random(seed), []
    with Reader(stage, seed=seed, r=1, w=3) as reader:
        for number in range(2 * LINES):
            line = unsure_line(random, number // 8)
            for _ in range(2 if line.startswith("put") and number % 2 else 1):
                reader.do(line)
            history, op = reader.run.session.history, next(reversed(reader.model.operations.values()), None)
            if not line.startswith("get"):
                continue
            judged = mark_oracle.Read(history[-1], history, stage == 6, right)
            if op.anomaly is not None:
                assert op.anomaly.excuse
                assert op.anomaly.kind != "went back" or judged.may(op.anomaly), line
            elif op.is_right:
                assert not judged.goes_back(), line
                right.append(history[-1])


@each_seed(30)
@pytest.mark.parametrize("is_a_file", [False, True])
def test_on_a_day_without_faults_each_lost_update_is_marked(is_a_file, seed, tmp_path):
    random, marks = Random(seed), 0
    with Reader(saved(tmp_path, 5) if is_a_file else 5, seed=seed) as reader:
        for number in range(3 * LINES):
            deletes = [] if is_a_file else ["del cart:42"]
            request = random.choice([f"put cart:42 v{number}", "get cart:42"] * 2 + deletes)
            reader.do(f"{request} via n{random.randint(1, 5)} {random.choice(['', 'as ann', 'as ben'])}")
            history, op = reader.run.session.history, next(reversed(reader.model.operations.values()))
            if op.kind == "get":
                judged = mark_oracle.Read(history[-1], history, False, [])
                assert op.is_right or (op.anomaly.kind, op.anomaly.excuse) == ("overwritten", "no promise")
                assert not judged.follows_a_lost_update() if op.is_right else judged.may(op.anomaly)
                marks += judged.follows_a_lost_update()
    assert marks
