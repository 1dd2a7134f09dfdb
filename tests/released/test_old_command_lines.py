"""What people typed for an earlier version still works, or they hear what is different now."""

from __future__ import annotations

import errno
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.cli.terminal.output import not_written
from kvlab.copies import NOTHING, Actor, Dot, Item
from kvlab.core.clocks import written
from kvlab.core.hints import Hint
from kvlab.course.checking import watch
from kvlab.messages import Sibling, Version


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def kvlab(line: str) -> str:
    return CliRunner().invoke(main, line.split()).output


def run(*lines: str) -> str:
    Path("a.scenario").write_text("\n".join(lines))
    return kvlab("run a.scenario --world sim --record run.kvlab")


def replayed(word: str) -> list[str]:
    """Return what `kvlab replay run.kvlab --plain | grep WORD` prints."""
    return [line for line in kvlab("replay run.kvlab --plain").splitlines() if word in line]


@pytest.mark.parametrize("stage", [2, 8, 10])
def test_grep_finds_each_kill_in_a_replay(stage: int) -> None:
    run(f"cluster stage={stage}", "put cart milk", "wait 1s", "kill n2", "kill n3", "restart n2", "kill n2")
    assert [line.partition(" s: ")[2] for line in replayed("was killed.")] == [
        f"{node} was killed." for node in ("n2", "n3", "n2")
    ]


def test_replay_has_each_operation_of_a_load() -> None:
    run("cluster stage=5", "load 10/s for 500ms", "wait 1s")
    assert len(replayed(" asks ")) == 5


@pytest.mark.long
def test_replay_says_when_a_node_is_marked_as_failed_also_after_stage_7() -> None:
    run("cluster stage=9", "kill n2", "wait 3s")
    assert replayed("failed")


@pytest.mark.parametrize(
    ("cluster", "names", "hears"),
    [
        ("stage=6", [" as first", " as second"], True),
        ("stage=6", [" as first", ""], True),
        ("stage=6", [" as ann", " as ann"], False),
        ("stage=6", ["", ""], False),
        ("stage=6 chance=named", [" as first", " as second"], False),
        ("stage=5", [" as first", " as second"], False),
    ],
)
def test_scenario_that_gave_each_operation_a_name_hears_that_they_are_clients(cluster, names, hears) -> None:
    said = run(f"cluster {cluster}", *(f"put cart milk{name}" for name in names), "expect get cart = eggs")
    assert "line 4 fails" in said
    assert ("after `as` is a client" in said) == hears


def test_keywords_of_the_first_starters_still_work() -> None:
    dot, item = Dot(Actor("n1"), 1), Item(b"v")
    assert Version(value=b"v", stamp_ms=1, expires_ms=2) == Version(b"v", 1, 2)
    assert Sibling(dot, b"v", stamp_ms=1) == Sibling(dot, b"v", timestamp_ms=1)
    assert Hint(item, expires_ms=5) == Hint(item, 5)
    assert written(None, NOTHING, dot.actor, b"v", stamp_ms=1) == written(None, NOTHING, dot.actor, b"v", 1)
    assert watch(list, beside=watch(list)) is not None
    with pytest.raises(TypeError, match="stamp_ms and timestamp_ms"):
        Version(b"v", stamp_ms=1, timestamp_ms=2)


@pytest.mark.long
@pytest.mark.parametrize("line", ["predict 10 --answers 1,1,1,1,1", "break 10", "measure 10 --quick"])
def test_exercise_of_a_chapter_that_an_old_workspace_lacks_adds_it(line: str) -> None:
    kvlab("init --small .")
    assert not Path("chapters/10_leader").exists()
    assert "Error" not in kvlab(line)
    assert Path("chapters/10_leader/raft.py").is_file()


@pytest.mark.parametrize(
    ("number", "advice"),
    [
        (errno.ENOSPC, "Free some space"),
        (errno.EDQUOT, "Free some space"),
        (errno.ENOENT, ". Choose"),
    ],
)
def test_only_a_full_disk_gets_the_advice_to_free_some_space(number: int, advice: str) -> None:
    assert advice in not_written(OSError(number, "why", "file"))
