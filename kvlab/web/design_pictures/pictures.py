"""Arrange the facts about a design as sentences, tables and a ring. What isn't known is left out."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import groupby

from kvlab import stages
from kvlab.copies import Key
from kvlab.course.mydb.registry import step_of_file
from kvlab.facts.design import sentences
from kvlab.facts.design.beliefs import Beliefs, beliefs_of
from kvlab.facts.design.placement import Placement, Sample, extra_copies, place_of, placement_of
from kvlab.facts.design.quorums import overlap_of
from kvlab.facts.design.repair import Cost, Difference, repair_of
from kvlab.facts.design.sentences import seconds
from kvlab.facts.design.versions import saved_versions
from kvlab.facts.quorum_overlap import Group
from kvlab.facts.server_phrases import names
from kvlab.facts.stale_replicas import KeyCopies, copies_of
from kvlab.messages import NodeId
from kvlab.text.cells import without_controls
from kvlab.trace.cluster_state import Model, TracedNode
from kvlab.trace.design_state import Repair
from kvlab.web.design_pictures.schema import Answers, Cell, Picture, Pictures, Ring, Table

DIFFERENCES_MAX = 6
DOUBTS_MAX = 2
"""Servers that get a sentence. The table has all."""
BELIEFS = {"alive": "alive", "failed": "dead"}


def pictures_of(model: Model, key: Key) -> Pictures:
    """Return the pictures of the cluster as it is now, in the order of the chapters."""
    stage, copies = stages.find(model.config.stage), copies_of(model, key)
    has_peers = len(model.nodes) > 1
    found = (
        _copies(model, copies),
        _ring(model, copies) if stage.places else None,
        _quorum(model, key) if has_peers else None,
        _versions(model, copies),
        _beliefs(beliefs_of(model)) if stage.watches else None,
        _repair(model, key) if has_peers else None,
    )
    file = step_of_file(stage.file)
    return Pictures([one for one in found if one is not None], file.picture if file else None)


# -- where a key is --------------------------------------------------------------------------------


def _copies(model: Model, copies: KeyCopies) -> Picture:
    extra = extra_copies(copies, watches=stages.find(model.config.stage).watches)
    rows = []
    for one in copies.stored:
        role = Cell(f"replica {one.place}" if one.place else "")
        if one.node in extra.nodes:
            role = Cell("stand-in" if extra.stand_in else "no replica", "marked")
        rows.append([_server(model, one.node), _values(one.values if one.known else None), role])
    said = _said(_of_replicas(model, copies), sentences.of_extra_copies(extra))
    return Picture("servers", "Copies", said, [Table(f"{_text(copies.key)} in each store", [], rows)])


def _ring(model: Model, copies: KeyCopies) -> Picture | None:
    if (placement := _placement(model)) is None:
        return None
    sample, members = placement.sample, [*beliefs_of(model).nodes]
    rows = []
    for node in members:
        share = sample.copies[node] / len(sample.keys)
        role = f"replica {copies.replicas.index(node) + 1}" if node in copies.replicas else ""
        rows.append([_server(model, node), Cell(bar=share, node=node), Cell(f"{share:.0%}"), Cell(role)])
    said = _said(_of_replicas(model, copies), sentences.of_placement(placement, members))
    tables = [Table(f"Its share of {sentences.SAMPLE}", [], rows)]
    if not sample.is_ring:
        return Picture("ring", "Shares", said, tables)
    return Picture("ring", "Ring", said, tables, _circle(sample, copies))


def _placement(model: Model) -> Placement | None:
    last = next(reversed(model.operations.values()), None)
    return placement_of(model, last.via if last else None)


def _of_replicas(model: Model, copies: KeyCopies) -> str:
    """If the servers disagree, the design doesn't put the key in any one place."""
    if (placement := _placement(model)) is not None and placement.disagreeing:
        return ""
    return sentences.of_replicas(copies.key, copies.replicas)


def _circle(sample: Sample, copies: KeyCopies) -> Ring:
    arcs = [([*keys][-1].place, str(owner)) for owner, keys in groupby(sample.keys, lambda key: key.owner)]
    place = place_of(copies.key)
    stops = [(stop.place, str(stop.owner)) for stop in sample.way(place, copies.replicas)]
    return Ring(arcs, _text(copies.key), place, stops)


# -- quorums ---------------------------------------------------------------------------------------


def _quorum(model: Model, key: Key) -> Picture:
    overlap = overlap_of(model, key)
    groups = {name: group for name, group in (("Write", overlap.write), ("Read", overlap.read)) if group}
    if not groups:
        return Picture("quorum", "Quorum", ["When a request waits for answers, you see them here."], [])
    rows = [
        [Cell(name), _answers(group), *(_answer(group, node) for node in overlap.replicas)]
        for name, group in groups.items()
    ]
    if both := overlap.both:
        marks = (Cell("in both", "marked") if node in both else Cell() for node in overlap.replicas)
        rows.append([Cell(), Cell(), *marks])
    head = [Cell(), Cell(), *(_server(model, node) for node in overlap.replicas)]
    counts = (f"{name}: {sentences.of_answers(group)}" for name, group in groups.items())
    table = Table(f"The last write of {_text(key)}, and the last read after it", head, rows)
    return Picture("quorum", "Quorum", _said(*counts, sentences.of_overlap(overlap)), [table])


def _answers(group: Group) -> Cell:
    if not (asked := len(group.asked)):
        return Cell()
    return Cell(answers=Answers(asked, group.needs or asked, group.counted, group.op.outcome == "ok"))


def _answer(group: Group, node: NodeId) -> Cell:
    if node in group.counted:
        return Cell("✓ answered", "good")
    if node in group.took_part:
        return Cell("✓ stored it", "good")
    if node in group.raised:
        return Cell("raised an error", "bad")
    if node in group.late:
        return Cell("answered late", "faint")
    return Cell("no answer", "bad") if node in group.asked else Cell()


# -- siblings --------------------------------------------------------------------------------------


def _versions(model: Model, copies: KeyCopies) -> Picture:
    versions = saved_versions(model, copies)
    rows = []
    for copy in versions.copies:
        servers = ", ".join(_server(model, node).text for node in copy.nodes)
        rows.append(
            [Cell(servers + (" (no replica)" if copy.role == "no replica" else "")), _values(copy.values)]
        )
        rows += [[Cell(), Cell(without_controls(f"{name} = {value}"), "code")] for name, value in copy.rows]
    tables = [Table(f"What each server has saved about {_text(copies.key)}", [], rows)]
    contexts = (("sent", versions.sent), ("got back", versions.returned))
    if passed := [
        [Cell(how), Cell(without_controls(one), "code")] for how, one in contexts if one is not None
    ]:
        tables.append(Table("The customer's context, in the last request", [], passed))
    title = "Siblings" if stages.find(model.config.stage).contexts else "Saved"
    return Picture("clocks", title, _said(sentences.of_versions(copies.key, versions)), tables)


# -- gossip ----------------------------------------------------------------------------------------


def _beliefs(beliefs: Beliefs) -> Picture:
    head = [Cell(), *(_named(name, node.state) for name, node in beliefs.nodes.items())]
    rows = [
        [Cell(f"{name} believes", node=name), *(_belief(beliefs, name, peer) for peer in beliefs.nodes)]
        for name, node in beliefs.nodes.items()
        if node.state == "up"
    ]
    doubted = sorted(beliefs.doubted(), key=lambda peer: -len(beliefs.believing(peer, "failed")))
    said = [sentences.of_beliefs(beliefs, peer) for peer in doubted[:DOUBTS_MAX]]
    is_wrong = any(cell.tone == "marked" for row in rows for cell in row)
    table = Table("A belief with a “!” is wrong." if is_wrong else "", head, rows)
    return Picture(
        "gossip", "Gossip", said or ["Right now, no server says that another one is dead."], [table]
    )


def _belief(beliefs: Beliefs, node: NodeId, peer: NodeId) -> Cell:
    if node == peer:
        return Cell()
    if (belief := beliefs.of(node, peer)) not in BELIEFS:
        return Cell("?", "faint")
    words = BELIEFS[belief]
    if beliefs.is_false(node, peer):
        return Cell(f"{words}!", "marked")
    if belief == "failed":
        return Cell(words, "bad", note=_noticed(beliefs.nodes[node], beliefs.nodes[peer]))
    return Cell(words, "faint")


def _noticed(node: TracedNode, dead: TracedNode) -> str:
    """Say how long the node took to notice a death. "": it had doubts before, or wasn't there to notice."""
    believed_ms = node.believed_ms[dead.node]
    if dead.gone_ms is None or not node.since_ms <= dead.gone_ms <= believed_ms:
        return ""
    return f"after {_time(believed_ms - dead.gone_ms)}"


# -- repair ----------------------------------------------------------------------------------------


def _repair(model: Model, key: Key) -> Picture:
    found = repair_of(model, key)
    tables = [
        *_differences(model, found.differences),
        *_updates(model, found.repair),
        *_cost(found.cost, found.repair),
    ]
    return Picture("trees", "Repair", _said(sentences.of_differences(found), _stored(found.repair)), tables)


def _stored(repair: Repair | None) -> str:
    """Count the copies. Their cost has a table."""
    if repair is None or not repair.stored:
        return ""
    copies = "1 copy" if repair.stored == 1 else f"{repair.stored:,} copies"
    return f"Your servers stored {copies} in the background, without a customer's request."


def _differences(model: Model, differences: tuple[Difference, ...]) -> Iterator[Table]:
    shown = differences[:DIFFERENCES_MAX]
    nodes = [node for node in model.nodes if any(node in one.values for one in shown)]
    rows = [
        [
            Cell(_text(one.key)),
            *(_values(one.values[node]) if node in one.values else Cell() for node in nodes),
        ]
        for one in shown
    ]
    if rows:
        caption = "What each replica stores"
        if shown != differences:
            caption += f", for the first {len(shown)} of these keys"
        yield Table(caption, [Cell(), *(_server(model, node) for node in nodes)], rows)


def _updates(model: Model, repair: Repair | None) -> Iterator[Table]:
    if repair is None:
        return
    rows = []
    for one in repair.last:
        did = f"{'stored' if one.values else 'deleted its copy of'} {_text(one.key)}"
        when = f"{_time(model.at_ms - one.at_ms)} ago"
        if one.sender:
            when += f", after {one.sender} {'answered' if one.result else 'called'} {one.method}()"
        role = "" if one.node in model.placed.get(one.key, [one.node]) else "not a replica"
        rows.append(
            [Cell(one.node, node=one.node, note=role), Cell(did, values=_texts(one.values), note=when)]
        )
    are_all = len(rows) == repair.stored + repair.removed
    yield Table(f"{'Changes' if are_all else 'The last changes'} in the background", [], rows)


def _cost(cost: Cost, repair: Repair | None) -> Iterator[Table]:
    if not cost.by_method:
        return
    pairs = repair.pairs if repair else frozenset()
    where = "between the servers that passed on copies" if pairs else "of all servers"
    if len(pairs) == 1:
        where = f"between {names(*pairs)}"
    largest = max(traffic.size for traffic in cost.by_method.values()) or 1
    rows = [
        [
            Cell(f"{method}()", "code"),
            Cell(f"{one.messages:,}"),
            Cell(f"{one.size:,}"),
            Cell(bar=one.size / largest),
        ]
        for method, one in cost.by_method.items()
    ]
    head = [Cell("your method"), Cell("messages"), Cell("bytes"), Cell()]
    yield Table(f"Background messages {where}, during {_time(cost.until_ms - cost.since_ms)}", head, rows)


# -- cells -----------------------------------------------------------------------------------------


def _server(model: Model, node: NodeId) -> Cell:
    return _named(node, model.nodes[node].state)


def _named(node: NodeId, state: str) -> Cell:
    return Cell(f"{node} (dead)", "bad", node=node) if state == "down" else Cell(node, node=node)


def _values(values: tuple[bytes, ...] | None) -> Cell:
    if values is None:
        return Cell("?", "faint")
    return Cell(values=_texts(values)) if values else Cell("nothing", "faint")


def _texts(values: Iterable[bytes]) -> tuple[str, ...]:
    return tuple(_text(value) or '""' for value in values)


def _text(data: bytes) -> str:
    return without_controls(data.decode(errors="replace"))


def _time(ms: float) -> str:
    return seconds(ms).replace(" ", "\N{NO-BREAK SPACE}")


def _said(*said: str) -> list[str]:
    return [without_controls(one) for one in said if one]
