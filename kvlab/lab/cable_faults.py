"""What is wrong with the cables between servers. A cable is two links, one for each direction."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple, TypeAlias

from kvlab.messages import NodeId
from kvlab.trace.events import LinkChanged

Links: TypeAlias = Mapping[tuple[NodeId, NodeId], LinkChanged]
"""The faulty links, by sender and receiver."""


class CableFault(NamedTuple):
    """The fault of a link, and whether the link back has the same one."""

    link: LinkChanged
    both_ways: bool

    @property
    def is_cut(self) -> bool:
        return self.link.loss >= 1

    @property
    def pair(self) -> frozenset[NodeId]:
        return frozenset((self.link.node, self.link.to))

    @property
    def arrow(self) -> str:
        """The link's direction, such as `n1→n2`."""
        return f"{self.link.node}→{self.link.to}"


def fault_of(link: LinkChanged, links: Links) -> CableFault:
    back = links.get((link.to, link.node))
    return CableFault(link, both_ways=back is not None and _effect(back) == _effect(link))


def cable_faults(links: Links) -> list[CableFault]:
    """Return one fault for a cable whose directions are alike, and else one for each faulty direction."""
    faults = (fault_of(link, links) for link in links.values())
    return [fault for fault in faults if not fault.both_ways or fault.link.node < fault.link.to]


def cut_between(links: Links, pair: frozenset[NodeId]) -> CableFault | None:
    """Return the cut of this cable, in one direction or in both."""
    return next((fault for fault in cable_faults(links) if fault.pair == pair and fault.is_cut), None)


def _effect(link: LinkChanged) -> tuple[float, ...]:
    """Return what happens to a message. If all are lost, their delay doesn't matter."""
    return (link.loss,) if link.loss >= 1 else (link.loss, link.delay_ms, link.jitter_ms, link.duplication)
