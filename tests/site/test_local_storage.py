"""No click loses a reader's code. These tests need no Python in the page."""

from __future__ import annotations

import json
import re
import zipfile
from hashlib import sha256
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from tests.released.asking import is_within
from tests.site.exercise_page import button, downloaded, open_page, write, written

RELEASED = Path(__file__).parents[1] / "released"


pytestmark = pytest.mark.usefixtures("without_python")


def choose(page: Page, name: str) -> None:
    page.get_by_label("Begin with").select_option(name)
    page.wait_for_url(f"**/?from={name}")


def test_design_outlives_a_reset_and_stays_with_its_example(page: Page) -> None:
    open_page(page, "workbench/?from=abd")
    original = written(page)
    write(page, "evening = 1")
    button(page, "Reset my code").click()
    open_page(page, "workbench/?from=abd")
    assert written(page) == original
    choose(page, "chain")
    expect(button(page, "Bring my code back")).to_be_hidden()
    choose(page, "abd")
    button(page, "Bring my code back").click(timeout=5000)
    assert written(page) == "evening = 1"


def test_plain_link_opens_the_design_that_was_changed_last(page: Page) -> None:
    open_page(page, "workbench/?from=majority")
    write(page, "first = 1")
    choose(page, "chain")
    write(page, "second = 1")
    open_page(page, "workbench/?from=abd")  # only a look
    expect(page.get_by_role("option", name="yours")).to_have_text(["majority (yours)", "chain (yours)"])
    open_page(page, "workbench/")
    assert written(page) == "second = 1"
    choose(page, "majority")
    assert written(page) == "first = 1"


def test_design_that_an_earlier_release_stored_opens(page: Page) -> None:
    open_page(page, "workbench/")
    entries = {"kvlab-exercise-design-chain": json.dumps({"text": "old = 1"})}
    page.evaluate("entries => Object.assign(localStorage, entries)", entries)
    open_page(page, "workbench/")
    assert written(page) == "old = 1"


@pytest.fixture
def stored(page: Page) -> dict[str, str]:
    """Give the browser all that the site of 0df62988 stored in one."""
    entries = json.loads((RELEASED / "browser-0df62988.json").read_text(encoding="utf-8"))
    page.goto("start/")
    page.evaluate("entries => Object.assign(localStorage, entries)", entries)
    return entries


def test_released_exercises_open_and_download_as_they_did(page: Page, stored: dict[str, str]) -> None:
    for name in ("3", "too-big"):
        open_page(page, f"exercises/?chapter={name}")
        assert written(page) == json.loads(stored[f"kvlab-exercise-{name}"])["text"]
    with page.expect_download() as download:
        button(page, "Download my work").click()
    with (
        zipfile.ZipFile(download.value.path()) as now,
        zipfile.ZipFile(RELEASED / "workspace-0df62988.zip") as then,
    ):
        for name in ("chapters/03_ring/ring.py", "projects/too-big/too_big.py"):
            assert now.read(name) == then.read(name)
        assert set(stored["kvlab-progress"].splitlines()) <= set(now.read("kvlab.txt").decode().splitlines())


@pytest.mark.parametrize(
    ("release", "path", "entry"),
    [
        ("05cd8c52", "exercises/?chapter=stale-cache", "stale-cache"),
        ("41dd21f1", "workbench/", "design-dynamo_0"),
        ("bb8ca54e", "exercises/?chapter=mydb-2", "mydb-2"),
        ("04043527", "exercises/?chapter=mydb-grows", "mydb-grows"),
    ],
)
def test_released_wins_and_code_download_as_they_did(page: Page, release, path, entry) -> None:
    entries = json.loads((RELEASED / f"browser-{release}.json").read_text(encoding="utf-8"))
    page.goto("start/")
    page.evaluate("entries => Object.assign(localStorage, entries)", entries)
    open_page(page, path)
    assert written(page) == json.loads(entries[f"kvlab-exercise-{entry}"])["text"]
    open_page(page, "exercises/")
    with (
        zipfile.ZipFile(downloaded(page).path()) as now,
        zipfile.ZipFile(RELEASED / f"workspace-{release}.zip") as then,
    ):
        assert [name for name in then.namelist() if now.read(name) != then.read(name)] == []


def test_released_design_opens_with_its_version_before_a_reset(page: Page, stored: dict[str, str]) -> None:
    open_page(page, "workbench/")
    assert written(page) == json.loads(stored["kvlab-exercise-design-majority"])["text"]
    button(page, "Bring my code back").click()
    [before] = json.loads(stored["kvlab-earlier-design-majority"])
    assert written(page) == before["text"]


def test_released_card_is_shown_and_the_checkpoint_and_the_tips_stay(page: Page) -> None:
    entries = json.loads((RELEASED / "browser-6b2333b8.json").read_bytes())
    then = json.loads((RELEASED / "expected-6b2333b8.json").read_bytes())["browser"]
    page.goto("start/")
    page.evaluate("entries => Object.assign(localStorage, entries)", entries)
    page.goto("your-database/")
    picture = page.locator("[data-finale=card] img")
    expect(picture).to_have_attribute("alt", re.compile(rf"\b{then['days']}\b"))
    open_page(page, "exercises/?chapter=mydb-1")
    assert written(page) == json.loads(entries["kvlab-exercise-mydb-1"])["text"]

    now = page.evaluate("({ ...localStorage })")
    for name in ("kvlab-card", "kvlab-exercise-mydb-1", "kvlab-exercise-mydb-9"):
        assert is_within(json.loads(entries[name]), json.loads(now[name])), name
    assert set(entries["kvlab-progress"].splitlines()) <= set(now["kvlab-progress"].splitlines())
    assert json.loads(now["kvlab-exercise-mydb-1"])["changedSincePass"] == then["changed_since_pass"]
    assert sha256(json.loads(now["kvlab-card"])["card"]["svg"].encode()).hexdigest() == then["svg"]


@pytest.mark.parametrize("path", ["workbench/", "exercises/?chapter=too-big"])
def test_code_that_another_tab_replaces_comes_back(page: Page, path: str) -> None:
    open_page(page, path)
    write(page, "evening = 1")
    other = page.context.new_page()
    open_page(other, path)
    write(other, "pasted = 1")
    other.keyboard.type("23")
    expect(page.locator(".ace_content")).to_contain_text("pasted = 123")
    expect(page.locator("kv-earlier").first.locator("option")).to_have_count(1)  # not one for each key
    button(page, "Bring my code back").click()
    assert written(page) == "evening = 1"
