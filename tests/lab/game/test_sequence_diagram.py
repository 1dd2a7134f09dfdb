"""The sequence diagram of the terminal's debugger."""

import io

import pytest

from kvlab.lab.drawing.spans import length
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.game.compose import Focus, compose
from kvlab.lab.game.debugger.diagram import SequenceDiagram
from kvlab.lab.game.plain_text import play_plain
from tests.game.debugging import STALE, Session
from tests.web.debugger.runs import Run

PICTURE = """
                      n1                   n2                 n3 dead
cart                 milk                no copy               milk
      0 ms ●─ A customer writes 'milk' ─────▶                    │
                       keep('cart', 'milk') │                    │
                       ◀────────────────────●────────────────────▶
                    [milk]                  │                 [milk]
      4 ms ◀╌ A customer hears ok ╌╌╌╌╌╌╌╌╌╌●                    │
▶                      │                    │                   n3 is killed
           ●───────────▶ A customer writes 'bread'
                       keep('cart', 'bread')│
                       ●────────────────────▶────────────────────✗
                       │                 [bread]               lost
    504 ms ◀╌╌╌╌╌╌╌╌╌╌╌● A customer hears ok
           ●───────────▶ A customer reads   │
                    (milk)                  │
           ◀╌╌╌╌╌╌╌╌╌╌╌● ✗ A customer gets 'milk'
"""


def drawn(view, height, top=None, width=78):
    lines = SequenceDiagram(view.debugging.diagram, view.debugging.frame, width).window(height, top).lines
    assert len(lines) <= height
    assert max(map(length, lines)) <= width
    return ["".join(span.text for span in line).rstrip() for line in lines]


@pytest.mark.long
def test_picture_has_arrows_copies_the_kill_and_the_current_event(tmp_path):
    assert drawn(Session(tmp_path).event("is killed").view, 40) == PICTURE.splitlines()[1:]


@pytest.mark.long
def test_terminal_steps_through_the_rows_of_the_site(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert [view.debugging.frame.said for view in Session(tmp_path).events()] == Run.of().sentences


@pytest.mark.long
@pytest.mark.parametrize("width", [40, 78])
def test_small_window_keeps_the_current_event_and_the_kill_in_view(tmp_path, width):
    for view in Session(tmp_path, lines=STALE.replace("milk", "牛奶" * 30)).events():
        rows = drawn(view, 8, width=width)
        assert sum(row.startswith("▶") for row in rows) == 1
        assert sum("n3 is killed" in row for row in rows) == 1


@pytest.mark.long
def test_server_has_the_label_that_it_shows(tmp_path):
    session = Session(tmp_path, {"found = None": "found = self.show('leader')"}).event()
    assert "n1 leader" in drawn(session.view, 40)[0]


@pytest.mark.long
def test_scrolling_stops_at_both_ends(tmp_path):
    view = Session(tmp_path).view
    whole = drawn(view, 40)
    assert (drawn(view, 8, -99)[2:-1], drawn(view, 8, 99)[3:]) == (["", *whole[2:6]], [*whole[-4:], ""])
    assert drawn(view, len(whole)) == whole


@pytest.mark.long
@pytest.mark.parametrize(("size", "has_both"), [((80, 24), False), ((120, 40), True)])
def test_tall_window_has_the_diagram_above_the_code(tmp_path, size, has_both):
    canvas = compose(Session(tmp_path).event().view, size, Theme(ascii=True), Focus()).canvas
    text = "".join(map("".join, canvas.chars))
    assert ("return found" in text, "[bread]" in text, "?" in text) == (True, has_both, False)


@pytest.mark.long
def test_plain_text_lists_the_events_once_and_marks_the_current_one(tmp_path):
    play_plain(Session(tmp_path).event("is killed").play, io.StringIO("d\nl\nd\n"), out := io.StringIO())
    first, events, step, code, _ = " ".join(out.getvalue().split()).split("Your choice:")
    assert "n3, dead: milk" in first
    assert all(words in events for words in ("now): n3 is killed.", "n2, changed: bread.", "wrong): "))
    assert ("writes 'bread'" in step, "is killed" in step, "def put" in code) == (True, False, True)
