"""A fault of one direction is told and drawn as one-way, wherever the lab shows it."""

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.lab.captions.scene_caption import sentence
from kvlab.lab.diagrams.fault_summary import faults_of
from kvlab.lab.picture.scene import scene_of
from kvlab.lab.tabs.build_view import view_of
from kvlab.lab.tabs.servers_panels import network
from kvlab.trace.events import LinkChanged
from tests.lab.filming import drawn, filmed

ONE_WAY, BACK = "cut from n1 to n3", "cut from n3 to n1"


def told(film):
    """Return the caption, the summary, and the lines of the servers tab."""
    return sentence(film), faults_of(scene_of(film)), network(view_of(film.model))


def test_a_one_way_cut_names_its_direction():
    assert told(filmed(4, ONE_WAY)[0]) == (
        "From now on, every message from n1 to n3 is lost. The way from n3 to n1 isn't cut.",
        "n1→n3 cut one way.",
        ["ONE WAY n1→n3: 100% lost"],
    )


def test_a_cut_in_each_direction_is_a_cut_cable():
    film = filmed(4, ONE_WAY, BACK)[0]
    assert told(film) == told(filmed(4, "lose n1 n3 100%")[0])
    assert told(film)[1] == "1 cable cut."
    assert "→n" not in drawn(film)


def test_the_way_back_is_not_called_open_across_a_partition():
    assert "isn't cut" not in sentence(filmed(4, "partition n1 | others", ONE_WAY)[0])


@pytest.mark.parametrize(
    ("line", "label", "left", "right"),
    [
        (ONE_WAY, " n1→n3 cut ", "─", "╌"),
        (BACK, " n3→n1 cut ", "╌", "─"),
        ("cut from n1 to n2", "cut ▶", "╰", "╯"),
        ("cut from n2 to n1", "◀ cut", "╰", "╯"),
    ],
)
def test_the_cable_shows_the_direction_and_is_dashed_only_beyond_the_cut(line, label, left, right):
    [row] = [row for row in drawn(filmed(5, line)[0]).splitlines() if label in row]
    before, _, after = row.partition(label)
    assert left in before[-3:]
    assert right in after[:3]


@pytest.mark.parametrize(
    ("fault", "effect", "label"),
    [
        ({"delay_ms": 80}, "take 80 ms longer", "+80 ms"),
        ({"loss": 0.3}, "get lost 30% of the time", "30% lost"),
    ],
)
def test_a_delay_or_a_loss_can_be_one_way_too(fault, effect, label):
    film = filmed(5, "wait 1ms")[0]
    film.show(LinkChanged(film.model.at_ms, "n4", "n1", **fault))
    assert told(film)[:2] == (
        f"From now on, messages from n4 to n1 {effect}.",
        "n4→n1 slow or faulty one way.",
    )
    assert f" n4→n1 {label} " in drawn(film)
    film.show(LinkChanged(film.model.at_ms, "n1", "n4", **fault))
    assert told(film)[:2] == (f"From now on, messages between n1 and n4 {effect}.", "1 cable slow or faulty.")
    assert f"─ {label} ─" in drawn(film)


def test_plain_text_tells_each_one_way_cut():
    typed = "cut from n1 to n2\ncut from n4 to n3\n"
    said = CliRunner().invoke(main, ["lab", "4", "--world", "sim", "--plain"], input=typed).output
    assert "every message from n1 to n2 is lost" in said
    assert "every message from n4 to n3 is lost" in said
