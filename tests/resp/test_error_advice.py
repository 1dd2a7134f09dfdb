"""What a refusal tells you to do works in the stage that it names."""

from __future__ import annotations

import pytest

from tests.resp.port import serving


def reply(stage: int, line: str) -> str:
    with serving(stage) as port, port.connect() as raw:
        return raw.ask(line.encode() + b"\r\n").decode()


@pytest.mark.parametrize("stage", [1, 5, 10])
def test_advice_for_a_lock_names_the_stages_that_have_one(stage: int) -> None:
    said = reply(stage, "EVALSHA 0 1 lock token")
    assert "in stages 1 and 10, use SET with NX, and DEL. Only in stage 1 can it expire" in said


@pytest.mark.parametrize(
    ("line", "bank_has_it"),
    [
        ("SET a 1 NX", True),
        ("INCR a", True),
        ("GETDEL a", True),
        ("SET a 1 NX PX 5", False),
        ("EXPIRE a 5", False),
        ("PERSIST a", False),
    ],
)
def test_refusal_names_stage_10_only_for_what_it_can_do(line: str, bank_has_it: bool) -> None:
    assert ("Stage 10" in reply(3, line)) == bank_has_it


@pytest.mark.parametrize("durable", [False, True])
def test_only_a_cluster_without_disks_is_emptied_by_a_restart(durable: bool) -> None:
    with serving(3, durable=durable) as port, port.connect() as raw:
        assert (b"restart the cluster" in raw.ask(b"FLUSHALL\r\n")) != durable


@pytest.mark.parametrize("stage", [5, 10])
def test_help_says_that_an_unknown_write_can_still_happen_after_a_read(stage: int) -> None:
    said = reply(stage, "KV.HELP")
    assert "It can still happen after your next read" in said
    assert ("send the same SET with IFEQ again" in said) == (stage == 10)
