"""The editor does what a programmer's fingers expect."""

from __future__ import annotations

import pytest
from playwright.sync_api import BrowserContext, expect

from tests.site.exercise_page import open_page, write, written


@pytest.mark.usefixtures("without_python")
@pytest.mark.parametrize(
    ("changed", "following"),
    [
        ("exercises/?chapter=mydb-1", "exercises/?chapter=mydb-2"),
        ("workbench/?from=abd", "workbench/?from=abd"),
    ],
    ids=["next chapter", "workbench"],
)
def test_undo_keeps_what_another_tab_has_written(
    context: BrowserContext, changed: str, following: str
) -> None:
    first, second = context.new_page(), context.new_page()
    open_page(second, following)
    open_page(first, changed)
    write(first, "finished = True\n")
    expect(second.locator(".ace_content")).to_contain_text("finished = True")
    second.get_by_role("textbox", name="Your code").press("ControlOrMeta+z")
    assert "finished = True" in written(second)
