"""A design behaves the same wherever it runs: its timeout, the order of its sets, and its logging."""

from __future__ import annotations

import logging
import re
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest
from click.testing import CliRunner

import kvlab
from kvlab import scorecard
from kvlab.cli import main
from kvlab.cli.options import config_of
from kvlab.course.catalog import our_projects
from kvlab.design.loader import declared
from kvlab.fuzz.search import hurried
from kvlab.lab.defaults import default_config
from kvlab.script.validate import validated
from kvlab.web.cluster.design_figure import DesignFigure
from kvlab.web.debugger.live_run import config_for
from kvlab.web.finale import SHOP

DESIGN = """import kvlab
class Mine(kvlab.Node):
    promises = survives = []
    async def put(self, key, value):
        await self.call("n1", self.keep, key, value)
    async def get(self, key):
        return await self.call("n1", self.read, key)
    async def keep(self, key, value):
        self.store[key] = value
    async def read(self, key):
        return self.store.get(key)
"""


@pytest.fixture
def mine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    (path := tmp_path / "mine.py").write_text(DESIGN, encoding="utf-8")
    return path


# -- timeouts ------------------------------------------------------------------------------------


def test_up_gives_the_call_of_a_design_500_ms(mine: Path) -> None:
    assert config_of(declared(mine)).timeout_ms == 500


def test_call_of_a_design_waits_200_ms_wherever_it_is_tried_out(mine: Path) -> None:
    stage = declared(mine)
    configs = {
        "fuzz": hurried(stage),
        "lab": default_config(stage),
        "scorecard": scorecard.entries([stage], 1)[0][1],
        "shop": DesignFigure(SHOP, mine).shop.config,
        "site": config_for(mine, None),
    }
    assert {name: config.timeout_ms for name, config in configs.items()} == dict.fromkeys(configs, 200)
    assert {one.timeout_ms for one in our_projects().values()} == {200}


@pytest.mark.parametrize(("options", "ms"), [([], 200), (["--timeout", "500"], 500)])
@pytest.mark.long
def test_lab_waits_as_long_and_saves_a_scenario_that_does_too(
    mine: Path, options: list[str], ms: int
) -> None:
    words, typed = (
        ["lab", "mine.py", "--plain", "--world", "sim"],
        "kill n1\nput a 1 via n2\nsave s.scenario\n",
    )
    assert f"within {ms} ms" in CliRunner().invoke(main, [*words, *options], input=typed).output
    assert validated(Path("s.scenario").read_bytes()).cluster.config().timeout_ms == ms


def test_scenario_without_a_timeout_and_the_ten_stages_keep_theirs(mine: Path) -> None:
    assert validated("cluster stage=mine.py").cluster.config().timeout_ms == 500
    assert (config_of(5).timeout_ms, default_config(5).timeout_ms) == (500, 1500)


# -- sets ----------------------------------------------------------------------------------------


@pytest.mark.processes
def test_processes_agree_on_the_order_of_a_set_also_after_a_restart(mine: Path) -> None:
    order = "    async def get(self, key):\n        return ''.join(set('abcdefghijklmnop'))\n"
    mine.write_text(DESIGN + order, encoding="utf-8")
    gets = "get a via n1\nget a via n2\nkill n1\nrestart n1\nget a via n1\n"
    Path("s.scenario").write_text(f"cluster stage=mine.py nodes=2\n{gets}", encoding="utf-8")
    # As a program, because the nodes that tests start are forks, which have one order anyway.
    said = subprocess.check_output([sys.executable, "-m", "kvlab", "run", "s.scenario"], text=True)
    first, *others = re.findall(r"\b[a-p]{16}\b", said)
    assert others == [first, first]


# -- logging -------------------------------------------------------------------------------------

CONFIG = {
    "version": 1,
    "handlers": {"screen": {"class": "logging.StreamHandler"}},
    "root": {"level": "INFO", "handlers": ["screen"]},
}
LOGGING = {
    "a submodule": "import logging.handlers\nlogging.basicConfig(level='INFO')\nsay = logging.info",
    "dictConfig": f"import logging.config\nlogging.config.dictConfig({CONFIG})\nsay = logging.info",
    "from a submodule": (
        f"from logging.config import dictConfig\nfrom logging import info as say\ndictConfig({CONFIG})"
    ),
    "basicConfig": "import logging\nlogging.basicConfig(level='INFO')\nsay = logging.getLogger('a').info",
    "nothing set up": "from logging import warning as say",
    "the old name warn": "from logging import warn as say",
    "the old name fatal": "from logging import fatal as say",
    "a handler": (
        "import logging, sys\nlog = logging.getLogger('mine')\nlog.setLevel('DEBUG')\n"
        "log.addHandler(logging.StreamHandler(sys.stdout))\nsay = log.debug"
    ),
}
LOGS = "    async def keep(self, key, value):\n        say('KEEP %s', key)\n        self.store[key] = value\n"


@pytest.mark.parametrize("world", ["sim", pytest.param("process", marks=pytest.mark.processes)])
@pytest.mark.parametrize("how", LOGGING)
@pytest.mark.filterwarnings("ignore:The 'warn' function is deprecated")
def test_logged_line_is_shown_once_as_a_print_of_its_node(mine: Path, world: str, how: str) -> None:
    mine.write_text(f"{LOGGING[how]}\n{DESIGN}{LOGS}", encoding="utf-8")
    Path("s.scenario").write_text("cluster stage=mine.py nodes=2\nput a 1 via n2", encoding="utf-8")
    before = logging.root.level, [*logging.root.handlers]
    said = CliRunner().invoke(main, ["run", "s.scenario", "--world", world]).output
    (line,) = [line for line in said.splitlines() if "KEEP a" in line]
    assert "n1 prints: " in line
    assert (logging.root.level, logging.root.handlers) == before


def test_logging_config_of_a_design_leaves_the_callers_handlers_open(mine: Path) -> None:
    mine.write_text(f"{LOGGING['dictConfig']}\n{DESIGN}{LOGS}", encoding="utf-8")
    with closing(logging.FileHandler("caller.log")) as handler, kvlab.Cluster(mine, nodes=1):
        assert handler.stream is not None


@pytest.mark.processes
def test_fuzzer_leaves_out_the_logged_lines_of_runs_that_pass(mine: Path) -> None:
    mine.write_text(f"{LOGGING['basicConfig']}\n{DESIGN}{LOGS}", encoding="utf-8")
    command = [sys.executable, "-m", "kvlab", "fuzz", "mine.py", "--seeds", "1"]
    assert "KEEP" not in subprocess.check_output(command, stderr=subprocess.STDOUT, text=True)
