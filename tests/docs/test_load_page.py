"""The page on load says what its examples do, and has today's limits."""

import re
from pathlib import Path

import pytest

from kvlab.config import NODES_MAX, SIMULATED_NODES_MAX
from kvlab.facts.load import JSON_KEYS
from kvlab.script.validate import validated
from kvlab.world.service_queue import LARGE_BYTES, QUEUE_MAX
from tests.script.simulated import run

DOCS = Path(__file__).parents[2] / "docs"
PAGE = (DOCS / "load.md").read_text(encoding="utf-8")
RUSH, CHANGE, PRINTED = re.findall(r"```text\n(.*?)```", PAGE, re.S)


@pytest.mark.long
@pytest.mark.corpus
def test_scenarios_hold():
    assert (DOCS / "examples/rush.scenario").read_text(encoding="utf-8") == RUSH
    assert run(RUSH).holds
    assert run(CHANGE).holds


@pytest.mark.long
@pytest.mark.corpus
def test_without_retries_the_cluster_recovers():
    lines = [line for line in RUSH.replace(" retries=2", "").splitlines() if not line.startswith("expect")]
    assert run("\n".join([*lines, lines[1], "expect served > 99%"])).holds


@pytest.mark.long
@pytest.mark.corpus
def test_program_prints_what_the_page_shows(capsys):
    (program,) = re.findall(r"```python\n(.*?)```", PAGE, re.S)
    exec(program, {})
    assert capsys.readouterr().out == PRINTED


def test_page_has_each_figure_and_limit():
    assert [name for name in JSON_KEYS if f"`{name}`" not in PAGE] == []
    limits = (
        f"{LARGE_BYTES:,} bytes",
        f"holds {QUEUE_MAX:,}",
        f"{SIMULATED_NODES_MAX} nodes",
        f"at {NODES_MAX}.",
    )
    assert [limit for limit in limits if limit not in PAGE] == []
    assert len(validated("\n".join(["cluster stage=1", *re.findall(r"    (expect .*)", PAGE)])).lines) == 6
