"""The words for a message, which the game and the lab share."""

import pytest

from kvlab import messages
from kvlab.facts.message_labels import asks_for, with_type
from kvlab.script.run import config_of, run_scenario
from kvlab.script.validate import validated
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import Hinted, RaftMessage, Sent
from kvlab.world.raft_message_summary import RAFT_KINDS
from kvlab.world.sim import SimWorld


def letters(text):
    """Return the words for each message of a scenario, at the moment when it's sent."""
    scenario = validated(text)
    world = SimWorld(config_of(scenario))
    model, said = Model(world.config), set()

    def note(event):
        model.apply(event)
        if isinstance(event, Sent):
            said.add(with_type(event, model))

    async def main():
        async with world:
            await run_scenario(scenario, world)

    world.watch(note)
    world.run(main())
    return said


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        (
            "stage=5\nget k as ben\nput k milk w=3\nget k\ndel k",
            ["Fetch: Ben's read", "Fetched: I have nothing", "Keep: store milk", "Kept: stored",
             "Fetch: read", "Fetched: I have milk", "Keep: store a delete"],
        ),
        (
            "stage=5 read-repair=on\nput k milk w=3\nkill k#3\nrestart k#3 empty\nget k via k#1 r=3\nwait 1s",
            ["Keep: repair with milk"],
        ),
        (
            "stage=6 nodes=4\nput k milk via k#out w=3\nput k bread via k#1 w=3 as ben\nget k r=3",
            ["Forward: write milk for me", "Fetched: I have milk and bread"],
        ),
        (
            "stage=8 nodes=5\nkill n3\nwait 5s\nput cart:42 milk via n1 w=3\nget cart:42 via n1 r=3\n"
            "restart n3\nwait 5s",
            ["KeepHint: keep milk for n3", "FoundHint: I keep milk", "HandBack: hint: milk"],
        ),
        ('stage=4\nput k "2 milk"\nput k "a\\n"', ["Keep: store 2 milk", 'Keep: store "a\\n"']),
        ("stage=3 nodes=4\nput k milk\nremove k#1", ["Take: take over milk"]),
        ("stage=2\nput k milk\ndel k\nkill n3\nrestart n3\nwait 1s", ["Pulled: 1 key for you"]),
        (
            "stage=10 nodes=3\nelect n1\nput k 40 via n2\nput k 1 via n2 if 7\ndel k via n2\n"
            "elect n2\nwait 1s",
            ["Submit: log 40 for me", "Append: log 40", "Appended: logged up to entry 2", "Decided: done",
             "Decided: not done", "Append: log a delete", "Voted: yes", "Append: log my new term"],
        ),
    ],
)  # fmt: skip
def test_a_message_is_told_with_its_values(lines, expected):
    assert set(expected) <= letters(f"cluster {lines}")


@pytest.mark.parametrize("kind", sorted(set(messages.kinds()) - {"Submit"}))  # that one needs its write
def test_every_type_of_message_has_words(kind):
    model = Model(SimWorld(config_of(validated("cluster stage=5"))).config)
    sent = Sent(0.0, "n1", "n1.0.1", "n2", kind, 1, raft=RaftMessage() if kind in RAFT_KINDS else None)
    assert asks_for(sent, model) != kind


def test_a_call_has_its_arguments_and_an_answer_its_result(tmp_path):
    (design := tmp_path / "mine.py").write_text(
        "import kvlab\n"
        "class NoEggs(Exception): pass\n"
        "class Mine(kvlab.Node):\n"
        "    async def put(self, key, value):\n"
        "        await self.majority(self.keep, key, value)\n"
        "    async def get(self, key):\n"
        "        return None\n"
        "    async def keep(self, key, value):\n"
        "        if value == 'eggs':\n"
        "            raise NoEggs()\n"
        "        return 7\n"
    )
    said = letters(f"cluster stage={design}\nput k milk\nput k eggs")
    assert {"keep('k', 'milk')", "keep_ok: returns 7"} <= said
    assert any(words.startswith("keep_no: raises ") for words in said)


@pytest.mark.parametrize(
    ("carried", "words"),
    [
        ({"copies": 1, "key": b"k", "values": (b"milk",)}, "hint: milk"),
        ({"copies": 1, "key": b"k", "values": ()}, "hint: a delete"),
        ({"copies": 1}, "a hint"),
        ({"copies": 2}, "hints"),
    ],
)
def test_a_hint_on_its_way_stays_as_it_is_when_its_sender_gets_a_newer_one(carried, words):
    model = Model(SimWorld(config_of(validated("cluster stage=8"))).config)
    model.apply(Hinted(0.0, "n1", "n2", b"k", "kept", 1, values=(b"milk",)))
    model.apply(Hinted(2.0, "n1", "n2", b"k", "merged", 1, values=(b"bread",)))
    assert asks_for(Sent(1.0, "n1", "n1.0.1", "n2", "HandBack", 1, **carried), model) == words
