"""Say what happened in a figure of stage 10: who leads, and what became of each payment."""

from __future__ import annotations

from kvlab.facts.server_phrases import names, they
from kvlab.messages import NodeId, Verdict
from kvlab.trace import events as e
from kvlab.web.cluster.client import Phone, Reason
from kvlab.web.cluster.raft_logs import Logs
from kvlab.web.cluster.scene_schema import (
    Act,
    DrawnFrame,
    DrawnLog,
    DrawnServer,
    Sentence,
)
from kvlab.web.cluster.sentences import SceneNarrator, arrival
from kvlab.web.cluster.simulation import TRAVEL_MS, FigureCluster


class RaftNarrator(SceneNarrator):
    """What happened after one action. Its method says how it began, and the events say the rest."""

    def __init__(
        self, shop: FigureCluster, logs: Logs, phones: dict[str, Phone], action: Act, before: DrawnFrame
    ) -> None:
        super().__init__(shop, phones, action, before)
        self.logs, self.count = logs, len(shop.servers)
        self.majority, self.pages = shop.needs, _logs_of(before.servers)

    def told(self) -> list[Sentence]:
        getattr(self, self.action.do)()
        self._elections()
        self._entries()
        self._answers()
        self.raised()
        self._how_it_stands()
        return sorted(self.said, key=lambda one: one.t)

    # -- how it began ------------------------------------------------------------------------------

    def press(self) -> None:
        self._begin_to_pay(self.action.phone)

    def pay(self) -> None:
        if any(phone.reason in (Reason.CARD_TOO_LOW, Reason.NO_ANSWER) for phone in self.phones.values()):
            for owner in self.phones:
                self._begin_to_pay(owner)
        else:
            both = ", and ".join(f"{owner} pays ${phone.plan.pays}" for owner, phone in self.phones.items())
            self.say(self.started, f"{both}.")

    def step(self) -> None:
        """Say nothing: the storm has its own first sentence."""

    def kill(self) -> None:
        self.say(self.started, f"{self.action.node} is dead. Its log stays on its disk.")

    def restart(self) -> None:
        self.say(self.started, f"{self.action.node} is back, as a follower.")

    def cut(self) -> None:
        if not (alone := self._smaller_side()):
            return super().cut()
        timers = (
            " Their timers run down." if any(self.pages[NodeId(n)].role == "leader" for n in alone) else ""
        )
        self.say(self.started, f"The others no longer hear {names(alone)}.{timers}")

    def join(self) -> None:
        self.say(
            self.started, "The cables are fixed." if len(self.action.cables) > 1 else "The cable is fixed."
        )

    def _begin_to_pay(self, owner: str) -> None:
        phone = self.phones[owner]
        if phone.reason is Reason.CARD_TOO_LOW:
            self.say(self.started, f"{owner}'s phone has read {phone.items}. That's not enough.")
        elif (via := self.before.phones[owner].via) is None:
            self.say(self.started, f"No server is up. {owner}'s phone can't reach anyone.")
        else:
            self.say(self.started, f"{owner} pays ${phone.plan.pays} at {via}.")

    # -- what followed -----------------------------------------------------------------------------

    def _elections(self) -> None:
        crowned = {node for node, page in self.pages.items() if page.role == "leader"}
        for event in self.events:
            node, now = event.node, event.at_ms
            match event:
                case e.RoleChanged(role="candidate", term=term):
                    text = (
                        f"{node}'s timer runs out. It votes for itself in term {term}, and asks the others."
                    )
                    self.say(now, text, node, "Vote for me!")
                case e.RoleChanged(role="leader", term=term):
                    crowned.add(node)
                    enough = f"{self.majority} of {self.count} votes are enough."
                    self.say(now, f"{enough} {node} leads term {term}.", node, f"{enough} I lead!")
                case e.RoleChanged(term=term) if node in crowned:
                    crowned.remove(node)
                    text = f"{node} hears of term {term}, and takes off its crown."
                    self.say(now, text, node, f"Term {term}? My time is over.")
                case e.Sent(kind="Voted", to=to, raft=e.RaftMessage(yes=False)):
                    behind = self._last(to) < self._last(node)
                    why = f"{to}'s log is behind its own" if behind else "it has given its vote away"
                    aloud = "No. Your log is behind mine." if behind else "No. I have voted."
                    self.say(now, f"{node} says no: {why}.", node, aloud)
                case e.Sent(kind="Voted", to=to) if self._pencil(node) - self._pencil(to):
                    (theirs, _), (mine, _) = self._last(to), self._last(node)
                    text = f"{to}'s log ends in term {theirs}, and {node}'s in term {mine}. So it's a yes."
                    self.say(now, text, node, f"Your log ends in term {theirs}, mine in {mine}. Yes.")

    def _pencil(self, node: NodeId) -> set[str]:
        """Return whose payments a server had in pencil, when the scene began."""
        return {line.owner for line in self.pages[node].lines if line.owner and not line.ink}

    def _last(self, node: NodeId) -> tuple[int, int]:
        """Return the term and the index of a server's last entry, when the scene began."""
        return max(((line.term, line.index) for line in self.pages[node].lines), default=(0, 0))

    def _entries(self) -> None:
        """Follow each payment: into pencil, and then into ink or out of the log."""
        inked = max(
            (line.index for page in self.pages.values() for line in page.lines if line.ink), default=0
        )
        written: set[str] = set()
        for event in self.events:
            node, now = event.node, event.at_ms
            match event:
                case e.Logged(op=op, entry=entry) if (
                    op in {*self.logs.payments} - written and entry.index > inked
                ):
                    written.add(op)
                    owner, old = self.logs.payments[op].owner, entry.index in self._indexes(entry.term)
                    does = "copies" if old else "writes"
                    self.say(now, f"{node} {does} {owner}'s payment into its log, in pencil.")
                case e.Applied(op=op, index=index) if op in self.logs.payments and index > inked:
                    inked = index
                    self._inked(event)
                case e.LogCut(index=index):
                    owners = {line.owner for line in self.pages[node].lines if line.index >= index} - {""}
                    if owners:
                        whose = f"{names(owners)}'s payment"
                        text = f"The leader's log has something else there. So {node} erases {whose}."
                        self.say(now, text, node, f"The leader lacks {whose}. I erase it.")

    def _indexes(self, term: int) -> set[int]:
        """Return where the logs had entries of this term when the scene began."""
        return {line.index for page in self.pages.values() for line in page.lines if line.term == term}

    def _inked(self, event: e.Applied) -> None:
        payment = self.logs.payments[event.op]
        if event.verdict is Verdict.REFUSED:
            left = self.logs.found[event.op]
            text = f"When it's {payment.owner}'s turn, the card has {left}. Each server says no."
            self.say(event.at_ms, text, event.node, f"Only {left} left. No, {payment.owner}.")
        elif event.verdict is Verdict.DONE:
            text = f"A majority has {payment.owner}'s payment, and now it's in ink."
            self.say(event.at_ms, text, event.node, f"{payment.owner}'s ${payment.dollars} is in ink.")

    def _answers(self) -> None:
        """Say what the phones have heard, unless the log has said it."""
        for owner, phone in self.phones.items():
            if (answer := self._answer(owner)) is None:
                continue
            via = answer.sender
            if answer.kind == "unknown":
                text = f"No majority answers {via}. {owner} can't know if the payment counts."
                self.say(arrival(answer), text, via, "No majority. I can't say ok.")
            elif answer.kind == "cart":
                paid = "has paid after all" if self.logs.paid(owner) else "hasn't paid"
                self.say(
                    arrival(answer),
                    f"{owner} looks at the card: {phone.items}. {owner} {paid}.",
                    owner,
                    "So I did pay." if self.logs.paid(owner) else "So I didn't pay.",
                )
            elif phone.reason is Reason.REFUSED:
                self.say(
                    arrival(answer), f"{via} knows no leader. {owner} can't pay.", via, "I know no leader."
                )

    def _how_it_stands(self) -> None:
        """End with what a reader should notice in the picture."""
        now, pages = self.shop.last_ms + TRAVEL_MS, _logs_of(self.shop.servers)
        old = [node for node, page in pages.items() if page.role == "leader" and node != self.logs.leader()]
        pencil = {n: one for n, page in pages.items() for one in page.lines if one.owner and not one.ink}
        was = {node for node, page in self.pages.items() if any(one.owner for one in page.lines)}
        if self._overspent(now):
            return
        if len(pencil) >= self.majority > len(was):
            have = they(pencil, "has", "have")
            text = f"{have} the payment. But it's from an old term, so it stays in pencil."
            aloud = f"{len(pencil)} of {self.count}, but from an old term. Still pencil!"
            if self.action.do == "step":
                self.say(now, text, max(pencil), aloud)
        elif old and self.action.do == "cut":
            text = f"{old[0]} hears nothing of that, and keeps its crown."
            self.say(now, text, old[0], "I still lead. Don't I?")
        elif not self.shop.model.leaders() and self.action.do in ("kill", "cut"):
            self.say(now, f"No server can get {self.majority} votes, so none leads.")

    def _overspent(self, now: float) -> bool:
        """Say it if the payments in ink are more than the card had, and return whether they are."""
        total, card = sum(map(self.logs.paid, self.phones)), self.shop.plan.card
        if not (0 < card < total and self._all(e.Applied)):
            return False
        asked = any(one.only_if for page in _logs_of(self.shop.servers).values() for one in page.lines)
        why = "" if asked else " No payment asked what was left."
        text = f"Together, that's ${total} from a ${card} card!{why}"
        self.say(now, text, self.logs.leader(), f"Both in ink. That's ${total}!")
        return True


def _logs_of(servers: dict[NodeId, DrawnServer]) -> dict[NodeId, DrawnLog]:
    return {node: server.log for node, server in servers.items() if isinstance(server.log, DrawnLog)}
