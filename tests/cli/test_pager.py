"""A long text comes one screen at a time."""

from kvlab.cli.terminal.pager import show_markdown


def test_each_page_fits_the_screen_and_no_line_is_lost(monkeypatch, capsys):
    monkeypatch.setenv("LINES", "6")
    monkeypatch.setattr("click.pause", lambda _: print("|"))
    show_markdown("  \n".join("abcdefg"))
    assert "".join(capsys.readouterr().out.split()) == "abc|def|g"
