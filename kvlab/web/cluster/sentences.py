"""Say what happened in a figure: one sentence for each moment that matters, with its time.

The page stops at each sentence, so there are few. They are about the people in the book, and what the
reader sees in the picture.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from typing import TypeVar

from kvlab.errors import listed
from kvlab.facts.server_phrases import names, they
from kvlab.messages import NodeId
from kvlab.trace import events as e
from kvlab.web.cluster.client import Phone, Reason
from kvlab.web.cluster.scene_schema import (
    Act,
    DrawnFrame,
    DrawnMessage,
    Sentence,
)
from kvlab.web.cluster.simulation import LOST_MS, FigureCluster

E = TypeVar("E", bound=e.Event)


class SceneNarrator:
    """What happened after one action. For each kind of action, the method of the same name tells it."""

    def __init__(
        self, shop: FigureCluster, phones: dict[str, Phone], action: Act, before: DrawnFrame
    ) -> None:
        self.shop, self.phones = shop, phones
        self.action, self.started, self.before = action, before.t, before
        self.events, self.stage = shop.events, shop.world.stage
        self.servers = {str(node): server for node, server in shop.servers.items()}
        self.said: list[Sentence] = []

    def told(self) -> list[Sentence]:
        """Return the sentences of the scene, in order."""
        getattr(self, self.action.do)()
        self.found_out()
        self.raised()
        self.handed_back()
        return sorted(self.said, key=lambda one: one.t)

    def say(self, at_ms: float, text: str, who: str | None = None, aloud: str = "") -> None:
        """Tell what happened. In the picture, a server or a phone also says it `aloud`, in few words."""
        t = round(at_ms, 3)
        self.said.append(Sentence(t, text, who, aloud) if who and aloud else Sentence(t, text))

    # -- phones ------------------------------------------------------------------------------------

    def press(self) -> None:
        owner, button = self.action.phone, self.action.button
        phone, via = self.phones[owner], self.before.phones[owner].via
        if via is None:
            self.say(self.started, f"No server is up. {owner}'s phone can't reach anyone.")
        elif button == "add":
            self._added(owner, phone, via)
        else:
            does = "opens the cart" if button == "read" else f"pays ${phone.plan.pays} with the gift card"
            self.say(self.started, f"{owner} {does}. The phone asks {via}.")
            if (answer := self._answer(owner)) is None:
                self.say(self.shop.last_ms, f"{via} went down before it could answer.")
            elif button == "read":
                self._read(owner, phone, via, answer)
            else:
                self._paid(owner, phone, via, answer)

    def _added(self, owner: str, phone: Phone, via: str) -> None:
        wanted = phone.wanted or "a new cart"
        began = f"{owner} adds {wanted}" if phone.wanted else f"{owner} starts a new cart"
        self.say(self.started, f"{began}. The phone tells {via}.")
        self.events = self._without_other_writes(phone.wrote)
        self._copies_sent(via)
        self._copies_lost(via)
        answer = self._answer(owner)
        if answer is None:
            down = f"{via} went down before it could answer. {owner} can't know whether the cart is saved."
            self.say(self.shop.last_ms, down, owner, "No answer. Is it saved?")
            return
        stored = [node for node in self.shop.replicas if self._stores(node, phone.wrote)]
        end = max([arrival(answer), *(event.at_ms + LOST_MS for event in self._lost())])
        if answer.kind != "saved":
            why, sure = self._not_saved(wanted, stored), answer.kind == "failed"
            ends = f"{owner} gets an error." if sure else f"{owner}'s phone isn't sure."
            have = f"{they(stored, 'has', 'have')} it. Why not say so?"
            aloud = "An error!" if sure else "Is it saved?"
            self.say(end, f"{why} {ends}".strip(), owner, have if stored else aloud)
        elif self._hinted():
            self._stood_in(f"{owner} has {wanted}.", end)
        elif phone.plan.refresh:
            self.say(end, f"Plum says ok. {wanted.capitalize()} {'are' if wanted == 'eggs' else 'is'} saved.")
            self._looked_again(owner, phone, wanted)
        elif siblings := self._siblings(phone.items):
            text = f"{owner} hadn't seen the cart with {siblings}. So the servers keep both carts."
            self.say(end, text, via, "Neither saw the other. I keep both.")
        else:
            text = f"{owner} has {wanted}. {they(stored, 'stores', 'store')} the new cart."
            self.say(end, text, via, self._enough())

    def _stood_in(self, start: str, end: float) -> None:
        """Say which servers keep a copy for which others."""
        keepers = self._hinted()
        kept = listed(
            f"{one} keeps {'one' if i else 'a copy'} for {of}" for i, (one, of) in enumerate(keepers)
        )
        until = " until it's back" if len(keepers) == 1 else " until they're back"
        text = f"{start} {kept}{'' if any(self.servers[of].up for _, of in keepers) else until}."
        end = max(end, *(event.at_ms for event in self._kept()))
        self.say(end, text, keepers[0][0], f"I keep this for {keepers[0][1]}.")

    def _enough(self) -> str:
        """Say why the coordinator may answer."""
        need, copies = self.shop.needs, len(self.shop.replicas)
        if need == copies:
            return "Saved!" if copies == 1 else f"All {copies} have it. Saved!"
        return f"{'One copy is' if need == 1 else f'{need} of {copies} are'} enough. Saved!"

    def _without_other_writes(self, cart: str) -> list[e.AnyEvent]:
        """Leave out what another phone's write does in this scene. The last write of this cart is ours."""
        writes = {op: self.shop.cart_of(op) for op in self.shop.model.operations}
        ours = next((op for op in reversed(writes) if writes[op] == cart), "")
        others = {op for op, value in writes.items() if value and op != ours}
        return [event for event in self.events if getattr(event, "op", "") not in others]

    def _looked_again(self, owner: str, phone: Phone, wanted: str) -> None:
        """The phone read the cart after the write. Say whether the item is there."""
        answers = self._flights(owner)
        if len(answers) < 2:
            return
        if phone.items == phone.wrote:
            self.say(
                arrival(answers[-1]), f"{owner} looks again, and {it_is(wanted)} there.", owner, "It's there."
            )
            return
        slow = [node for node, server in self.servers.items() if server.clock_h < 0]
        why = f" {slow[0]} wrote the wrong time on the new cart, so the old one looks newer." if slow else ""
        text = f"{owner} looks again. {it_is(wanted).capitalize()} gone!{why}"
        self.say(
            arrival(answers[-1]), text, owner, f"Where {'are' if wanted == 'eggs' else 'is'} my {wanted}?"
        )

    def _read(self, owner: str, phone: Phone, via: str, answer: DrawnMessage) -> None:
        newest, seen, aloud = self._newest(), items_in(phone.items), ""
        if answer.kind != "cart":
            text = f"Too few servers answered {via}. {owner} sees no cart."
        elif phone.carts_read > 1:
            text = f"There are two carts, so {owner}'s phone puts them together: {seen}."
            aloud = "Two carts! I put them together."
        elif newest and phone.items not in newest:
            missing = [item for item in newest[-1].split() if item not in phone.items.split()]
            text = f"{via} returns an old cart: {seen}."
            if self.shop.cuts:
                text = f"{via} returns the old cart: {seen}. The new one is on the other side."
            aloud = f"No {listed(missing, 'or')}?" if missing else "But I started a new cart!"
        else:
            text, aloud = f"{owner} sees {seen}.", f"{upper(seen)}!"
        self.say(arrival(answer), text, owner, aloud)

    def _paid(self, owner: str, phone: Phone, via: str, answer: DrawnMessage) -> None:
        price, lonely = f"${phone.plan.pays}", self._unreachable(via)
        away = f"can't reach {names(lonely)}" if lonely else "can't reach some servers"
        if phone.state == "saved":
            total = sum(other.paid for other in self.phones.values())
            text = f"{via} takes {price} off the card. {owner} has paid."
            aloud = f"I {away}. I take it anyway." if lonely else f"{price} taken."
            if total > self.shop.plan.card:
                text += f" Together, that's ${total} from a ${self.shop.plan.card} card!"
                if not lonely:  # nothing is broken: it's a race
                    seen = f"${int(phone.wrote.lstrip('$')) + phone.plan.pays}"
                    text += f" No cable is cut. But when {via} looked, the card still said {seen}."
                    aloud = f"The card still said {seen}."
        elif phone.state == "unknown":
            text = f"{via} stored the payment, but {away}. Nobody knows yet whether {owner} has paid."
            aloud = f"I {away}. Paid? Not sure."
        elif phone.reason is Reason.CARD_TOO_LOW:
            text = f"There isn't enough money left on the card. {owner} can't pay."
            aloud = "There isn't enough left."
        else:
            text = f"{via} {away}, so it changes nothing. {owner} can't pay."
            aloud = f"I {away}. I take nothing."
        self.say(arrival(answer), text, via, aloud)

    # -- servers and cables ------------------------------------------------------------------------

    def kill(self) -> None:
        node = self.action.node
        text, aloud = self._killed(node)
        self.say(
            self.started, text, next(iter(self.phones), None) if node in self.shop.replicas else None, aloud
        )

    def _killed(self, node: NodeId) -> tuple[str, str]:
        """Return the sentence, and what Ann would ask."""
        replicas, thing, worry = self.shop.replicas, self.shop.plan.thing, "Is my cart gone?"
        left = [replica for replica in replicas if self.servers[replica].up]
        next_question, hope = "Can Ann still add something?", "Can I still buy something?"
        if self.shop.plan.card:
            next_question, hope = "Can they still pay?", "Can I still pay?"
        if self.shop.plan.beliefs:
            unaware = any(server.up and node not in server.failed for server in self.servers.values())
            return f"{node} is dead." + (" The others don't know it yet." if unaware else ""), worry
        if notes := self.before.servers[node].notes:
            owners = names(note.owner for note in notes)
            return f"{node} is dead, so it can't hand back its hint for {owners}.", worry
        if node not in replicas:
            unnoticed = ", so Ann won't notice" if left == replicas else ""
            return f"{node} is dead. It didn't store {thing}{unnoticed}.", worry
        if left:
            return f"{node} is dead. {upper(thing)} is still on {names(left)}. {next_question}", hope
        return self._last_killed(node, next_question), worry

    def _last_killed(self, node: str, next_question: str) -> str:
        thing = self.shop.plan.thing
        if len(self.shop.replicas) == 1:
            known = any(phone.items for phone in self.phones.values())
            only = f" It was the only server with {thing}." if known else ""
            return f"{node} is dead.{only} Start it again."
        if keepers := [name for name, server in self.servers.items() if server.up and server.notes]:
            return f"{node} is dead too. {upper(thing)} is now only in the hints of {names(keepers)}."
        return f"{node} is dead too. No server with {thing} is left. {next_question}"

    def restart(self) -> None:
        node = self.action.node
        ready = next((event.at_ms for event in self._all(e.NodeReady)), self.started)
        had, newest = self.before.servers[node].has, self._newest()
        if not self.shop.config.durable and node in self.shop.replicas and not newest:
            text = f"{node} is back, and its memory is empty. Ann's cart is gone."
            self.say(ready, text, node, "What cart?")
            lost, answer = self.before.phones["Ann"].items, self._answer("Ann")
            if lost and answer:
                aloud = f"Where's my {lost.split()[0]}?"
                self.say(arrival(answer), "Ann looks again, and sees nothing.", "Ann", aloud)
            return
        old = had and newest and had != newest
        text = f"{node} is back, but its copy is old: {items_in(had[0])}." if old else f"{node} is back."
        self.say(ready, text, node, "I'm back. What did I miss?" if old else "I'm back.")
        if old and self.servers[node].has == had:
            text = f"No server brings {node} what it missed."
            self.say(max(ready + 1, self.shop.now), text, node, "Nobody tells me what I missed.")
        elif old and self.stage.mirrored:
            self.say(max(ready + 1, self.shop.now), f"{node} asks the others what it missed. Now they agree.")

    def cut(self) -> None:
        cables = self.action.cables
        if alone := self._smaller_side():
            text = f"The cluster is in two parts. {names(alone)} can't reach the others."
            self.say(self.started, text, alone[0], "Hello? Is anybody there?")
        elif len(cables) == 1:
            a, b = cables[0]
            self.say(self.started, f"{a} and {b} can't talk to each other any more.")
        else:
            self.say(self.started, f"{len(cables)} cables are cut.")
        if self.shop.plan.beliefs and not any(server.failed for server in self.servers.values()):
            a, b = cables[0]
            news = "No server is marked as failed: the others still hear both, and pass their heartbeats on."
            if heard := self.shop.gossip.nearest(b, a, self.started):
                self.say(
                    self.shop.now, news, a, f"I got {b}'s heartbeat {heard.heartbeat} from {heard.way[-2]}."
                )
                self.said[-1].way = heard.way
            else:
                self.say(self.shop.now, news, a)

    def join(self) -> None:
        cables = self.action.cables
        one = f"{cables[0][0]} and {cables[0][1]} can talk again."
        self.say(
            self.started, one if len(cables) == 1 else "The cables are fixed. The servers can talk again."
        )
        stores = {cart for server in self.servers.values() for cart in server.has}
        old = [one.node for one in self.shop.copies.stored if one.old]
        if old and self.stage.ring:
            self.say(self.shop.now, f"{names(old)} still {'has' if len(old) == 1 else 'have'} the old cart.")
        changed = self._all(e.Stored)
        if changed and len(stores) == 1 and self.phones:
            what, card = stores.pop(), self.shop.plan.card
            text = f"All servers agree again: {what if card else items_in(what)}."
            phones = self.phones
            if sum(phone.paid for phone in phones.values()) > card:
                text = f"All servers agree again: {what} left. One of the two payments is forgotten."
            elif taken := [owner for owner in phones if self._was_taken(owner, what)]:
                text = f"All servers agree again: {what} left. So {taken[0]} has paid, and doesn't know it."
            aloud = f"We agree: {what} left." if card else "We agree again."
            self.say(changed[-1].at_ms, text, changed[-1].node, aloud)

    def _was_taken(self, owner: str, left: str) -> bool:
        """Return whether this phone has paid without knowing it. What is left on the card says so."""
        phone = self.phones[owner]
        return phone.state == "unknown" and left == f"${self.shop.plan.card - phone.plan.pays}"

    def clock(self) -> None:
        node, text = self.action.node, "{0}'s clock is right again."
        if self.action.hours:
            text = "{0}'s clock is an hour slow now, and {0} doesn't know it. Add something."
        self.say(self.started, text.format(node))

    def found_out(self) -> None:
        """Say which servers were marked as failed, and that they are alive again."""
        last = {(event.node, event.peer): event for event in self._all(e.Believed)}
        beliefs: dict[tuple[str, str], list[e.Believed]] = defaultdict(list)
        alike: dict[tuple[str, str], list[e.Believed]] = defaultdict(list)
        for event in last.values():
            if event.belief in ("failed", "alive"):
                beliefs[event.node, event.belief].append(event)
        for (_, belief), events in beliefs.items():  # servers that believe the same share a sentence
            alike[belief, names(event.peer for event in events)] += events
        for (belief, peers), events in alike.items():
            believers = sorted({event.node for event in events})
            text, aloud = f"{they(believers, 'hears', 'hear')} {peers} again.", "There you are again!"
            if belief == "failed":
                text = f"{they(believers, 'marks', 'mark')} {peers} as failed."
                whom = peers if len({event.peer for event in events}) < 3 else "anybody"
                aloud = f"I don't hear {whom} any more."
            self.say(max(event.at_ms for event in events), text, believers[0], aloud)

    def raised(self) -> None:
        """Say what the reader's own code raised."""
        if faults := self._all(e.NodeFault):
            self.say(faults[0].at_ms, f"Your code in {faults[0].node}: {faults[0].error}")

    def handed_back(self) -> None:
        """Say that stand-ins bring their copies."""
        lost = {event.msg for event in self._all(e.MessageDropped)}
        for event in self.events:
            match event:
                case e.Sent(kind="HandBack", msg=msg, node=node, to=to) if msg not in lost:
                    around = self.action.do == "press" and self.before.servers[to].up
                    text = f"{node} kept a copy for {to}, and brings it now."
                    if around:
                        text = f"{node} can still reach {to}, and brings the copy around the cut."
                    self.say(event.at_ms, text, node, f"{to}, this is for you.")
                case e.Repaired(why="read", node=node, peer=peer, key=self.shop.key):
                    reads = "Ann's phone opens the cart. " if self.action.do == "restart" else ""
                    found = f"{node} sees that {peer}'s copy is old, and sends it the new one."
                    if node == peer:
                        found = f"{node} sees that its own copy is old, and stores the new one."
                    aloud = "My copy is old." if node == peer else f"{peer}, your copy is old."
                    self.say(event.at_ms, reads + found, node, aloud)
                case e.Sent(kind="GetEntries", node=node, to=to):
                    text = f"{node} and {to} compare trees, and find a difference."
                    self.say(event.at_ms, text, node, f"{to}, our trees differ!")
                case e.Repaired(why="anti-entropy", peer=peer, key=self.shop.key):
                    text = f"It's the cart. Now {peer} has the new one."
                    self.say(event.at_ms, text, peer, "That's what I missed!")
                case e.Hinted(what="delivered", node=node, owner=owner, key=self.shop.key):
                    text = f"{owner} has the new cart. {node} deletes its hint."
                    self.say(event.at_ms, text, owner, "Thank you!")

    # -- what the events say -------------------------------------------------------------------------

    def _all(self, kind: type[E]) -> list[E]:
        """Return the scene's events of this kind, in order."""
        return [event for event in self.events if isinstance(event, kind)]

    def _copies_sent(self, via: str) -> None:
        """Say where the coordinator sends copies."""
        sent = self._all(e.Sent)
        if forward := next((event for event in sent if event.kind == "Forward"), None):
            self.say(forward.at_ms, f"{via} doesn't store this cart, so it asks {forward.to}.")
        copies = [event for event in sent if event.kind in ("Keep", "KeepHint")]
        first = [event for event in copies if event.at_ms == copies[0].at_ms]
        keepers = self._hinted()
        if keepers and any(event.kind == "KeepHint" for event in first):
            away, sender = names(owner for _, owner in keepers), copies[0].node
            stand_ins = names(keeper for keeper, _ in keepers if keeper != sender)
            text = f"{sender} can't reach {away}, so it asks {stand_ins} to help."
            missing = "their copies" if len(keepers) > 1 else "its copy"
            self.say(copies[0].at_ms, text, sender, f"{away} can't hear me. {stand_ins}, keep {missing}.")
        elif copies:
            self._to_replicas(copies[0], [event.to for event in first])

    def _to_replicas(self, first: e.Sent, replicas: list[str]) -> None:
        sender, to, copies = first.node, names(replicas), "a copy" if len(replicas) == 1 else "copies"
        stores = "stores the new cart, and " if sender in self.shop.replicas else ""
        text, aloud = f"{sender} {stores}sends {copies} to {to}.", f"{upper(copies)} for {to}!"
        if self.servers[sender].clock_h and not self.stage.contexts:
            time = self.shop.time_of(first.op)
            text = f"{sender} writes its time on the new cart: {time}. It sends copies to {to}."
            aloud = f"It's {time}."
        self.say(first.at_ms, text, sender, aloud)
        self._thrown_away(first.op)

    def _copies_lost(self, via: str) -> None:
        lost = self._lost()
        if down := {event.to for event in lost if event.why == "receiver down"}:
            text = f"{they(down, 'is', 'are')} dead. No answer."
            self.say(lost[0].at_ms + LOST_MS, text, via, f"{names(down)}? Hello?")
        if cut := {event.to for event in lost} - down:
            copy = "copies for {} are" if len(cut) > 1 else "copy for {} is"
            self.say(lost[-1].at_ms + LOST_MS, f"The {copy.format(names(cut))} lost at the cut.")

    def _thrown_away(self, op: str) -> None:
        """Say that a server has confirmed a cart, but kept its own: the times say that it's newer."""
        flights = self.shop.flights.values()
        older = [flight for flight in flights if flight.op == op and flight.older]
        if older:
            first = min(older, key=arrival)
            node = first.to
            [mine] = self.servers[node].versions
            text = f"{node} has a cart from {mine}. This one says {first.version}, so it's thrown away."
            self.say(arrival(first), text, node, f"{first.version} is older than {mine}.")

    def _not_saved(self, wanted: str, stored: Sequence[str]) -> str:
        """Say why the cart may not be saved."""
        config = self.shop.config
        need = self.shop.needs
        thing = self.shop.plan.thing
        if self._all(e.NodeFault):
            return ""  # `raised` says why
        if self.stage.mirrored:
            return "One server can't be reached, so Plum takes no orders."
        if not stored and len(self.shop.replicas) == 1:
            return f"The only server with {thing} is dead."
        if not stored:
            helps = self.stage.hints and config.hints
            able = [node for node in (self.servers if helps else self.shop.replicas) if self.servers[node].up]
            if len(able) >= need:
                return "Too few servers answered."
            only = f"Only {names(able)}" if able else "No server"
            return f"{only} can store {thing} now, and Plum wants {need} copies."
        if len(stored) >= need:
            return f"{names(stored)} stored {wanted}, but not all of them could say so."
        return f"Only {names(stored)} stored {wanted}, and Plum wants {need} copies."

    def _stores(self, node: str, cart: str) -> bool:
        """Return whether this server stored the cart in this scene. An equal one from before is none."""
        stored = any(event.node == node for event in self._all(e.Stored))
        return stored and self.servers[node].up and cart in self.servers[node].has

    def _flights(self, owner: str) -> list[DrawnMessage]:
        """Return what flew to the owner's phone in this scene."""
        return [f for f in self.shop.flights.values() if f.to == owner and arrival(f) > self.started]

    def _answer(self, owner: str) -> DrawnMessage | None:
        return next(iter(self._flights(owner)), None)

    def _lost(self) -> list[e.MessageDropped]:
        return [event for event in self._all(e.MessageDropped) if event.kind in ("Keep", "KeepHint")]

    def _hinted(self) -> list[tuple[str, str]]:
        """Return the stand-ins of this scene, each with the server that it stands in for."""
        return sorted({(event.node, event.owner) for event in self._kept()})

    def _kept(self) -> list[e.Hinted]:
        return [event for event in self._all(e.Hinted) if event.what in ("kept", "merged")]

    def _siblings(self, mine: str) -> str:
        """Return the cart that a server keeps next to this one, "" if there is none."""
        carts = max((server.has for server in self.servers.values()), key=len)
        return next((items_in(cart) for cart in carts if cart != mine), "") if len(carts) > 1 else ""

    def _newest(self) -> list[str]:
        """Return the newest cart, or its siblings."""
        return [value.decode() for value in self.shop.copies.values]

    def _unreachable(self, node: str) -> list[str]:
        """Return the servers that this one can't reach directly."""
        cut_off = [peer for cable in self.shop.cuts if node in cable for peer in cable]
        known = self.servers.items()
        return [peer for peer, server in known if peer != node and (not server.up or peer in cut_off)]

    def _smaller_side(self) -> list[str]:
        """Return the servers in the smaller part, if the cuts split the shop."""
        up = [node for node, server in self.shop.servers.items() if server.up]
        part = self.shop.connected(up)
        rest = [node for node in up if node not in part]
        return sorted(rest if len(rest) <= len(part) else part)


def arrival(flight: DrawnMessage) -> float:
    """Return when a message has arrived, or fell."""
    assert flight.due is not None
    return flight.due


def items_in(cart: str) -> str:
    """Join what is in a cart: milk, bread and eggs."""
    return listed(cart.split() or ["nothing"])


def upper(text: str) -> str:
    return text[0].upper() + text[1:]


def it_is(item: str) -> str:
    return "they are" if item == "eggs" else "it is"
