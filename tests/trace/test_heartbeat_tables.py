"""The heartbeat tables that follow from the events. See also tests/lab/picture/test_gossip.py."""

from kvlab.config import ClusterConfig
from kvlab.messages import Row
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.heartbeat_tables import QUESTIONS_MAX


def gossip(at_ms, sender, to, about_n3, answers=""):
    """Return the two events of a message that takes 1 ms."""
    msg, kind = f"{sender}.0.{at_ms}", "Gossiped" if answers else "Gossip"
    rows = (Row(sender, 0, 1, 0), about_n3)
    return (
        e.Sent(at_ms, sender, msg, to, kind, 0, answers=answers, rows=rows),
        e.Delivered(at_ms + 1, to, msg, sender, kind),
    )


def after(*events):
    model = Model(ClusterConfig(stage=7, timeout_ms=500))
    for event in events:
        model.apply(event)
    return model


def n3_at_n1(*events):
    return after(*events).tables.rows["n1"]["n3"]


FROM_N2 = gossip(100, "n2", "n1", Row("n3", 0, 41, 30))


def test_a_row_remembers_which_message_brought_its_heartbeat_and_which_its_last_accuser():
    known = n3_at_n1(
        *FROM_N2,
        *gossip(200, "n4", "n1", Row("n3", 0, 41, 0, ("n4",))),
        *gossip(300, "n5", "n1", Row("n3", 0, 41, 0, ("n4",))),
        *gossip(400, "n5", "n1", Row("n3", 0, 40, 0, ("n5",))),
    )
    assert (known.row.heartbeat, known.row.accusers, known.heard_ms) == (41, ("n4",), 71)
    assert (known.brought.sender, known.changed.sender) == ("n2", "n4")


def test_a_message_counts_if_its_arrival_is_reported_first():
    assert n3_at_n1(*reversed(FROM_N2)).brought.sender == "n2"


def test_what_a_node_sends_corrects_what_we_have_merged():
    known = n3_at_n1(*FROM_N2, *gossip(200, "n1", "n4", Row("n3", 0, 40, 150)))
    assert (known.row.heartbeat, known.heard_ms, known.brought) == (40, 50, None)


def test_an_answer_counts_only_while_its_question_waits():
    question = gossip(0, "n1", "n2", Row("n3", 0, 40, 0))

    def answered(at_ms, *between):
        answer = gossip(at_ms, "n2", "n1", Row("n3", 0, 41, 0), answers=question[0].msg)
        return n3_at_n1(*question, *between, *answer).row.heartbeat

    assert (answered(490), answered(510)) == (41, 40)
    others = [gossip(1 + i, "n1", "n4", Row("n3", 0, 40, 0))[0] for i in range(QUESTIONS_MAX)]
    assert (answered(490, *others[1:]), answered(490, *others)) == (41, 40)


def test_a_killed_node_has_no_table_but_a_copy_of_the_model_keeps_it():
    model = after(*FROM_N2)
    copy = model.copy()
    for event in (*gossip(200, "n4", "n1", Row("n3", 0, 42, 0)), e.NodeKilled(300, "n1")):
        model.apply(event)
    assert "n1" not in model.tables.rows
    assert (copy.tables.rows["n1"]["n3"].row.heartbeat, list(copy.tables.sent)) == (41, ["n2"])
