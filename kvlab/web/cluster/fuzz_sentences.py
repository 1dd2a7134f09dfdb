"""Put a request or a fault of the fuzzer into plain words, for its film."""

from __future__ import annotations

from kvlab.errors import Outcome, listed
from kvlab.script.commands import Cut, Delete, Get, Heal, Kill, Partition, Put, Restart
from kvlab.script.step_result import Step
from kvlab.web.cluster.raft_logs import as_text
from kvlab.web.cluster.scenario_playback import later

AFTER_A_WRITE = {
    Outcome.OK: "and hears ok",
    Outcome.FAILED: "but the shop refuses",
    Outcome.UNKNOWN: "but can't tell whether it has worked",
}


def sentence_of(step: Step) -> str:
    """Say what this step has done. Raises ValueError if it's none that the film shows."""
    match command := later(step.command):
        case Put() | Get() | Delete():
            return _of_a_request(command, step.outcome or Outcome.UNKNOWN)
        case Kill(node):
            return f"{node} dies."
        case Restart(node, empty=True):
            return f"{node} restarts with an empty disk."
        case Restart(node, backup=True):
            return f"{node} restarts from an old backup."
        case Restart(node):
            return f"{node} restarts."
        case Partition(groups):
            first, *others = (listed([str(node) for node in group]) for group in groups)
            return f"A partition separates {first} from {', and from '.join(others)}."
        case Cut(sender, receiver):
            return f"Messages from {sender} to {receiver} get lost from now on."
        case Heal():
            return "The network heals."
    raise ValueError(f"the film has no words for `{command}`")


def _of_a_request(request: Put | Get | Delete, outcome: Outcome) -> str:
    where = as_text(request.key) + (f" at {request.via}" if request.via else "")
    if isinstance(request, Get):
        ending = "and gets an answer" if outcome is Outcome.OK else "but the read fails"
        return f"A customer reads {where}, {ending}."
    does = f"writes {as_text(request.value)} to" if isinstance(request, Put) else "deletes"
    return f"A customer {does} {where}, {AFTER_A_WRITE[outcome]}."
