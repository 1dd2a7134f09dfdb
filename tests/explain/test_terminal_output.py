"""A failure's report fits its terminal, and names only files that exist."""

import errno
import json
import os
import subprocess
import sys
import unicodedata
from pathlib import Path
from types import SimpleNamespace

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.cli.fuzz_workers import on_all_cores
from kvlab.explain.text.report import report_rows
from kvlab.fuzz.judge import Kind
from kvlab.fuzz.report import CLIENT, drawn, narrowed
from kvlab.text.cells import columns_of, filled
from tests.explain.small import COPIES, STALE

WIDE = COPIES + f"        self.show('副本节点')\n        print('{'已经保存了这个值' * 5}')"


def width(text):
    return sum(2 if unicodedata.east_asian_width(character) in "WF" else 1 for character in text)


@pytest.mark.long
@pytest.mark.parametrize("columns", [40, 80])
def test_wide_characters_fit(explained, columns):
    assert max(width(row.text) for row in report_rows(explained(WIDE, STALE), columns, None)) <= columns


def test_diagram_wraps_wide_characters():
    assert max(map(width, narrowed(drawn([(0, CLIENT, "n1", False, "副" * 60)]), 80))) <= 80


def test_words_fill_their_lines_and_an_accent_takes_no_column():
    assert columns_of("e\u0301副") == 3
    assert filled(["ab", "c", "副副副副"], 6, "> ", "  ") == ["> ab c", "  副副", "  副副"]


def kvlab(*arguments, before="", **settings):
    program = f"{before}\nfrom kvlab.cli import main\nmain()"
    command = [sys.executable, "-B", "-c", program, *arguments]
    return subprocess.run(command, capture_output=True, text=True, env=os.environ | settings, check=False)


@pytest.mark.processes
def test_terminal_without_these_letters_gets_escapes(scenario_of, tmp_path):
    scenario_of(WIDE, STALE)
    done = kvlab("run", str(tmp_path / "a.scenario"), "--world", "sim", PYTHONIOENCODING="ascii")
    assert (done.returncode, done.stderr) == (1, "")
    assert "n1 prints: \\u5df2" in done.stdout
    assert "That breaks" in done.stdout


@pytest.mark.processes
def test_full_disk_is_one_sentence(design):
    no_room = "import resource; resource.setrlimit(resource.RLIMIT_FSIZE, (0, 0))"
    done = kvlab("fuzz", str(design(COPIES)), "--seeds", "1", before=no_room)
    assert done.returncode != 0
    assert done.stderr.startswith("Error: can't write a temporary file.")


@pytest.mark.long
@pytest.mark.parametrize("flags", [(), ("--json",)])
def test_failure_that_cannot_be_saved_is_shown_without_a_command(design, tmp_path, monkeypatch, flags):
    def no_room(*_, **__):
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.chdir(tmp_path)
    design(COPIES)
    (earlier := Path("fuzz-mine-1.scenario")).write_text("earlier", encoding="utf-8")
    write = Path.write_bytes
    for method in "write_bytes", "write_text":
        monkeypatch.setattr(Path, method, lambda path, *_, **__: no_room(write(path, b"")))
    done = CliRunner().invoke(main, ["fuzz", "mine.py", "--seeds", "1", *flags], catch_exceptions=False)
    assert "Ben read nothing" in done.stdout
    assert "kvlab run" not in done.stdout
    assert not flags or json.loads(done.stdout.splitlines()[0])["scenario"]
    assert f"can't write to {earlier}: No space left on device" in done.stderr
    assert earlier.read_text(encoding="utf-8") == "earlier"
    assert sorted(path.name for path in tmp_path.iterdir()) == [earlier.name, "mine.py"]


@pytest.mark.processes
def test_failure_replaces_no_other_scenario(design, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    design(COPIES)
    Path("fuzz-mine-1.scenario").write_text("earlier", encoding="utf-8")
    for _ in range(2):
        assert CliRunner().invoke(main, ["fuzz", "mine.py", "--seeds", "1"]).exit_code == 1
    assert [path.read_text(encoding="utf-8") for path in tmp_path.glob("fuzz-mine-1.*.scenario")] == [
        "earlier"
    ]


def test_search_goes_on_with_one_core_if_no_worker_can_start(monkeypatch):
    def no_room(*_):
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr("kvlab.cli.fuzz_workers.usable_cores", lambda: 2)
    monkeypatch.setattr("multiprocessing.context.SpawnProcess.start", no_room)
    monkeypatch.setattr("os.environ", os.environ.copy())
    runs = on_all_cores(lambda seeds: [SimpleNamespace(kind=Kind.HOLDS, seed=seeds[0])], range(1, 9), 1)
    assert [run.seed for (run,) in runs] == [*range(1, 9)]
