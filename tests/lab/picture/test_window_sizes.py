"""Rules for every picture, in windows of all sizes."""

from __future__ import annotations

from itertools import product
from typing import Literal

import msgspec
import pytest
from rich.cells import cell_len

from kvlab import stages
from kvlab.course.pieces import loader
from kvlab.lab.actions import ACTIONS, TAB_ACTIONS, footer
from kvlab.lab.demo.screen import compose
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, printable
from kvlab.lab.drawing.theme import (
    ACCENT,
    BAR,
    DEAD,
    TEXT,
    Theme,
)
from kvlab.lab.drivers.seek_targets import Moment
from kvlab.lab.screen import help_pages
from kvlab.lab.screen.compose import page_size
from kvlab.lab.tabs.view_model import Caption, Narration
from kvlab.messages import NodeId
from kvlab.script.commands import USAGE
from kvlab.script.help import OVERVIEW, help_on
from kvlab.stages import STAGES
from kvlab.trace.events import (
    AnyEvent,
    EventsLost,
    LineFailed,
    NodeFault,
    ScriptLine,
)
from tests.lab.sample_events import (
    births,
    conflict,
    copy_of,
    death,
    put,
    stores,
    view,
    written,
)
from tests.lab.scenes import SCENES, picture_of

SIZES = ((80, 24), (120, 40), (200, 60))


@pytest.mark.long
@pytest.mark.parametrize("scene", SCENES)
def test_a_picture_fills_its_window_exactly(scene: str) -> None:
    for size in ((60, 20), (80, 24), (99, 31), (200, 60)):
        for theme in (Theme(), Theme(ascii=True)):
            rows = compose(SCENES[scene], size, theme).rows()
            assert len(rows) == size[1]
            assert {sum(cell_len(segment.text) for segment in row) for row in rows} == {size[0]}
            assert not theme.ascii or all(segment.text.isascii() for row in rows for segment in row)


def test_ascii_replaces_other_characters_without_losing_a_column() -> None:
    foreign = compose(view(births(), put(value="牛乳é".encode())), (120, 40), Theme(ascii=True))
    assert "?????" in "\n".join(foreign.text())
    assert {sum(map(len, row)) for row in foreign.chars} == {120}


@pytest.mark.long
def test_ascii_has_a_character_for_every_sign() -> None:
    canvas = Canvas((40, 1), Theme(ascii=True))
    canvas.put(0, 0, " ▁▄█ ● n1 → n2 ✓ ⠿ n3₂ …")
    assert canvas.text() == [" .-# * n1 > n2 + . n32 ~"]
    for scene in SCENES.values():
        if scene.narration is None:  # a demo has large letters
            drawn, plain = (compose(scene, (80, 24), theme).chars for theme in (Theme(), Theme(ascii=True)))
            pairs = {pair for rows in zip(drawn, plain, strict=True) for pair in zip(*rows, strict=True)}
            assert not [sign for sign, char in pairs if char == "?" != sign]


@pytest.mark.parametrize("size", [(59, 24), (80, 19), (10, 3), (1, 1)])
def test_a_window_that_is_too_small_says_what_it_needs(size: tuple[int, int]) -> None:
    text = " ".join(compose(SCENES["written"], size, Theme()).text())
    assert size[0] < 30 or "needs 60 columns and 20 rows" in text


def test_twelve_nodes_are_listed_or_counted() -> None:
    many = view(births(12), nodes=12)
    for size in ((120, 40), (80, 24)):
        drawn = "\n".join(compose(many, size, Theme()).text())
        assert "more: make the window taller" in drawn or all(f"n{i} " in drawn for i in range(1, 13))


@pytest.mark.parametrize("size", SIZES)
def test_a_failed_command_is_marked_in_the_script(size: tuple[int, int]) -> None:
    refused: list[AnyEvent] = [
        ScriptLine(410, NodeId(""), "kill n3"),
        LineFailed(410, NodeId(""), "kill n3", 410, "not done"),
    ]
    drawn = compose(view(births(), put(), death("n3", 400), refused), size, Theme()).text()
    assert [("not done" in row) for row in drawn if "0.4 kill n3" in row] == [False, True]


@pytest.mark.parametrize("stage", [3, 4, 5, 6, 8, 9])
def test_at_80x24_the_servers_tab_has_all_its_panels(stage: int) -> None:
    """The golden pictures are larger, and have another layout."""
    seen = view(births(), put(), death("n3", 400), stage=stage)
    drawn = "\n".join(compose(seen, (80, 24), Theme()).text())
    panels = (
        "THE RING, UNROLLED",
        "◉ cart:42  n3",
        "NODE STATE",
        "LATENCY p50 4.5",
        "kill n3",
    )
    assert [panel for panel in panels if panel not in drawn] == []
    assert all(f"n{i}  {'✗ dead' if i == 3 else '● up'}" in drawn for i in range(1, 6))


def test_the_value_on_each_replica_stands_out_if_they_differ() -> None:
    late = put("n1.0.2", 500, b"bread", silent="n3")
    for events, text, color in (
        ([put()], " n3  milk  n4  milk  n2  milk", TEXT),
        ([put(), late], " n3  milk  n4  bread  n2  bread", ACCENT),
    ):
        seen = view(births(), *events)
        for size in SIZES:
            canvas = compose(seen, size, Theme())
            y, row = next((y, row) for y, row in enumerate(canvas.text()) if text in row)
            style = canvas.styles[y][row.index("milk")]
            assert style.color == Theme().style(color).color
    empty = "\n".join(compose(view(births()), (80, 24), Theme()).text())
    assert "◉ cart:42  n3  n4  n2" in empty


@pytest.mark.parametrize("stage", [stage.number for stage in STAGES])
def test_every_tab_of_every_stage_has_content(stage: int) -> None:
    nodes = {1: 1, 2: 3}.get(stage, 5)
    for tab in TAB_ACTIONS[1:]:
        seen = view(births(nodes), put() if nodes == 5 else [], stage=stage, nodes=nodes, tab=tab.tab)
        for size in ((60, 20), (120, 40)):
            drawn = compose(seen, size, Theme()).text()
            assert "".join(drawn[2:-4]).strip(), f"{tab.label} of stage {stage} is empty"


def test_a_tab_without_content_is_gray() -> None:
    def color(stage: int, nodes: int) -> object:
        row = compose(view(births(nodes), stage=stage, nodes=nodes), (80, 24), Theme()).rows()[1]
        style = next(segment.style for segment in row if "messages" in segment.text)
        assert style is not None
        return style.color

    assert color(1, 1) == Theme().style(DEAD).color
    assert color(4, 5) == Theme().style(TEXT).color


@pytest.mark.parametrize("size", SIZES)
def test_a_demo_shows_in_large_letters_what_each_replica_has(size: tuple[int, int]) -> None:
    talk = Narration(place=2, of=9)
    drawn = compose(view(births(), put(), death("n3", 400), stage=5, narration=talk), size, Theme()).text()
    for word, times in (("milk", 2), ("dead", 1), ("milk: ok", 1)):
        for row in large_font.large(word, 40):
            assert sum(line.count(row.strip()) for line in drawn) >= times, word


@pytest.mark.parametrize("size", [(60, 20), *SIZES])
def test_a_demo_says_that_the_network_is_cut(size: tuple[int, int]) -> None:
    sides = (("n1", "n2"), ("n3", "n4", "n5"))
    seen = msgspec.structs.replace(
        view(births(), put(), stage=6, narration=Narration(place=2, of=9)), groups=sides
    )
    assert "CUT   n1 n2 | n3 n4 n5" in "\n".join(compose(seen, size, Theme()).text())


def test_large_letters_get_narrower_before_they_give_up() -> None:
    wide, narrow = large_font.large("eggs", 15), large_font.large("eggs", 14)
    assert {len(row) for row in wide} == {15}
    assert {len(row) for row in narrow} == {8}
    assert large_font.large("eggs", 7) == ()
    assert large_font.large("\u5375", 80) == ()


def test_the_header_counts_lost_events() -> None:
    flood: list[AnyEvent] = [EventsLost(400.0, NodeId("n2"), 1200), EventsLost(500.0, NodeId("n2"), 34)]
    for size in SIZES:
        assert "1234 events lost" in compose(view(births(), put(), flood), size, Theme()).text()[0]


@pytest.mark.long
@pytest.mark.parametrize("size", SIZES)
def test_every_page_of_help_fits_its_window(size: tuple[int, int]) -> None:
    for topic in ("", *USAGE):
        drawn = "\n".join(compose(view(births(), page=help_on(topic)), size, Theme()).text())
        assert "make the window taller" not in drawn
        written = "".join(drawn.split())
        usages = [USAGE[topic]] if topic else OVERVIEW.values()
        assert all("".join(usage.split()) in written for usage in usages)


def test_a_key_cannot_move_the_cursor_or_break_the_grid() -> None:
    assert printable(b"\x1b[2Jboo\n") == "\\x1b[2Jboo\\n"
    assert printable(b"\xff\xfe") == "\\xff\\xfe"
    assert printable("牛乳".encode()) == "牛乳"
    wide = put(value="牛乳牛乳牛乳牛乳".encode())
    for row in compose(view(births(), wide), (80, 24), Theme()).rows():
        assert sum(cell_len(segment.text) for segment in row) == 80


def test_a_cut_text_ends_with_a_sign() -> None:
    assert fit("exactly", 7) == "exactly"
    assert fit("too long", 7) == "too lo…"
    assert fit("too long", 0) == ""


def test_a_canvas_cuts_off_everything_outside() -> None:
    canvas = Canvas((4, 2), Theme())
    canvas.put(-2, 0, "abcdefgh")
    canvas.put(0, 7, "unseen")
    canvas.put(3, 1, "牛")
    assert canvas.text() == ["cdef", ""]


@pytest.mark.parametrize("number", [stage.number for stage in STAGES])
def test_the_header_names_your_file_if_it_runs(number: int) -> None:
    stage, name = stages.find(number), loader.chapter(number).piece
    moment = Moment(kind="sim", paused=True, step=123_456, steps=123_456, speed=1 / 64)  # the longest badge
    seen = view(births(stage.nodes_min), stage=number, nodes=stage.nodes_min, mine=(name,), moment=moment)
    for size in SIZES:
        header = compose(seen, size, Theme()).text()[0]
        assert f"your {name}" in header
        assert header.endswith(f" {moment.badge}")
        assert " up " in header
    assert "your" not in compose(msgspec.structs.replace(seen, mine=()), size, Theme()).text()[0]


@pytest.mark.parametrize("size", SIZES, ids=lambda size: f"{size[0]}x{size[1]}")
def test_a_node_says_that_your_code_is_not_written_yet(size: tuple[int, int]) -> None:
    trouble = "quorum.py, line 83: QuorumNode.put is not written yet"
    for text, shown_as in (
        (trouble, "not written yet"),
        (f"quorum.py, line 90: {'x' * 180}", "fault (v: all)"),
    ):
        events: list[AnyEvent] = [NodeFault(900, NodeId("n1"), text)]
        seen = view(births(), put(), events, stage=5, mine=("quorum.py",))
        row = next(line for line in compose(seen, size, Theme()).text() if " n1  ● up" in line)
        assert shown_as in row


def test_siblings_next_to_the_strip_are_named_or_counted() -> None:
    short = "\n".join(compose(view(births(), conflict(), stage=6), (80, 24), Theme()).text())
    assert "milk and bread" in short
    one, two = written("n3", 1, b"strawberry jam"), written("n4", 1, b"marmalade")
    both = copy_of(one, two, seen="n3:1 n4:1")
    held_by = [stores(node, both, 400 + i) for i, node in enumerate(("n2", "n3", "n4"))]
    row = compose(view(births(), held_by, stage=6), (80, 24), Theme()).text()[4]
    assert row.count("2 values") == 3
    assert "…" not in row
    salt = "\n".join(
        compose(view(births(), put(value=b"salt and a lot of pepper")), (80, 24), Theme()).text()
    )
    assert "n3  salt and" in salt, "a single value"


def test_a_long_notice_leaves_room_for_the_next_step() -> None:
    seen = view(births(), notice="a word and " * 40, caption=Caption("Hidden.", "Kill n3.", "tour", "1 of 7"))
    *_, cut, step, _ = compose(seen, (80, 24), Theme()).text()
    assert cut.endswith("… (v: all)")
    assert step.split() == ["Enter", "Kill", "n3.", "(1", "of", "7)"]


def test_the_tabs_fit_the_smallest_window() -> None:
    seen = view(births(), put(), tab="data")
    wide, narrow = (compose(seen, size, Theme()).text()[1] for size in ((80, 24), (60, 20)))
    assert wide.strip() == "1 cluster  2 operation  3 data  4 messages  5 load  6 code  7 servers"
    assert narrow.split()[::2] == list("1234567")
    plain = compose(seen, (60, 20), Theme(color=False)).rows()[1]
    assert [part.text for part in plain if part.style is not None and part.style.reverse] == [" 3 data "]


@pytest.mark.parametrize("color", [True, False])
def test_a_key_that_does_not_work_is_gray(color: bool) -> None:
    theme = Theme(color=color)
    canvas = compose(view(births(), put()), (80, 24), theme)
    for label, shade in (("write", TEXT), ("restart", DEAD)):
        style = canvas.styles[-1][canvas.text()[-1].index(label)]
        assert style.clear_meta_and_links() == theme.style(shade, BAR)


@pytest.mark.long
@pytest.mark.parametrize("kind", ["live", "sim", "replay"])
def test_the_footer_has_at_most_seven_keys_and_always_help_and_quit(
    kind: Literal["live", "sim", "replay"],
) -> None:
    moments = (Moment(kind=kind), Moment(kind=kind, paused=True, in_past=True))
    for tab, moment, step in product(TAB_ACTIONS, moments, (None, Narration(place=1, of=9))):
        seen = view(births(), put(), tab=tab.tab, moment=moment, narration=step)
        assert len(footer(seen)) <= 7
        assert compose(seen, (60, 20), Theme()).text()[-1].split()[-4:] == ["?", "help", "q", "quit"]


def test_the_help_begins_with_the_keys_and_words_of_the_footer() -> None:
    rows = compose(view(births(), help=1), (80, 24), Theme()).text()
    listed = [word for row in [row for row in rows[1:] if row][:7] for word in row.split()[:2]]
    assert listed == rows[-1].split()


def test_the_help_says_what_a_restart_keeps() -> None:
    for durable, words in ((False, "It is empty."), (True, "Its disk stays.")):
        assert words in "".join(compose(view(births(), help=1, durable=durable), (80, 24), Theme()).text())


@pytest.mark.parametrize(("size", "pages"), [((60, 20), 5), ((80, 24), 3), ((120, 40), 2)])
def test_all_other_keys_are_one_key_further(size: tuple[int, int], pages: int) -> None:
    assert help_pages.count(view(births()), page_size(size)) == pages
    read = [compose(view(births(), help=page), size, Theme()).text() for page in range(2, pages + 1)]
    drawn = "\n".join(row for page in read for row in page)
    assert [action.help for action in ACTIONS if action.help not in drawn] == []


@pytest.mark.parametrize("size", SIZES, ids=str)
def test_a_question_of_a_demo_is_in_ordinary_letters_above_the_picture(size: tuple[int, int]) -> None:
    question = "One of its three replicas dies. Is the milk gone?"
    seen = view(births(), put(), tab="cluster", narration=Narration(place=2, of=9, question=question))
    drawn = "\n".join(compose(seen, size, Theme(), picture_of(seen)).text())
    assert " Ann " in drawn, "the picture"
    assert question in drawn
    if size[1] > 24:
        assert all(drawn.count(row.strip()) >= 3 for row in large_font.large("milk", 20))


def test_a_long_text_of_a_demo_takes_rows_from_the_picture_and_says_if_it_is_cut() -> None:
    def drawn(words: int) -> str:
        seen = view(
            births(), tab="cluster", narration=Narration(place=1, of=9, texts=("word " * words + "end",))
        )
        return "\n".join(compose(seen, (80, 24), Theme(), picture_of(seen)).text())

    assert "word end" in drawn(140)
    assert "…" in drawn(400)
