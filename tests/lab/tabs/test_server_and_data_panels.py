"""The panels of the servers tab and the data tab."""

from __future__ import annotations

import pytest

from kvlab.lab.drawing.theme import Theme
from kvlab.lab.tabs import data, load, servers, styled_lines
from kvlab.lab.tabs.load.latency_row import latency
from kvlab.lab.tabs.servers_panels import belief_about, matrix, matrix_rows
from kvlab.lab.tabs.view_model import View
from kvlab.messages import NodeId, OpId
from kvlab.trace.events import AnyEvent, Hinted, NodePaused, Removed, Repaired
from kvlab.trace.operation import TracedOperation
from tests.lab.sample_events import (
    KEY,
    believe,
    births,
    conflict,
    copy_of,
    death,
    failure_noticed,
    hinted_write,
    mirrored,
    panel,
    put,
    tree_repair,
    view,
    written,
)

SIZE = (60, 12)


def drawn(seen: View, tab: str = "data", size: tuple[int, int] = (100, 30)) -> str:
    draw = {"data": data.draw, "servers": servers.draw}[tab]
    return "\n".join(panel(draw, size, seen))


# -- beliefs ---------------------------------------------------------------------------------------


def test_the_table_of_beliefs_has_a_row_and_a_column_for_each_node() -> None:
    text = panel(matrix, SIZE, view(births(), *failure_noticed(), stage=7, now_ms=3300.0))
    assert text[1].split() == ["n1", "n2", "n3", "n4", "n5"]
    assert text[2].split() == ["n1", "·", "✓", "✗f", "✓", "✓", "failed", "2.0", "s"]
    assert text[3].split() == ["n2", "✓", "·", "?s", "✓", "✓", "suspect", "1.0", "s"]
    assert text[4].split() == ["n3", "is", "dead"]


def test_a_node_that_has_not_noticed_a_failure_says_not_yet() -> None:
    dead = view(births(), death("n3", 1000), stage=7, now_ms=1700.0)
    gone = dead.node("n3")
    observer = dead.node("n1")
    assert gone is not None
    assert observer is not None
    assert belief_about(dead, observer, gone)[0] == "not yet, 0.7 s"
    early = view(births(), believe("n3", 500, "failed", "n1"), death("n3", 1000), stage=7)
    observer = early.node("n1")
    assert observer is not None
    assert belief_about(early, observer, gone)[0] == "failed before"


def test_the_last_of_two_failures_is_timed() -> None:
    paused: list[AnyEvent] = [NodePaused(1500, NodeId("n4"))]
    text = panel(matrix, SIZE, view(births(), death("n3", 1000), paused, stage=7))
    assert text[0].endswith("of n4, after")


@pytest.mark.parametrize("width", [26, 33, 49, 80])
def test_the_table_of_beliefs_fits_twelve_nodes_at_any_width(width: int) -> None:
    many = view(births(12), death("n3", 1000), stage=7, nodes=12)
    row = panel(matrix, (max(width, 30), 14), many)[2]
    assert row.count("✓") == 11


def test_there_are_no_beliefs_before_stage_7() -> None:
    assert matrix_rows(view(births(), stage=6)) == 0
    assert matrix_rows(view(births(), stage=7)) == 7
    assert "BELIE" not in drawn(view(births(), stage=6), "servers")


# -- latency ---------------------------------------------------------------------------------------


def took(*times_ms: float, outcome: str = "ok") -> list[TracedOperation]:
    """Return operations that took this many ms."""
    return [
        TracedOperation(OpId("n1.0.1"), 0, NodeId("n1"), "get", KEY, None, ms, outcome) for ms in times_ms
    ]


def test_a_slow_operation_has_a_higher_bar_and_a_failed_one_a_sign() -> None:
    ended = [*took(1, 1, 40), *took(1500, outcome="unknown")]
    assert panel(latency, (60, 1), view(births(), operations=ended)) == [" LATENCY p50 1.0 ms  p99 ✗ ▁▁▅✗"]
    assert panel(latency, (40, 1), view(births())) == [" LATENCY no operation has ended yet"]


def test_load_tab_explains_both_colors_of_its_latency_at_any_width() -> None:
    for width in (80, 100, 120):
        rows = panel(load.draw, (width, 24), view(births()), theme=Theme(color=False))
        (title,) = (row for row in rows if "log scale" in row)
        assert "█" in title
        assert "░" in title
        assert "p99" in title


def test_latency_can_be_drawn_in_ascii() -> None:
    seen = view(births(), operations=took(*(2**i for i in range(10))))
    assert all(row.isascii() for row in panel(latency, (60, 3), seen, theme=Theme(ascii=True)))


# -- marks -----------------------------------------------------------------------------------------


def marks(seen, name):
    return styled_lines.marks(next(server for server in seen.servers if server.name == name), seen.op)


def test_a_mark_shows_everything_unusual_about_a_node() -> None:
    n1, n3 = NodeId("n1"), NodeId("n3")
    assert marks(view(births(3), mirrored(), stage=2, nodes=3), n1) == ["no writes"]
    assert marks(view(births(), put(), hinted_write(), stage=8), NodeId("n5")) == ["hint for n3"]
    kept: list[AnyEvent] = [Hinted(900, NodeId("n5"), n3, key, "kept", 2) for key in (b"a", b"b")]
    assert marks(view(births(), kept, stage=8), NodeId("n5")) == ["2 hints for n3"]
    assert marks(view(births(), put(), conflict(), stage=6), n3) == ["2 values"]
    repair: list[AnyEvent] = [Repaired(700, n1, KEY, n3, "read", put()[1].op)]  # type: ignore[union-attr]
    assert marks(view(births(), put(), repair, stage=5), n3) == ["repaired"]
    assert marks(view(births(), put(), stage=8), n3) == []


@pytest.mark.parametrize("size", [(60, 13), (80, 16), (120, 33)])
def test_the_servers_tab_shows_marks_at_every_size(size: tuple[int, int]) -> None:
    assert "hint for n3" in drawn(view(births(), put(), hinted_write(), stage=8), "servers", size)


# -- data ------------------------------------------------------------------------------------------


def test_the_data_tab_shows_the_values_and_the_context_of_each_replica() -> None:
    rows = drawn(view(births(), put(), conflict(), stage=6)).splitlines()
    assert rows[1].split() == ["n3", "replica", "1", "milk", "n3:1", "has", "seen", "n3:1", "n4:1"]
    assert rows[2].split() == ["bread", "n4:1"]
    assert rows[5].split() == ["n2", "replica", "3", "milk", "n3:1", "has", "seen", "n3:1"]


def test_the_data_tab_shows_which_node_keeps_a_hint_for_which() -> None:
    text = drawn(view(births(), put(), hinted_write(), stage=8, now_ms=2500.0))
    assert "n5  hint for n3   bread  kept apart" in text
    assert "n3  replica 1     ✗ is dead" in text
    assert "n5  →  n3  cart:42 for 1.8 s" in text


def test_the_data_tab_shows_each_sibling_of_a_hint() -> None:
    both = Hinted(800, NodeId("n5"), NodeId("n3"), KEY, "merged", 1, values=(b"bread", b"eggs"))
    assert "hint for n3   bread and eggs  kept" in drawn(view(births(), hinted_write(), [both], stage=8))


def test_a_tombstone_is_shown_as_deleted_and_counted() -> None:
    events: list[AnyEvent] = [
        Removed(
            400,
            NodeId("n3"),
            KEY,
            "deleted",
            0,
            0,
            copy=copy_of(written("n3", 2, None), seen="n3:2"),
            tombstones=1,
        )
    ]
    text = drawn(view(births(), put(), events, stage=9))
    assert "n3  replica 1     (deleted)" in text
    assert "TOMBSTONES   n3  1" in text


def test_the_trees_keep_their_true_counts_in_a_low_window() -> None:
    seen = view(births(), put(), tree_repair(), stage=9, now_ms=4200.0)
    text = " ".join(drawn(seen, size=(80, 18)).split())
    assert "TREES n3 and n4 compared their trees, 1.2 s ago" in text
    assert all(count in text for count in ("2 of 16 ✗", "3 of 32 hashes differ", "3 of 48 hashes differ"))
    assert "Found 3 keys" in text


def test_a_stage_shows_only_lists_that_it_has() -> None:
    for stage in (3, 4, 5, 6, 7):
        text = drawn(view(births(), put(), stage=stage))
        assert "HINTS" not in text
        assert "TREES" not in text
    assert "HINTS" in drawn(view(births(), put(), stage=8))
    assert "TREES" not in drawn(view(births(), put(), stage=8))


def test_a_low_window_says_how_many_rows_are_missing() -> None:
    text = drawn(view(births(), put(), conflict(), tree_repair(), stage=9), size=(80, 10))
    assert "more rows: make the window taller" in text.splitlines()[-1]


# -- the servers tab -------------------------------------------------------------------------------


def test_latency_and_script_are_not_cut_next_to_simulated_nodes() -> None:
    for seen in (
        view(births(), put(), stage=6, simulated=True, operations=took(3.5, 2011)),
        view(births(), put(), stage=7, simulated=True, operations=took(3.5, 2011)),
    ):
        text = drawn(seen, "servers", (80, 16))
        assert "p50 3.5 ms  p99 2011 ms" in text
        assert "SCRIPT: everything that was done here" in text
