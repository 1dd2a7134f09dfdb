"""A design says which servers keep a key."""

import pytest

import kvlab
from kvlab.design.loader import declared
from kvlab.facts.server_status import servers_of
from kvlab.facts.stale_replicas import copies_of
from kvlab.trace.cluster_state import Model, summary_events
from kvlab.usercode.load_file import PieceError

ON_N2_AND_N3 = """
async def put(self, key, value):
    await self.each(["n2", "n3"], self.keep, key, value)

async def keep(self, key, value):
    self.store[key] = value
"""


def naming(answer, methods=ON_N2_AND_N3):
    return f"{methods}\n@kvlab.replicas\ndef owners(self, key):\n    return {answer}\n"


def failure_of(cluster):
    assert cluster.put("cart", "milk").ok
    with pytest.raises(kvlab.ExpectationFailed) as failed:
        cluster.check("convergence")
    return str(failed.value)


@pytest.mark.parametrize(
    ("answer", "order"), [("['n3', 'n2']", ["n3", "n2"]), ("{'n3', 'n2'}", ["n2", "n3"])]
)
def test_checks_and_places_go_by_the_marked_method(start, answer, order):
    cluster = start(naming(answer))
    assert cluster.put("cart", "milk").ok
    assert cluster.replicas("cart") == order
    cluster.run("kill cart#out\ncheck convergence")
    assert cluster.up == ["n2", "n3"]


def test_without_the_mark_every_server_counts_and_the_failure_names_the_way_out(start):
    assert failure_of(start(ON_N2_AND_N3)).endswith("mark the method that names them with @kvlab.replicas")


def test_different_values_get_no_such_advice(start):
    assert "@kvlab" not in failure_of(start(ON_N2_AND_N3.replace("= value", "= self.me")))


def test_own_method_or_attribute_called_replicas_is_still_the_reader_s(start):
    for own in ("def replicas(self, key):\n    return ['n2']", "replicas = 3"):
        assert start(f"{ON_N2_AND_N3}\n{own}").replicas("cart") == ["n1", "n2", "n3"]


@pytest.mark.parametrize(
    ("answer", "said"),
    [
        ("[self.me]", "n1 says that cart belongs on n1, but n2 says n2"),
        ("[self.me, *self.peers]", "belongs on n1, n2 and n3, but n2 says n2, n1 and n3"),
        ("['n1']", "cart: n1 has nothing, n2 has milk, n3 has milk"),
        ("['n1', 'n2', 'n3']", "cart: n1 has nothing, n2 has milk, n3 has milk"),
    ],
)
def test_naming_other_servers_is_no_escape(start, answer, said):
    assert failure_of(start(naming(answer))).endswith(said)


def test_old_copy_on_a_server_that_is_no_replica_counts(start):
    methods = ON_N2_AND_N3.replace("= value", "= value if self.me == 'n2' else 'old'")
    assert failure_of(start(naming("['n2']", methods))).endswith("n2 has milk, n3 has old")


@pytest.mark.parametrize(
    ("answer", "said"),
    [
        ("[]", "`owners` has returned [] for 'cart', but then no server keeps that key"),
        ("None", "but must return a list of servers"),
        ("'n2'", "but must return a list of servers"),
        ("['n9']", "there is no server 'n9'. The servers are n1, n2 and n3"),
        ("['n2', 'n2']", "each server can keep a key only once"),
        ("1 / 0", "ZeroDivisionError"),
    ],
)
def test_wrong_answer_is_a_bug_of_the_first_request_whether_watched_or_not(simulate, answer, said):
    for traffic in (False, True):
        world, _ = simulate(naming(answer), nodes=3, traffic=traffic)
        assert world.run(world.get(b"cart")).outcome != "ok"
        assert said in world.bug
        assert "mine.py, line " in world.bug


@pytest.mark.parametrize(
    ("service_ms", "right_keys", "first_failure"), [(0, 1, 1), (1, 0, 0), (1, 1, 16), (1, 16, 16)]
)
def test_with_a_service_time_one_request_in_16_is_checked(simulate, service_ms, right_keys, first_failure):
    answer = f"['n2', 'n3'] if int(key) < {right_keys} else []"
    world, _ = simulate(naming(answer), nodes=3, service_ms=service_ms)
    outcomes = [world.run(world.put(b"%d" % number, b"milk")).outcome for number in range(18)]
    assert outcomes.index("unknown") == first_failure
    assert "`owners` has returned []" in world.bug


@pytest.mark.parametrize(
    ("body", "said"),
    [
        (naming("[]").replace("def owners", "async def owners"), "without `async`"),
        (naming("[]").replace("owners(self, key)", "owners(self)"), r"expected `def owners\(self, key\)`"),
        (naming("[]", naming("[]").replace("owners", "others")), "but others and owners do"),
    ],
)
def test_wrong_mark_is_refused(design, body, said):
    with pytest.raises(PieceError, match=said):
        declared(design(body))


def test_line_that_names_a_replica_too_many_fails_and_has_no_mistake(start):
    with pytest.raises(kvlab.ExpectationFailed, match=r"cart#3 doesn't exist\. The key has 2 replicas"):
        start(naming("['n2', 'n3']")).run("expect cart at cart#3 = milk")


def test_picture_knows_the_replicas_from_the_events_alone(simulate):
    world, told = simulate(naming("['n2', 'n1']"), nodes=4, traffic=True)
    world.run(world.put(b"cart", b"milk"))
    model, again = Model(world.config), Model(world.config)
    for event in told:
        model.apply(event)
    for event in summary_events(model):
        again.apply(event)
    for one in (model, again):
        servers = [(server.replica, server.standing) for server in servers_of(one, copies_of(one, b"cart"))]
        assert servers == [(True, "missing"), (True, "current"), (False, "extra"), (False, "none")]


def test_node_refuses_an_edit_that_adds_the_mark_while_the_cluster_runs(start, design):
    cluster = start(ON_N2_AND_N3)
    cluster.kill("n1")
    design(naming("['n2']"))
    with pytest.raises(kvlab.KvlabError, match="Start the whole cluster again"):
        cluster.restart("n1")


def test_other_copy_may_be_a_hint_while_a_replica_is_away(start):
    cluster = start(naming("['n2', 'n1']", ON_N2_AND_N3.replace("= value", "= self.me")))
    cluster.kill("n1")
    assert "undecided: can't ask n1" in failure_of(cluster)


@pytest.mark.parametrize("marks", ["@staticmethod\n@kvlab.replicas", "@kvlab.replicas\n@staticmethod"])
def test_static_method_can_have_the_mark(start, marks):
    assert start(f"{marks}\ndef owners(key):\n    return ['n2']").replicas("cart") == ["n2"]


def test_static_method_without_the_mark_does_not_count(start):
    assert start(naming("['n2']", "@staticmethod\ndef helper(key): ...")).replicas("cart") == ["n2"]
