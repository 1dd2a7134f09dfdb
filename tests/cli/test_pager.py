"""A long text comes one screen at a time."""

from unittest.mock import Mock

import pytest

from kvlab.cli.terminal.pager import show_markdown


@pytest.fixture
def pages(monkeypatch, capsys):
    def shown(keys):
        monkeypatch.setenv("LINES", "6")
        monkeypatch.setattr("kvlab.cli.terminal.pager.sys", Mock())  # both ends are a terminal
        monkeypatch.setattr("click.getchar", Mock(side_effect=keys))
        show_markdown("  \n".join("1234567"))
        return ["".join(filter(str.isdigit, page)) for page in capsys.readouterr().out.split("read on")]

    return shown


def test_each_page_fits_the_screen_and_no_line_is_lost(pages):
    assert pages("  ") == ["123", "456", "7"]


@pytest.mark.parametrize("key", ["q", EOFError])
def test_q_and_ctrl_d_skip_the_rest(key, pages):
    assert pages([key]) == ["123", ""]


def test_ctrl_c_reaches_the_caller(pages):
    with pytest.raises(KeyboardInterrupt):
        pages([KeyboardInterrupt])
