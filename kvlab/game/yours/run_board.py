"""RunBoard: the board of any scenario. No player decides here, so the lines say who the customers are."""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.copies import Key
from kvlab.course.chapters import Break
from kvlab.design.packing import text_of
from kvlab.game.board import Board, ByHand
from kvlab.game.level import Level
from kvlab.game.variables import Variables
from kvlab.game.view import Card
from kvlab.messages import NodeId
from kvlab.script.commands import Get, StartCluster
from kvlab.trace.events import Sent


class RunBoard(Board):
    """Starts this cluster, and runs no line. The cards are those of the level, and show this key."""

    def __init__(self, level: Level, cluster: StartCluster, key: Key) -> None:
        # The customer never begins. A board only learns its key from one.
        customers: dict[str, tuple[str | tuple[str, ...], ...]] = {"": (str(Get(key)),)}
        level = replace(level, customers=customers, inbox=(), breaks=Break(level.breaks.guarantee))
        super().__init__(level, opening=[str(cluster)])
        self.errands, self.begun = {}, {}

    def variables(self) -> Variables:
        """A level can't pause a server, but a scenario can. Then it keeps what it had."""
        paused = [name for name, node in self.model.nodes.items() if node.state == "paused"]
        before = self.variables_before if paused else {}
        return {place: words for place, words in before.items() if place[0] in paused} | super().variables()

    def with_trouble(self, card: Card) -> Card:
        """Add the faults that no level has: a pause, and a cut with several servers on each side."""
        _, *smaller = sorted(self.model.groups, key=len, reverse=True) or [()]
        if self.model.nodes[NodeId(card.name)].state == "paused":
            return replace(card, trouble="paused")
        return replace(card, trouble="cut off") if any(card.name in side for side in smaller) else card

    def is_about_the_key(self, sent: Sent) -> bool:
        if (operation := self.model.operations.get(sent.op)) is not None:
            return operation.key == self.key
        return repr(text_of(self.key)) in sent.shown

    def waiting(self) -> list[Sent]:
        """Return the key's messages that are in an inbox, or that a `hold` keeps back."""
        network = self.attempt.world.network
        on_their_way = {one.msg for one in network.in_flight()} - {one.msg for one in network.waiting()}
        still = [sent for sent in self.model.in_flight.values() if sent.msg not in on_their_way]
        return [sent for sent in still if self.is_about_the_key(sent) and self.is_up(sent.to)]

    def line_for(self, command: ByHand, sent: Sent) -> str:
        return ""  # a click on a message does nothing
