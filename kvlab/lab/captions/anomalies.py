"""Say what is wrong with an answer, and whether the store had promised better."""

from __future__ import annotations

from kvlab.lab.captions.words import bracketed, client, contents, fitted, named, thing
from kvlab.lab.sample_writes import CART
from kvlab.monitor.sentences import verdict, what_is_wrong
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation


def wrong_answer(model: Model, op: TracedOperation) -> str:
    """Describe a read with an anomaly. Return "" for any other operation."""
    if (anomaly := op.anomaly) is None or not op.outcome:
        return ""
    gets = f"{client(op)} gets {contents(op.values)}"
    of_key = f" for {thing(op.key)}" if op.key != CART else ""
    rest = f"{what_is_wrong(anomaly, named, bracketed)} {verdict(anomaly, model.config)}"
    return fitted(f"{gets}{of_key}. {rest}", f"{gets}. {rest}", f"{client(op)} gets an answer. {rest}")
