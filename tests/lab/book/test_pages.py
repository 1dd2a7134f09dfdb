"""The book's pages without a window: every lesson as rows, the glossary, wide tables, and the bookmark."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from rich.cells import cell_len

from kvlab.course import predict
from kvlab.course.chapters import chapter, chapters
from kvlab.course.progress import user_state
from kvlab.errors import UserError
from kvlab.lab.book import glossary, markdown
from kvlab.lab.book.blocks import Block, Button, Code, Fold, Group, GuessHere, folds_with, said, words_in
from kvlab.lab.book.layout import GOES_ON, lay_out
from kvlab.lab.book.links import (
    BookLink,
    Explain,
    OpenChapter,
    OpenFurther,
    OpenPage,
    PlayFigure,
    ReadFile,
    Unfold,
    WatchRun,
)
from kvlab.lab.book.pages import create_workspace
from kvlab.lab.book.text_widget import in_ascii
from kvlab.lab.book.viewport import Viewport
from kvlab.lab.book.wide_output import fitted
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.progress.reader_progress import Reader
from kvlab.script.find_demos import chapters_folder
from kvlab.script.validate import read_scenario


@pytest.fixture(autouse=True)
def _own_state(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))


@pytest.mark.long
@pytest.mark.parametrize("page", ["lesson.md", "further.md"])
@pytest.mark.parametrize("number", chapters())
def test_a_lesson_fits_next_to_the_picture_and_all_in_it_leads_somewhere(number: int, page: str) -> None:
    of = chapter(number)
    source, blocks = of.file(page).read_text(encoding="utf-8"), markdown.read(of.file(page), ascii=True)
    sheet = lay_out(blocks, 53, Theme(color=False), set(folds_with("", blocks)))
    text = "\n".join(row.plain for row in sheet.rows)
    assert max(row.cell_len for row in sheet.rows) <= 53
    assert in_ascii(text).count("?") == text.count("?")
    assert not re.search(
        r"</?(details|summary|figure|div)|--8<--|\]\[|\]\(", "".join(re.findall(r"(?m)^[^ │].*", text))
    )
    found = {target.link for target in sheet.targets}
    assert len([link for link in found if isinstance(link, Unfold)]) >= source.count("<details")
    for link in found:
        assert not isinstance(link, WatchRun | PlayFigure) or (chapters_folder() / link.scenario).is_file()
    for term in re.findall(r"\[\*\*([^\]]+)\*\*\]\[glossary\]", source):
        assert glossary.look_up(term), term
    asked = [one.text for one in predict.questions(read_scenario(of.file("predict.scenario")))]
    guesses = [block.question in asked for block in blocks if isinstance(block, GuessHere)]
    assert guesses == ([True] if page == "lesson.md" else [])


@pytest.mark.parametrize("page", ["lesson.md", "further.md"])
@pytest.mark.parametrize("number", chapters())
def test_a_lesson_in_the_terminal_asks_for_nothing_that_only_the_site_has(number: int, page: str) -> None:
    path = chapter(number).file(page)
    text = " ".join(words for block in markdown.read(path) for words in words_in(block))
    assert not re.findall(
        r"\bbuttons?\b|the switch off|[Tt]urn on|slider|\bdrag|you click|In the figures", text
    )
    for tag, run in re.findall(
        r"(<figure.*)\n.*\n.*kvlab run chapters/(\S+)", path.read_text(encoding="utf-8")
    ):
        assert f'data-scenario="{run}"' in tag


def test_your_database_shows_the_shop() -> None:
    docs = chapters_folder().parent / "docs"
    shop = (docs / "examples" / "shop.py").read_text(encoding="utf-8").rstrip()
    folds = [block for block in markdown.read(docs / "your-database.md") if isinstance(block, Fold)]
    assert Code(shop, "python", "docs/examples/shop.py") in folds[0].blocks


@pytest.mark.parametrize(
    ("term", "entry"),
    [("suspects", "Suspected"), ("CAP theorem", "CAP"), ("confirms", "Confirm"), ("context", "Context"),
     ("consistent hashing", "Consistent hashing"), ("consistency", "Consistency"), ("cart", None)],
)  # fmt: skip
def test_a_term_finds_its_entry_in_the_glossary(term: str, entry: str | None) -> None:
    assert (glossary.look_up(term) or [None])[0] == entry


def test_a_long_line_of_code_goes_on_in_the_next_row() -> None:
    code = (
        "    return "
        + " + ".join(f"name_{i}" for i in range(20))
        + " + "
        + "\N{CJK UNIFIED IDEOGRAPH-4E73}" * 70
    )
    rows = [row.plain for row in lay_out([Code(code, "python")], 40, Theme()).rows]
    assert max(map(cell_len, rows)) == 40
    assert "".join("".join(rows).replace(GOES_ON, "").split()) == "".join(code.split())


def test_a_wide_table_is_cut_between_its_columns_and_repeats_its_names() -> None:
    table = [
        "name    first  second  third  fourth",
        "milk    1      2       3      4",
        "bread   5      6       7      8",
    ]
    assert list(fitted(table, 20)) == [
        "name  first second", "milk  1     2", "bread 5     6", "",
        "name  third  fourth", "milk  3      4", "bread 7      8",
    ]  # fmt: skip


@pytest.mark.long
def test_down_alone_reaches_every_button_and_the_end() -> None:
    viewport, seen = Viewport(), set()
    viewport.show(lay_out(markdown.read(chapter(5).file("lesson.md")), 77, Theme()), 22)
    for _ in range(len(viewport.page.rows) + len(viewport.page.targets)):
        seen.add(viewport.chosen)
        viewport.step(1)
    assert seen - {None} == set(viewport.page.targets)
    assert viewport.top == viewport.top_max


@pytest.mark.long
def test_another_width_keeps_your_place() -> None:
    blocks, viewport = markdown.read(chapter(1).file("lesson.md")), Viewport(block=20)
    for width in (77, 53, 96):
        viewport.show(lay_out(blocks, width, Theme()), 22)
        assert viewport.page.rows[viewport.top + 1].plain[:12].strip(" │┃") in "".join(words_in(blocks[20]))
        assert viewport.block == 20


def test_the_bookmark_is_a_file_with_a_number() -> None:
    user_state.folder().mkdir(parents=True)
    (user_state.folder() / "book.json").write_text(
        '{"format":1,"chapter":5,"side":"exercise","places":{"5":12},"guesses":{"5":["milk","missing"]},"folder":"/kv"}'
    )
    mark = user_state.Bookmark(
        2, 5, "exercise", {5: 12}, {5: ("milk", "missing")}, "/kv", ["5 learn", "5 at learn"]
    )
    assert user_state.bookmark() == mark
    user_state.save(user_state.Bookmark(guesses={1: ("a", "b")}))  # from another window
    assert set(user_state.bookmark().guesses) == {1, 5}


@pytest.mark.parametrize(
    "data", [b"", b"\xff\xfe", b"[1]", b'{"chapter":"five"}', b'{"format":1,"pla', b"[" * 9999]
)
def test_a_damaged_bookmark_is_the_start_of_the_book(data: bytes) -> None:
    user_state.folder().mkdir(parents=True)
    (user_state.folder() / "book.json").write_bytes(data)
    assert user_state.bookmark() == user_state.Bookmark()
    user_state.save(user_state.Bookmark(chapter=2))
    assert user_state.bookmark().chapter == 2


def test_the_bookmark_of_a_newer_kvlab_stays_as_it_is() -> None:
    user_state.folder().mkdir(parents=True)
    (file := user_state.folder() / "book.json").write_text(newer := '{"format":3,"chapter":3}')
    assert user_state.bookmark() == user_state.Bookmark()
    user_state.save(user_state.Bookmark(chapter=1))
    assert file.read_text() == newer


# -- blocks, rows and the viewport ---------------------------------------------------------------


def rows_of(text: str, width: int = 40, *opened: BookLink) -> list[str]:
    blocks = markdown.blocks_of(text, chapter(5).folder)
    return [row.plain.rstrip() for row in lay_out(blocks, width, Theme(color=False), opened).rows[1:-1]]


FOLD = "<details markdown>\n<summary>The `why`</summary>\n\nOne.\n\nTwo.\n\n</details>\n\nAfter."
FIGURE = "<figure markdown{}>\n![A ring](a.svg)\n<figcaption markdown>Five.</figcaption>\n</figure>"


@pytest.mark.parametrize(
    ("text", "rows"),
    [
        ("# A\n## B\n### C", ["A", "━" * 40, "", "B", "─" * 40, "", "C"]),
        ("* a\n* b\n\n7. c\nd", ["• a", "• b", "", "7. c d"]),
        ("> a\n>\n> b", ["┃ a", "┃", "┃ b"]),
        ("[Raft](https://raft.example)", ["Raft (https://raft.example)"]),
        ("| a | b |\n| - | - |\n| c | d |", ["a b", "───", "c d"]),
        ('```text title="a.txt"\nb\n```', ["a.txt", " b"]),
        (f"```\n  {'word ' * 9}\n```", [f"   {'word ' * 7}".rstrip(), "     → word word"]),
        (f"```\na {'b' * 18} {'c' * 17} d\n```", [f" a {'b' * 18} {'c' * 17}", "   → d"]),
        (f"```\na {'b' * 40}\n```", [f" a {'b' * 36}", "   → bbbb"]),
        (f"```\n{'a' * 38}\n```", [f" {'a' * 38}"]),
        (FOLD, ["[+] The why", "", "After."]),
        (FIGURE.format(""), ["│ On the site, a figure shows this: A", "│ ring", "│", "│ Five."]),
        (
            FIGURE.format(' data-scenario="a" data-folded'),
            [
                "│  ▶ Play with it",
                "│    The servers of this story, in the",
                "│    simulator.",
                "│",
                "│ [+] The answer",
            ],
        ),
    ],
)
def test_markdown_becomes_rows(text: str, rows: list[str]) -> None:
    assert rows_of(text) == rows


@pytest.mark.parametrize(
    ("block", "rows"),
    [
        (Button("go", Unfold(0), "a" * 12), [f" ▶ go   {'a' * 12}"]),
        (Button("go", Unfold(0), "a" * 13), [" ▶ go", f"   {'a' * 13}"]),
        (Button(f"{'a' * 15} b", Unfold(0)), [f" ▶ {'a' * 15}", "   b"]),
        (Button("a" * 16, Unfold(0)), [f" ▶ {'a' * 16}"]),
        (Group([said("a"), said("b" * 19)], "1 ", "  "), ["1 a", "", f"  {'b' * 18}", "  b"]),
    ],
)
def test_what_is_too_long_for_20_columns_goes_on_below(block: Block, rows: list[str]) -> None:
    assert [row.plain.rstrip() for row in lay_out([block], 20, Theme()).rows[1:-1]] == rows


@pytest.mark.parametrize(("width", "head"), [(70, "a b"), (71, "a  b")])
def test_a_table_has_wider_gaps_in_a_wide_page(width: int, head: str) -> None:
    assert rows_of("| a | b |\n| - | - |\n| c | d |", width)[0] == head


def test_a_search_opens_only_the_folds_that_have_the_words() -> None:
    blocks = markdown.blocks_of(FOLD, chapter(5).folder)
    assert [list(folds_with(words, blocks)) for words in ("tWO", "After")] == [[Unfold(0)], []]


def test_an_open_fold_or_term_shows_its_text() -> None:
    assert rows_of(FOLD, 40, Unfold(0)) == ["[-] The why", "│", "│ One.", "│", "│ Two.", "", "After."]
    term = "[quorum](../../docs/glossary.md)"
    assert rows_of(term) == ["quorum"]
    assert rows_of(term, 40, Explain("Quorum"))[1].startswith("  ┃ Quorum: ")


@pytest.mark.parametrize(
    ("text", "links"),
    [
        ("`kvlab run chapters/a.scenario --world sim`", [WatchRun(Path("a.scenario"))]),
        ("`kvlab hint 5`, `kvlab break 5`, `kvlab break 6`", [OpenPage("piece"), OpenPage("break")]),
        ("[a](../06_clocks/lesson.md#b) [c](quorum.py) [d](nowhere.md)", [OpenChapter(6)]),
        ("[a](piece/hints.md)", [ReadFile(chapter(5).file("hints.md").resolve())]),
        ("[a](../02_cap/further.md#look-closer)", [OpenFurther(2, "look-closer")]),
        ("```\nkvlab check 5 --watch\n```", [Unfold(0)]),
        ('```text title="chapters/a.scenario"\nb\n```', [WatchRun(Path("a.scenario"))]),
        (f"| a |\n| - |\n| [{'long ' * 12}](../06_clocks/lesson.md) |", [OpenChapter(6)]),
    ],
)
def test_what_the_book_can_do_itself_becomes_a_link(text: str, links: list[BookLink]) -> None:
    page = lay_out(markdown.blocks_of(text, chapter(5).folder), 40, Theme())
    assert [target.link for target in page.targets] == links


@pytest.mark.parametrize(
    ("text", "style"),
    [
        ("**a**", "bold"),
        ("*a*", "italic"),
        ("* a", "accent"),
        ("`a`", "code"),
        ("[a](piece/hints.md)", "link"),
        ("```\na\n```", "block"),
    ],
)
def test_markup_becomes_a_style(text: str, style: str) -> None:
    row = lay_out(markdown.blocks_of(text, chapter(5).folder), 40, Theme()).rows[1]
    assert style in [span.style for span in row.spans]


def test_python_has_colors_only_if_the_terminal_has() -> None:
    colored, plain = (
        lay_out([Code("if 1: a", "python")], 40, Theme(color=on)).rows[1] for on in (True, False)
    )
    assert len(colored.spans) > len(plain.spans) == 1


def viewport_of(*buttons: int) -> Viewport:
    """Return a viewport of 10 rows, on a page of 42. Its rows 1 to 40 are text or these buttons."""
    blocks = [Button("go", OpenChapter(y)) if y in buttons else said(f"row {y}.") for y in range(1, 41)]
    viewport = Viewport()
    viewport.show(lay_out([Group(blocks, tight=True)], 40, Theme()), 10)
    return viewport


@pytest.mark.parametrize(
    ("moves", "top", "chosen"),
    [
        ([], 0, 3),
        ([("step", 1)], 2, 9),
        ([("step", 1), ("step", 1)], 3, 9),
        ([("step", 1), ("step", -1)], 1, 3),
        ([("step", -1)], 0, 3),
        ([("turn", 1)], 8, 9),
        ([("scroll", 10)], 10, None),
        ([("turn", 9)], 32, 35),
        ([("turn", 9), ("turn", 1)], 32, 38),
        ([("step", 1), ("turn", -1), ("turn", -1)], 0, 3),
        ([("choose_link", OpenChapter(35))], 30, 35),
        ([("choose_link", OpenChapter(99))], 0, 3),
    ],
)
def test_a_move_scrolls_and_chooses(moves: list[tuple[str, object]], top: int, chosen: int | None) -> None:
    viewport = viewport_of(3, 9, 35, 38)
    for move, by in moves:
        getattr(viewport, move)(by)
    for _ in range(2):
        assert (viewport.top, viewport.chosen and viewport.chosen.first) == (top, chosen)
        viewport.show(viewport.page, 10)  # a new layout changes neither


def test_a_click_finds_only_the_button_under_it() -> None:
    viewport = viewport_of(3, 4, 10)
    hits = {
        (x, y): hit.first for x in range(-1, 8) for y in range(-1, 12) if (hit := viewport.target_at(x, y))
    }
    assert hits == {(x, y): y for x in range(6) for y in (3, 4)}


def test_a_search_goes_round_its_matches_in_both_directions() -> None:
    viewport = viewport_of(9, 12, 30)
    viewport.sought = "1."
    found = [(viewport.find(by).split()[1], viewport.top) for by in (1, 1, 1, 1, 1, -1, -1)]
    assert found == [("1", 0), ("2", 8), ("3", 18), ("4", 28), ("1", 0), ("4", 28), ("3", 18)]
    viewport.find(-1)
    assert viewport.chosen.first == 12
    viewport.sought = "20. ROW 21"
    assert "1 of 1" in viewport.find()


@pytest.mark.parametrize(
    ("lines", "width", "fit"),
    [
        (["a      b", "c    d"], 6, ["a    b", "c    d"]),
        (["a    long sentence"], 6, ["a  long sentence"]),
        (["|aaa|bbb|", "|ccc|ddd|"], 6, ["|aaa|bbb|", "|ccc|ddd|"]),  # two rows aren't a table to cut
        (["|a|  |b|", "|c|  |d|"], 7, ["|a| |b|", "|c| |d|"]),
        ([" " * 12 + "a", " " * 12 + "b"], 4, ["   a", "   b"]),
    ],
)
def test_wide_output_loses_spaces_first(lines: list[str], width: int, fit: list[str]) -> None:
    assert list(fitted(lines, width)) == fit


def test_a_folder_is_made_or_refused_and_a_damaged_one_has_no_progress(tmp_path: Path) -> None:
    with pytest.raises(UserError, match="can't be a folder"):
        create_workspace.make_or_use("~no-such-user/kv")
    (tmp_path / "kvlab.txt").write_text("nonsense")
    assert Reader(create_workspace.make_or_use(str(tmp_path))).noted == {}
