"""The cables that are neither whole nor cut: they work in one direction only, or are unreliable."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from kvlab.errors import listed
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import LinkChanged
from kvlab.web.cluster.scene_schema import FaultyCable
from kvlab.world.sim.held_messages import Catch


def faulty_cables(
    cables: Iterable[tuple[NodeId, NodeId]], model: Model, holds: Sequence[Catch]
) -> Iterator[FaultyCable]:
    """Describe those of these cables that have a fault. None of them is cut in both directions."""
    for a, b in cables:
        links = [model.links[way] for way in ((a, b), (b, a)) if way in model.links]
        cut = next((link for link in links if link.loss >= 1), None)
        ways = [(cut.to, cut.node)] if cut else [(a, b), (b, a)]
        faults = [fault for link in links if link is not cut for fault in _faults_of_link(link)]
        faults += [_fault_of_hold(hold) for hold in holds if any(_catches(hold, *way) for way in ways)]
        words = listed(dict.fromkeys(faults)) if faults else ""
        if cut:
            back = f"and {words}" if words else "but works"
            words = f"is cut from {cut.node} to {cut.to}, {back} from {cut.to} to {cut.node}"
        if words:
            yield FaultyCable((a, b), words, cut_from=cut.node if cut else "")


def _faults_of_link(link: LinkChanged) -> Iterator[str]:
    if link.delay_ms or link.jitter_ms:
        yield "delays messages"
    if link.loss:
        yield f"loses {link.loss * 100:g}% of messages"
    if link.duplication:
        yield f"duplicates {link.duplication * 100:g}% of messages"


def _catches(hold: Catch, sender: NodeId, to: NodeId) -> bool:
    return hold.sender in (None, sender) and hold.to in (None, to)


def _fault_of_hold(hold: Catch) -> str:
    """A hold may take only one type of message, or only one direction."""
    if hold.copies:
        return "may duplicate messages"
    return "may lose messages" if hold.lost else "may delay messages"
