"""Mistakes on the command line: each gets one clear sentence, and nothing starts."""

from __future__ import annotations

import subprocess

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.config import ClusterConfig
from kvlab.config_check import checked


@pytest.fixture(autouse=True)
def _no_process_may_start(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*command: object, **_: object) -> None:
        raise AssertionError(f"started {command}")

    monkeypatch.setattr(subprocess, "Popen", refuse)


MISTAKES = [
    ("up 99", "there is no stage 99. The stages are 1 hashmap"),
    ("up 0", "there is no stage 0. The stages are 1 hashmap"),
    ("lab 99", "there is no stage 99. The stages are 1 hashmap"),
    ("lab 4 --nodes 99", "`kvlab lab 4 --nodes 99 --world sim`"),
    ("lab 4", "the lab needs a terminal"),
    ("up x", "there is no file x. A stage is a number from 1 to 10, or a file"),
    (
        "check store.py",
        "which chapter? Type its number, such as `kvlab check 4`. To name a file, add --piece",
    ),
    ("up", "which stage? Type its number, such as `kvlab up 4`"),
    ("measure", "which chapter? Type its number, such as `kvlab measure 4`"),
    ("up 4 --nodes 0", "must be 3 to 100, not 0"),
    ("up 4 --nodes 2", "must be 3 to 100, not 2"),
    ("up 4 --nodes 13", "at most 12 processes, not 13"),
    ("up 4 --nodes x", "'--nodes': 'x' is not a valid integer"),
    ("up 4 --n 9", "n, the replicas of a key, must be 1 to 5, not 9: each copy needs its own node"),
    ("up 4 --w 2", "w=2. A number in between is a quorum, which comes with stage 5"),
    ("up 4 --w 0", "w, of n=3 replicas, must be 1 to 3, not 0"),
    ("up 4 --r 2", "r=2 comes with stage 5"),
    ("up 4 --memory 10", "memory (bytes) must be at least 1024, not 10"),
    ("up 4 --memory 5parsecs", "expected a number of bytes such as 65536, 64kb or 100mb, not '5parsecs'"),
    ("up 4 --zones 0", "zones must be 1 to 5, not 0"),
    ("up 4 --zones 7", "zones must be 1 to 5, not 7: each zone needs at least one node"),
    ("up 4 --vnodes 0", "vnodes must be 1 to 512, not 0"),
    ("up 3 --n 3 --w 2", "stage 3, ring, stores one copy of each key. Leave out --n --w"),
    ("up 4 --timeout 0", "must be 10 to 60000, not 0"),
    ("up 4 --timeout 2m", "timeout (ms) must be 10 to 60000, not 120000"),
    ("up 4 --timeout soon", "expected whole ms, or a duration such as 80ms, 2s or 1m, not 'soon'"),
    ("up 4 --timeout 10.5ms", "expected whole ms"),
    ("up 7 --gossip 1.5s", "suspect (ms) must be 3000 to 600000, not 1000"),
    ("up 7 --suspect 3s", "a node is suspected first. 2000 is the default, so set `fail` too"),
    ("up 5 --r 0", "r, of n=3 replicas, must be 1 to 3, not 0"),
    ("up 7 --fail 900ms", "fail (ms) must be 1000 to 600000, not 900"),
    ("up 8 --hint-ttl -1", "hint-ttl (ms) must be at least 0, not -1"),
    ("up 9 --exchange -5", "exchange (ms) must be at least 0, not -5"),
    ("up 9 --grace 1s", "grace (ms) must be 2000 to 1000000000, not 1000"),
    ("up 4 --port 80", "a port must be 1024 to 65523, not 80. Leave it out to get a free one"),
    ("up 4 --port 65530", "a port must be 1024 to 65523, not 65530. Leave it out to get a free one"),
    ("up 4 --preset strong", "stage 4, replication, has no --preset. That comes with stage 5"),
    ("up 4 --no-hints", "stage 4, replication, has no --hints. That comes with stage 8"),
    ("up 4 --choice ap", "stage 4, replication, has no --choice. Stage 2 has that"),
    ("up 5 --preset strong --r 1", "preset=strong sets r and w itself. Leave them out, or the preset"),
    ("up 5 --preset mighty", "'mighty' is not one of 'strong', 'weak', 'eventual'"),
    ("up 5 --read-write-back --r 1", "only if r + w > n, but 1 + 2 is not more than 3"),
    ("up 5 --memory 1mb", "stage 5, quorum, has no byte budget"),
    ("diff 4 4", "both are stage 4. `kvlab diff 4 5` shows what stage 5 changes"),
    ("diff 9 9", "both are stage 9. `kvlab diff 8 9` shows what stage 9 changes"),
    ("up 4 --prot 7001", "No such option '--prot'"),
]


@pytest.mark.parametrize(("line", "expected"), MISTAKES, ids=[line for line, _ in MISTAKES])
def test_a_mistake_is_answered_in_one_sentence(line: str, expected: str) -> None:
    result = CliRunner().invoke(main, line.split())
    # The command is wrong, or in one case, there is no terminal.
    assert result.exit_code == (1 if "needs a terminal" in expected else 2)
    assert isinstance(result.exception, SystemExit)  # a clean exit, without a traceback
    complaints = [said for said in result.stderr.splitlines() if said.startswith("Error: ")]
    assert len(complaints) == 1
    assert expected in complaints[0]
    assert result.stderr.splitlines()[-1] == complaints[0]
    assert result.stdout == ""


@pytest.mark.parametrize(
    ("word", "answer"),
    [
        ("lba", "there is no command 'lba'. Did you mean lab?"),
        ("Lab", "there is no command 'Lab'. Did you mean lab?"),
        ("stage", "there is no command 'stage'. Did you mean stages?"),
        ("xyzzy", "there is no command 'xyzzy'. The commands are lab, serve, demo, up"),
    ],
)
def test_an_unknown_command_is_answered_with_the_nearest_one(word: str, answer: str) -> None:
    result = CliRunner().invoke(main, [word])
    assert result.exit_code == 2
    assert answer in result.stderr


@pytest.mark.parametrize(
    "settings",
    [{"stage": 10, "suspect_ms": 4000}, {"stage": 2, "suspect_ms": 4000}, {"stage": 4, "gossip_ms": 1000}],
    ids=str,
)
def test_no_stage_wants_a_setting_that_it_doesnt_use(settings: dict[str, int]) -> None:
    assert checked(ClusterConfig(**settings)).stage == settings["stage"]
