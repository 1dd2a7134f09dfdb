"""A wrong mark fails, and each test belongs to one part. These tests run pytest on small files."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from collections import Counter
from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.helpers.marks import MISSING, NEEDLESS

pytestmark = pytest.mark.processes

ROOT = Path(__file__).parents[2]

SAMPLES = """
import asyncio, multiprocessing, os, subprocess
import pytest

processes = pytest.mark.processes

def start():
    subprocess.run(["true"])

@pytest.fixture(scope="module")
def server():
    start()
    yield
    start()

@pytest.fixture(scope="module")
def client(server): pass

@pytest.fixture(scope="module", params=[True, False])
def either(request):
    if request.param:
        start()

@pytest.fixture
def at_the_end():
    yield
    start()

@processes
def test_right_with_a_shared_fixture(server): pass
@processes
def test_right_though_the_fixture_runs_already(client): pass
def test_missing_though_the_fixture_runs_already(client): pass
def test_missing_with_a_fixture_by_name(request): request.getfixturevalue("server")
def test_missing_at_the_end(at_the_end): pass
def test_missing_with_subprocess(): start()
def test_missing_with_a_shell(): os.system("true")
def test_either(either): pass

def test_missing_with_asyncio():
    async def main():
        await (await asyncio.create_subprocess_exec("true")).wait()
    asyncio.run(main())

@pytest.mark.parametrize("method", ["spawn", "forkserver"])
def test_missing_with_multiprocessing(method):
    process = multiprocessing.get_context(method).Process(target=int)
    process.start()
    process.join()

@pytest.mark.parametrize("world", ["sim", "process"])
def test_world(world): start()

@processes
def test_needless(): pass
@processes(sometimes=True)
def test_right_sometimes(): pass
@processes
def test_right_if_skipped(): pytest.skip()

@processes
@pytest.mark.parametrize("starts", [False, True, False])
def test_right_for_one_case(starts):
    if starts:
        start()

@processes
@pytest.mark.parametrize("case", [1, 2])
def test_table(case): pass

def test_right_though_a_shared_fixture_ends_after_it(): pass
"""

PARTS = """
import subprocess
import pytest

def test_plain(): pass
@pytest.mark.long
def test_long(): pass
@pytest.mark.processes
def test_real(): subprocess.run(["true"])
@pytest.mark.parametrize("world", ["sim", "process"])
def test_world(world): pass
@pytest.mark.smoke
@pytest.mark.processes
def test_smoke(): subprocess.run(["true"])
"""


CORPORA = """
import pytest

@pytest.mark.corpus(chapter="chapter")
@pytest.mark.parametrize(("chapter", "case"), [*((1, case) for case in range(49)), (2, 0), (3, 0)])
def test_answer(chapter, case): pass
@pytest.mark.corpus
@pytest.mark.parametrize("case", range(4))
def test_answer_of_another_kind(case): pass
@pytest.mark.parametrize("case", range(10))
def test_table(case): pass
""" + "".join(f"@pytest.mark.corpus\ndef test_number_{number}(): pass\n" for number in range(6))


def complaints(folder: Path, text: str, *words: str, sample: str = "") -> dict[str, str]:
    """Run this file with our settings. Return each test that ran, and why it failed."""
    (folder / "test_it.py").write_text(text)
    command = [sys.executable, "-m", "pytest", "-n0", "-c", ROOT / "pyproject.toml", "--rootdir=."]
    done = subprocess.run(  # in /tmp, because the socket of a fork server needs a short path
        [*command, "--basetemp=temp", "--junitxml=report.xml", *words],
        cwd=folder,
        env=os.environ | {"TMPDIR": "/tmp", "KVLAB_SAMPLE": sample},
        capture_output=True,
        text=True,
    )
    assert done.returncode in (0, 1), done.stdout + done.stderr
    return {
        case.attrib["name"]: "".join(part.text for part in case if part.tag != "skipped")
        for case in ElementTree.parse(folder / "report.xml").iter("testcase")
    }


def test_a_missing_mark_fails_and_so_does_a_needless_one(tmp_path: Path) -> None:
    found = complaints(tmp_path, SAMPLES, "test_it.py")
    missing = [name for name in found if "missing" in name] + ["test_either[True]", "test_world[sim]"]
    wrong = dict.fromkeys(missing, MISSING) | dict.fromkeys(["test_needless", "test_table[2]"], NEEDLESS)
    assert {name: said for name, said in found.items() if said} == wrong
    assert (len(wrong), len(found)) == (12, 23)


def test_one_case_alone_does_not_show_that_the_mark_of_its_table_is_needless(tmp_path: Path) -> None:
    assert complaints(tmp_path, SAMPLES, "test_it.py::test_table[2]") == {"test_table[2]": ""}


@pytest.mark.parametrize(
    ("part", "tests"),
    [
        ("first", ["test_plain", "test_world[sim]", "test_smoke"]),
        ("rest", ["test_long", "test_real", "test_world[process]"]),
    ],
)
def test_each_test_belongs_to_one_part(tmp_path: Path, part: str, tests: list[str]) -> None:
    assert complaints(tmp_path, PARTS, "test_it.py", f"--part={part}") == dict.fromkeys(tests, "")


def test_first_part_does_not_collect_a_file_that_had_only_slow_tests(tmp_path: Path) -> None:
    slow = "import pytest\n@pytest.mark.long\ndef test_long(): pass\n"
    (tmp_path / "tests").mkdir()
    (tmp_path / "test_other.py").write_text(PARTS.replace("test_plain", "test_other"))
    complaints(tmp_path, slow, ".", "--record-durations")
    recorded = json.loads((tmp_path / "tests" / "durations.json").read_text())
    assert {file: list(parts) for file, parts in recorded.items()} == {
        "test_it.py": ["rest"],
        "test_other.py": ["first", "rest"],
    }
    first = complaints(tmp_path, "raise ImportError", ".", "--part=first")
    assert list(first) == ["test_other", "test_world[sim]", "test_smoke"]
    assert "test_new" in complaints(tmp_path, slow + "def test_new(): pass", ".", "--part=rest")


def test_sample_has_a_fifth_of_each_corpus_and_each_chapter_and_can_be_repeated(tmp_path: Path) -> None:
    one, other, everything = (complaints(tmp_path, CORPORA, ".", sample=seed) for seed in ("1", "2", ""))
    assert len(everything) == 71
    assert one != other
    for ran in (one, other):
        counts = Counter(re.match("test_([a-z]+)", name)[1] for name in ran)
        for_a_chapter = counts.pop("answer") - 11
        assert 0 <= for_a_chapter <= 2
        assert counts == {"table": 10, "number": 2}
        assert {"test_answer[2-0]", "test_answer[3-0]"} <= ran.keys()
    again = complaints(tmp_path, CORPORA, ".", "-k", "answer", sample="1")
    assert list(again) == [name for name in one if "answer" in name]


def test_endless_test_fails_at_its_line_and_the_next_one_runs(tmp_path: Path) -> None:
    text = "def test_endless():\n    while True: int()\ndef test_next(): pass"
    found = complaints(tmp_path, text, "test_it.py", "-o", "cpu_limit_first=0.2")
    assert "while True: int()" in found["test_endless"]
    assert "more than 0.2 s" in found["test_endless"]
    assert found["test_next"] == ""
