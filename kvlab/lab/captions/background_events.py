"""Say what happened outside an operation: a fault, or what the servers do by themselves."""

from __future__ import annotations

from kvlab.config_check import waits_for_disk
from kvlab.copies import Key
from kvlab.facts.large_cluster import is_large
from kvlab.facts.ring import last_moves
from kvlab.facts.server_phrases import names, they
from kvlab.facts.stale_replicas import copies_of, replicas_of, values_on
from kvlab.lab.cable_faults import fault_of
from kvlab.lab.captions import design_calls
from kvlab.lab.captions.gossip import of_gossip
from kvlab.lab.captions.own_code_errors import raised
from kvlab.lab.captions.quorum import numbers
from kvlab.lab.captions.raft import erased, new_role
from kvlab.lab.captions.ring import members_changed, moved, ring_shown
from kvlab.lab.captions.words import bracketed, contents, safe, thing, took
from kvlab.lab.drawing.format_values import counted
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.in_flight_message import Flight
from kvlab.messages import NodeId
from kvlab.stage import Stage
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model


def news(film: Film, what: e.AnyEvent | Flight | None) -> str:
    """Describe this event, or this message in the background, on the cluster that the film shows."""
    model = film.model
    if said := members_changed(model, what):
        return said
    if film.stage.calls and (said := design_calls.news(film, what)):
        return said
    if not film.stage.calls and (said := of_gossip(model, what)):
        return said
    match what:
        case Flight():
            return _carried(film, what)
        case e.Partitioned():
            return _cut(film)
        case e.LinkChanged():
            return _links(model, what)
        case e.MessageDropped(node=node, to=to, kind=kind):
            return (
                f"You dropped the {kind} from {node} to {to}. It never arrives, and no server gets an error."
            )
        case e.RingChanged():
            return _ring(film)
        case e.Shown(what="ring"):
            return ring_shown(film, what)
        case e.Shown(what="quorum") | e.QuorumChosen():
            return numbers(model)
        case e.Locked():
            return _locked(model)
        case e.Believed(peer=peer):
            return _believed(model, peer)
        case e.RoleChanged():
            return new_role(what)
        case e.EventsLost(node=node, count=count):
            return f"{node} sent events too fast. {counted(count, 'event')} can't be shown here."
        case e.Said(node=node, text=text):
            return f"{node} prints: {safe(text)}" if node else text
    if said := _of_a_server(film, what) or _of_data(film, what):
        return said
    if _in_state(model, "starting"):
        return starting(model)
    up = _in_state(model, "up")
    return f"{they(up, 'is', 'are')} up." if up else "No server is up yet."


def _of_a_server(film: Film, what: object) -> str:
    model = film.model
    match what:
        case e.NodeKilled(node=node, power=True) if model.config.durable and node in model.had:
            return _without_power(model, what)
        case e.NodeKilled(node=node):
            return _killed(film, node)
        case e.NodeDied(node=node, why=why, log=log):
            return f"{node} died: {safe(why)}." + (f" Its log: {log}" if log else "")
        case e.NodeReady(node=node, generation=again) if again or model.ring.epoch:
            return _started(film, node) if again else f"{node} is up."
        case e.NodePaused(node=node):
            return f"{node} is paused. The other servers can't tell this from a crash."
        case e.NodeResumed(node=node):
            return f"{node} runs again. First, it reads the messages that came during its pause."
        case e.NodeLeft(node=node, handed_over=False):
            return f"{node} is not a member of the ring."
        case e.NodeLeft(node=node):
            return f"{node} has handed over its keys and left the ring."
        case e.NodeFault():
            return raised(what)
        case e.ClockSkewed(node=node, skew_ms=0) if film.stage.quorum and not film.stage.contexts:
            ahead = "If its timestamps ran ahead, they stay ahead until the clock catches up."
            return f"The clock of {node} is right again. {ahead}"
        case e.ClockSkewed(node=node, skew_ms=0):
            return f"The clock of {node} is right again."
        case e.ClockSkewed(node=node, skew_ms=skew):
            way = "fast" if skew > 0 else "slow"
            return f"The clock of {node} is now {took(abs(skew))} {way}, and {node} doesn't know that."
    return ""


def _of_data(film: Film, what: object) -> str:
    match what:
        case e.Overwritten(node=node, values=values, by=by):
            lost, kept = (bracketed(of[0]) if of else "a delete" for of in (values, by))
            return (
                f"{node} said ok to {lost}, but {kept} has a later timestamp and overwrites it. That "
                "write is lost."
            )
        case e.Hinted():
            return _hinted(film.model, what)
        case e.Exchanged(node=node, peer=peer, keys=keys):
            differ = f"{counted(keys, 'key')} that {'differs' if keys == 1 else 'differ'}"
            return f"{node} and {peer} compare their trees of hashes from the top down, and find {differ}."
        case e.Removed(node=node, key=key, why="expired"):
            return f"The time of {thing(key)} is up, so {node} has removed it."
        case e.Removed(node=node, key=key, why="evicted"):
            return f"{node} is full, so it evicts {thing(key)}, the key used longest ago."
        case e.LogCut():
            return erased(film.model, what)
    return ""


def starting(model: Model) -> str:
    all_of = len(_in_state(model, "up", "starting")) or model.config.nodes
    return f"Starting the servers: {len(_in_state(model, 'up'))} of {all_of} answer."


def _in_state(model: Model, *states: str) -> list[NodeId]:
    return [name for name, node in model.nodes.items() if node.state in states]


def _having(film: Film) -> list[NodeId]:
    return [name for name in film.model.nodes if values_on(film.model, name, film.key)]


# -- servers ---------------------------------------------------------------------------------------


def _without_power(model: Model, event: e.NodeKilled) -> str:
    if event.unsynced is None:
        return f"{event.node} is only killed: a real disk forgets nothing here. The simulator's disks do."
    start = f"{event.node} has lost its power"
    if waits_for_disk(model.config):
        return f"{start}. It always waits for its disk, so no write that it confirmed is lost."
    if event.unsynced:
        return f"{start}. Its last writes are lost: the system had them only in memory."
    return f"{start}. The system had already put all its writes on the disk."


def _killed(film: Film, node: NodeId) -> str:
    model, cart, durable = film.model, thing(film.key), film.model.config.durable
    dead, left = _in_state(model, "down"), _having(film)
    if node not in dead:
        return f"{node} is starting again."
    had = model.had[node]
    if owners := [hint.owner for hint in had.hints.values()]:
        where = "waits on its disk" if durable else "is gone with it"
        return f"{node} is dead. What it kept as a stand-in for {names(owners)} {where}."
    start = f"{they(dead, 'is', 'are')} dead"
    if film.stage.elections and not model.leaders():
        return f"{start}, and no server leads now."
    if durable:
        return f"{start}. Every write that {node} confirmed is still on its disk."
    if film.stage.ring and not had.values(film.key) and set(dead).isdisjoint(replicas_of(model, film.key)):
        return f"{start}, but {cart} belongs on other servers."
    if left and (gone := _gone_with(model, node, film.key)) is not None:
        return f"{start}. {bracketed(gone)} got an ok, but no server has it now."
    if left:
        return f"{start}, but {they(left, 'still has', 'still have')} a copy of {cart}."
    if had.values(film.key) and all(
        one.known and one.owner is None for one in copies_of(model, film.key).stored
    ):
        return f"{start}. {cart} was only in memory, and no other server has a copy."
    return f"{start}, and all that {node} had in its memory is gone."


def _gone_with(model: Model, node: NodeId, key: Key) -> bytes | None:
    """Return the value of the key's last write, if that got an ok, and only this dead server had it."""
    last = model.last_write(key)
    if last is None or last.outcome != "ok" or last.value not in model.had[node].values(key):
        return None
    is_gone = all(one.known and last.value not in one.values for one in copies_of(model, key).stored)
    return last.value if is_gone else None


def _started(film: Film, node: NodeId) -> str:
    model, keys = film.model, film.model.nodes[node].keys
    if film.stage.journal:  # its keys come from its log, once it learns what is committed
        return f"{node} is back."
    if keys:
        return f"{node} is back, and has {counted(keys, 'key')}."
    lacks = node in replicas_of(model, film.key) and _having(film)
    maybe_hints = any(keeper.hints or keeper.state == "down" for keeper in model.nodes.values())
    if film.stage.introduces(Stage.hints) and lacks and not maybe_hints:
        return f"{node} is back, but empty. No server has a hint, so only a read or write can repair {node}."
    return f"{node} is back, but empty."


def _ring(film: Film) -> str:
    model, members = film.model, [member.node for member in film.model.ring.members]
    if model.shown.what == "ring" and (moves := last_moves(model)) is not None:
        return moved(moves)
    if film.joined in members and film.joined in model.nodes:
        keys = model.nodes[film.joined].keys
        complete = all(node.keys <= len(model.items.get(name, ())) for name, node in model.nodes.items())
        total = len({key for items in model.items.values() for key in items})
        share = f"{keys} of the {total} keys" if complete and total > 1 else counted(keys, "key")
        others = "" if film.stage.replicated else " All other keys stay where they are."
        return f"{film.joined} has joined the ring, and stores {share}.{others}"
    size = f"The ring now has {counted(len(members), 'server')}."
    leaving = [name for name in _in_state(model, "up") if name not in members]
    return f"{size} {they(leaving, 'is', 'are')} still running, but not on the ring." if leaving else size


# -- the network -----------------------------------------------------------------------------------


def _cut(film: Film) -> str:
    model = film.model
    if len(model.groups) > 2:
        return f"The network is cut into {len(model.groups)} parts, and no message gets from one to another."
    if model.groups:
        small, large = sorted(model.groups, key=len)
        others = f"the other {len(large)}" if is_large(model.nodes) else names(large)
        return f"The network is cut: no message gets from {names(small)} to {others}, or back."
    stored = {name: set(values_on(model, name, film.key)) for name in _having(film)}
    if len({frozenset(values) for values in stored.values()}) > 1:
        odd = min(stored, key=lambda name: list(stored.values()).count(stored[name]))
        other = next(name for name in stored if stored[name] != stored[odd])
        has = [f"{name} has {contents(values_on(model, name, film.key))}" for name in (odd, other)]
        return f"The network is whole again, but the copies differ: {has[0]}, while {has[1]}."
    return "The network is whole again."


def _links(model: Model, last: e.LinkChanged) -> str:
    """Describe the links that are now like the last one. Those of one node change one after the other."""
    how = (last.delay_ms, last.loss, last.duplication)
    if (last.node, last.to) not in model.links:
        left = len({frozenset(pair) for pair in model.links})
        return (
            f"{counted(left, 'cable')} {'is' if left == 1 else 'are'} still slow or faulty."
            if left
            else "The network is fast again."
        )
    alike = [{*pair} for pair, one in model.links.items() if (one.delay_ms, one.loss, one.duplication) == how]
    peers = len(_in_state(model, "starting", "up", "paused", "down")) - 1
    hubs = [
        end for end in (last.to, last.node) if peers > 1 and sum(end in pair for pair in alike) == 2 * peers
    ]
    if not fault_of(last, model.links).both_ways:
        where = f"from {last.node} to {last.to}"
    elif hubs:
        where = f"to or from {hubs[0]}"
    else:
        where = f"between {names([last.node, last.to])}"
    if last.loss >= 1:
        return f"From now on, every message {where} is lost.{_way_back(model, last)}"
    effects = {
        f"take {last.delay_ms:g} ms longer": last.delay_ms,
        f"get lost {last.loss:.0%} of the time": last.loss,
        f"arrive twice {last.duplication:.0%} of the time": last.duplication,
    }
    said = " and ".join(effect for effect, amount in effects.items() if amount)
    return f"From now on, messages {where} {said or 'take an uneven time'}."


def _way_back(model: Model, cut: e.LinkChanged) -> str:
    """Say that the other direction of a cut link works, if it does."""
    back = model.links.get((cut.to, cut.node))
    is_partitioned = any((cut.node in group) != (cut.to in group) for group in model.groups)
    if is_partitioned or (back is not None and back.loss >= 1):
        return ""
    return f" The way from {cut.to} to {cut.node} isn't cut."


def _locked(model: Model) -> str:
    if locked := [name for name, node in model.nodes.items() if node.missing]:
        return f"{they(locked, 'has', 'have')} lost touch with a server. With CP, that means no writes."
    return "No server misses another one now, so they take writes again."


# -- what servers do by themselves -------------------------------------------------------------------


def _believed(model: Model, peer: NodeId) -> str:
    """Say which servers suspect the peer, and which have marked it as failed."""
    by: dict[str, list[NodeId]] = {}
    for name in _in_state(model, "up", "paused"):
        if name != peer:
            by.setdefault(model.nodes[name].beliefs.get(peer, "alive"), []).append(name)
    failed, suspect, node = by.get("failed", []), by.get("suspect", []), model.nodes.get(peer)
    if not failed and not suspect:
        if len(by) > 1:
            return f"{they(by['left'], 'believes', 'believe')} that {peer} has left."
        return f"All other servers now believe that {peer} {'is alive' if 'alive' in by else 'has left'}."
    doubts = [f"{they(failed, 'has', 'have')} marked {peer} as failed"] if failed else []
    doubts += [f"{they(suspect, 'suspects', 'suspect')} {'it' if failed else peer}"] if suspect else []
    said = ", and ".join(doubts)
    if node is None or node.gone_ms is None:
        return f"{peer} is running, but {said}." if node and node.state == "up" else f"{said}."
    times = [model.nodes[name].believed_ms[peer] - node.gone_ms for name in failed or suspect]
    if min(times) < 0:
        return f"{said}."
    return f"{said}, {took(max(times))} after it stopped: gossip brings no new heartbeat of {peer}."


def _never_sent(model: Model, event: e.Hinted) -> bool:
    """Return whether a piece has called a hint delivered without sending it."""
    if not model.config.own_code or model.lost:
        return False
    since_ms = event.at_ms - model.config.timeout_ms
    if len(model.sent) == model.sent.maxlen and model.sent[0].at_ms > since_ms:  # it may be forgotten
        return False
    return not any(
        (one.kind, one.node, one.to) == ("HandBack", event.node, event.owner) for one in model.sent
    )


def _hinted(model: Model, event: e.Hinted) -> str:
    keeper, owner, cart = event.node, event.owner, thing(event.key)
    match event.what:
        case "delivered" if _never_sent(model, event):
            return f"{keeper} deletes its hint, but it hasn't sent {cart} to {owner}."
        case "delivered":
            return (
                f"{keeper} has delivered its hint: {owner} got {cart} without a read, and {keeper} "
                "deletes the hint."
            )
        case "released":
            return f"{keeper} deleted its hint for {owner}, because enough replicas have {cart}."
        case "expired":
            return f"{keeper} deleted its hint for {owner}: it was too old."
        case "refused":
            return f"{keeper} has no room for more hints, so it refused {cart} for {owner}."
        case "moved":
            return f"{owner} no longer stores {cart}, so the hint on {keeper} is now for another server."
    return f"{keeper} stands in for {owner}, and keeps {cart} for it as a hint."


def _payload(flight: Flight) -> str:
    if flight.values:
        return contents(flight.values)
    return counted(flight.keys, "key") if flight.keys else "data"


def _carried(film: Film, flight: Flight) -> str:
    sender, to = flight.sender, flight.to
    what = _payload(flight)
    match flight.kind:
        case "HandBack":
            return f"{sender} can reach {to}, and brings it {what} from its hints."
        case "Swap" | "Swapped":
            start = f"No client asked, but the trees of {to} and {sender} differed."
            if flight.kind == "Swap" and flight.keys > 1:  # it also lists the keys that its sender lacks
                return f"{start} So {sender} sends {to} what it has of {what}."
            return f"{start} So {to} gets {what} from {sender}."
        case "Take":
            return f"The ring changes, so {sender} hands {what} over to {to}."
    apart = [group for group in film.model.groups if to not in group]
    beyond = (
        f" The cut keeps it from {names(name for group in apart for name in group)}."
        if apart and film.stage.mirrored
        else ""
    )
    return f"{to} was behind, so {sender} passes {what} on to it, without a client asking.{beyond}"
