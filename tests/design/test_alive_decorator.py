"""A design says which peers it believes alive."""

import pytest

import kvlab
from kvlab.design.loader import declared
from kvlab.fuzz.search import hurried
from kvlab.usercode.load_file import PieceError

PINGS = """
answered = ()

async def run(self):
    while True:
        self.answered = await self.each(self.peers, self.get, "ping", timeout_ms=200)
        await self.sleep(50)
"""


def believing(line="return node in self.answered", methods=PINGS):
    return f"{methods}\n@kvlab.alive\ndef is_up(self, node):\n    {line}\n"


@pytest.mark.parametrize("world", ["sim", "process"])
def test_scenario_asks_the_marked_method_about_peers_only(start, world):
    cluster = start(believing(), world=world)
    cluster.run("wait until n1 sees n3 = alive\nkill n3\nwait until n1 sees n3 = failed")
    cluster.run("expect n1 sees n1 = alive")
    with pytest.raises(kvlab.ExpectationFailed, match="n1 sees n3 as failed"):
        cluster.run("expect n1 sees n3 = alive")


@pytest.mark.parametrize(
    ("body", "said"), [(PINGS, "Mark a method .* with @kvlab.alive"), (believing(), "never as suspect")]
)
def test_line_that_the_design_cannot_answer_is_refused(start, body, said):
    with pytest.raises(kvlab.UserError, match=said):
        start(body).run("expect n1 sees n2 = suspect")


@pytest.mark.parametrize(
    ("body", "said"),
    [
        (believing().replace("def is_up", "async def is_up"), "below @kvlab.alive, without `async`"),
        (believing().replace("self, node", "self"), r"expected `def is_up\(self, node\)`"),
        (believing(methods=believing().replace("is_up", "other")), "but other and is_up do"),
    ],
)
def test_wrong_mark_is_refused(design, body, said):
    with pytest.raises(PieceError, match=said):
        declared(design(body))


@pytest.mark.parametrize(
    ("body", "said"),
    [
        (believing("return 1"), "`is_up` has returned 1 for 'n2', but must return True or False"),
        (believing("return {}[node]"), "KeyError"),
        (believing("raise kvlab.Unknown('who?')"), "who?"),
        (believing("raise SystemExit"), "(?i:exit)"),
        (believing(methods="def __init__(self):\n    self.is_up = {}"), "has replaced this method"),
    ],
)
def test_mistake_in_the_method_is_named_with_its_line(start, body, said):
    with pytest.raises(kvlab.KvlabError, match=rf"mine\.py, line \d+.*{said}"):
        start(body).run("expect n1 sees n2 != alive")


def test_mark_adds_no_setting_to_the_fuzzer_s_cluster(design):
    plain, marked = (hurried(declared(design(body))) for body in (PINGS, believing()))
    assert plain.gossip_ms == marked.gossip_ms
