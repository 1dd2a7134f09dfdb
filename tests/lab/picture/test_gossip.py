"""The picture of gossip: what it shows in a tour, at which pace, and in any window."""

import re

import pytest
from msgspec.structs import replace

from kvlab.config import OwnCode
from kvlab.errors import UserError
from kvlab.facts.gossip import in_question
from kvlab.lab.captions.plain_text import Narrator
from kvlab.lab.captions.scene_caption import sentence
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.picture.animation import BEHIND_S_MAX, GLANCE_S, RESULT_S, Film
from kvlab.messages import Row
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from tests.lab.filming import SMALL, drawn
from tests.lab.headless_lab import FRAME_S, Reader

pytestmark = pytest.mark.long

SHOW, CUT = "show gossip of n3", "lose n1 n3 100%"


def card(picture, place):
    """Return the text of one of four cards, with what is above and below it."""
    return "\n".join(row[20 * place : 20 * place + 20] for row in picture.splitlines()[4:])


class Viewer(Reader):
    """Keeps the frames of the last lines."""

    def __init__(self, *lines, stage=7, **settings):
        super().__init__(stage, **settings)
        self.frames = []
        for line in ("wait 1s", *lines):
            self.do(line)
        self.film.read(self.run.timeline, self.run.timeline.end)
        self.film.skip()

    def look(self, text):
        super().look(text)
        self.frames.append(drawn(self.film))

    def see(self, *lines):
        self.frames = []
        for line in lines:
            self.do(line)
        self.watch()
        return self.frames


def test_the_first_sentence_says_what_an_accuser_is():
    with Viewer() as viewer:
        viewer.see(SHOW, "wait 1s")
    assert viewer.said[-1].endswith("A server that suspects n3 accuses it.")


def test_in_a_cut_only_the_servers_that_seem_alive_have_to_accuse():
    with Viewer(SHOW, "partition n1 n2 | others", "wait 4s") as viewer:
        last = viewer.see("kill n3")[-1]
    assert viewer.said[-1] == (
        "n1 and n2 have marked n3 as failed: no new number came for 2 s, and all servers that seemed alive "
        "to them accused n3."
    )
    assert "all that seem alive accuse" in last
    assert re.findall(r"accusers: (\d of \d)", last) == ["2 of 2", "2 of 2", "0 of 2", "0 of 2"]


def test_a_number_goes_around_a_cut_and_the_row_changes_when_it_arrives():
    with Viewer(SHOW) as viewer:
        frames = viewer.see(CUT, "wait 3s")
    numbers = [int(re.search(r"│ n3: (\d+)", card(frame, 0))[1]) for frame in frames]
    arrives = next(i for i, number in enumerate(numbers) if number > numbers[0])
    assert f"◀ n3: {numbers[arrives]} " in frames[arrives - 2].split("\n")[-4]
    assert re.search(r"✗ cut 3 s ago.*from n[245].*accusers: 0 of 4.*n3 is alive", card(frames[-1], 0), re.S)
    assert viewer.said[-1].startswith("n1 can't hear n3, but other servers can pass its numbers on")


def test_after_a_kill_the_bars_fill_slowly_and_the_last_frame_says_when_each_gave_up():
    with Viewer(SHOW) as viewer:
        frames = viewer.see("kill n3", "wait 5s")
    filled = [card(frame, 0).count("█") for frame in frames]
    assert len(set(filled)) >= 12
    assert 6 < len(frames) * FRAME_S < BEHIND_S_MAX
    verdicts = [re.search("is alive|suspects|failed at", card(frame, 0))[0] for frame in frames]
    assert list(dict.fromkeys(verdicts)) == ["is alive", "suspects", "failed at"]
    assert any(re.search(r"n3: \d+, accused by n\d", frame) for frame in frames)
    assert len(re.findall(r"failed at age 2\.[012]s", frames[-1])) == 4
    assert frames[-1].count("age 5.") == frames[-1].count("accusers: 4 of 4") == 4


def test_a_full_bar_is_not_enough_while_a_living_server_has_not_accused():
    with Viewer(SHOW, fail_ms=1010, nodes=5, fanout=1) as viewer:
        frames = viewer.see("kill n3", "wait 2s")
    waiting = [card(frame, i) for frame in frames for i in range(4) if "waits for" in card(frame, i)]
    assert waiting
    assert all("█" * 16 in text and re.search("accusers: [123] of 4", text) for text in waiting)


def test_a_restarted_server_is_believed_although_its_number_is_lower():
    with Viewer(SHOW, "kill n3", "wait 3s") as viewer:
        frames = viewer.see("restart n3", "wait 1s")
    assert any(re.search(r"n3: \d, life 2", frame) and "failed at" in frame for frame in frames)
    assert frames[-1].count("n3 is alive") == 4
    assert viewer.said[-1].startswith("n3 has restarted, and counts from 0 again")


def test_at_rest_the_picture_changes_only_now_and_then():
    with Viewer(SHOW, "wait 3s") as viewer:
        changes = 0
        for _ in range(round(2.5 * GLANCE_S / FRAME_S)):
            viewer.run.world.run_to(viewer.run.world.at_ms() + 1000 * FRAME_S)
            viewer.film.read(viewer.run.timeline, viewer.run.timeline.end)
            changes += viewer.film.advance(FRAME_S)
            assert not viewer.film.busy
    assert changes == 2


def test_a_write_gets_the_picture_of_the_servers_and_then_gossip_returns():
    with Viewer(SHOW) as viewer:
        assert "saved in" in viewer.see("put cart:42 milk")[-1]
        assert "saved in" in drawn(Film.still(viewer.run.timeline))
        viewer.film.advance(RESULT_S)
        assert "sends heartbeat" in drawn(viewer.film)
        viewer.do("wait 5s")
        assert "sends heartbeat" in drawn(Film.still(viewer.run.timeline))


@pytest.mark.parametrize("size", [SMALL, (60, 15)])
@pytest.mark.parametrize(
    ("line", "seen", "said"),
    [
        ("kill n2", "n2 ✗ dead", "n2 is dead"),
        ("pause n4", "n4 ‖ paused", "n4 is paused"),
        ("lose n2 n5 100%", "cut: n2-n5", "between n2 and n5 is lost"),
        ("partition n1 | n2 n3 n4 n5", "cut", "No new number of n3 can reach n1,"),
    ],
)
def test_the_picture_shows_what_the_reader_does_to_another_server(line, seen, said, size):
    with Viewer(SHOW, line) as viewer:
        assert seen in drawn(viewer.film, size)
        assert said in sentence(viewer.film)


@pytest.mark.parametrize(
    ("lines", "server"),
    [
        ((), "n3"),
        (("kill n1", "kill n5"), "n5"),
        (("kill n1", "lose n2 n4 100%"), "n1"),
        (("kill n1", "restart n1"), "n1"),
        (("lose n2 n4 100%",), "n4"),
        (("partition n1 n3 n4 n5 | n2",), "n2"),
    ],
)
def test_without_a_name_the_picture_is_about_the_server_in_trouble(lines, server):
    with Viewer("show gossip", *lines) as viewer:
        assert in_question(viewer.model) == server


@pytest.mark.parametrize("nodes", [3, 5, 7, 12])
def test_each_server_has_its_row_in_any_window(nodes):
    with Viewer("show gossip of n1", "kill n1", "wait 2500ms", nodes=nodes) as viewer:
        for size in ((60, 14), (72, 26), (80, 16), (80, 18), SMALL, (100, 20), (120, 34), (200, 55)):
            for theme in (Theme(), Theme(color=False, ascii=True)):
                picture = drawn(viewer.film, size, theme)
                assert picture.count(f"{nodes - 1} of {nodes - 1}") == nodes - 1, picture
                assert re.search("failed: .*2 s, and all", picture)
                assert "?" not in picture
                assert len(re.findall(r"fail(?:ed)?(?![:▲^e])", picture)) == nodes - 1, picture


def test_a_large_window_has_large_numbers():
    with Viewer(SHOW) as viewer:
        assert ["▀" in drawn(viewer.film, size) for size in (SMALL, (100, 20), (120, 34))] == [
            False,
            True,
            True,
        ]


def test_the_marks_of_a_bar_are_at_their_times_and_phi_has_none():
    with Viewer(SHOW, suspect_ms=500, fail_ms=8000) as viewer:
        assert "│ ▲suspect failed▲ │" in drawn(viewer.film)
    with Viewer(SHOW, detector="phi") as viewer:
        assert not re.search("[░█]|1 s|suspect▲", re.sub(r"age \S+ s", "", drawn(viewer.film)))


def test_a_recording_without_tables_is_drawn_as_unknown():
    with Viewer(SHOW, "kill n3", "wait 3s") as viewer:
        film = Film(Model(viewer.model.config))
        for event in viewer.run.timeline:
            film.show(replace(event, rows=()) if isinstance(event, e.Sent) else event)
    picture = drawn(film)
    assert [picture.count(text) for text in ("n3: ?", "age ?", "accusers: ?", "n3 has failed")] == [4] * 4
    assert not re.search("[█░▶◀▼]", picture)
    assert sentence(film) == "n1, n2, n4 and n5 have marked n3 as failed."


def test_with_a_readers_code_a_row_is_only_what_its_server_has_sent():
    with Viewer(SHOW) as viewer:
        model = viewer.model.copy()
    rows = (Row("n2", 0, 1, 0), Row("n3", 0, 999, 0))
    model.apply(e.Sent(model.at_ms, "n2", "n2.0.0", "n1", "Gossip", 0, rows=rows))
    model.apply(e.Delivered(model.at_ms, "n1", "n2.0.0", "n2", "Gossip"))
    assert "n3: 999" in card(drawn(Film(model)), 0)
    model.config = replace(model.config, own_code=OwnCode("pieces", {}))
    assert re.search(r"│ n3: \d ", card(drawn(Film(model)), 0))


def test_plain_text_tells_the_messages_that_the_picture_shows():
    with Viewer(SHOW, "wait 1s", CUT, "wait 1s", "kill n3", "wait 3s") as viewer:
        narrator = Narrator()
        lines = [line for event in viewer.run.timeline for line in narrator.take(viewer.model, event)]
    story = (
        r"n3 sends its heartbeat \d+ to n\d.*n1 can't hear n3.*n[245] passes heartbeat \d+ of n3 on to n1\..*"
        r"just stops.*, accused by n\d.*seemed alive to them accused n3"
    )
    assert re.search(story, "\n".join([*lines, *narrator.rest()]), re.S)
    assert len(lines) < 45


@pytest.mark.parametrize(
    ("line", "error"),
    [("show gossip of n9", "no node n9. The nodes are n1, n2"), ("show gossip part=walk", "has no parts")],
)
def test_what_the_picture_does_not_know_is_refused(line, error):
    with Viewer() as viewer, pytest.raises(UserError, match=error):
        viewer.do(line)
