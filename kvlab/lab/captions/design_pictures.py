"""Say what the picture of a design shows: its ring, quorums, siblings, beliefs or repair."""

from __future__ import annotations

from kvlab.facts.design import quorums, sentences
from kvlab.facts.design.beliefs import beliefs_of
from kvlab.facts.design.placement import placement_of
from kvlab.facts.design.repair import repair_of
from kvlab.facts.design.versions import saved_versions
from kvlab.facts.gossip import in_question
from kvlab.facts.stale_replicas import copies_of, replicas_of
from kvlab.lab.captions.words import client, contents, fitted, safe
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.in_flight_message import Flight
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation


def news(film: Film, what: object) -> str:
    """Describe what the probes have reported, or a picture that has just opened. Otherwise, return ""."""
    model, subject = film.model, film.model.shown.what
    match what:
        case e.Shown() | e.Placed():
            return _both(*_picture(film, subject))
        case e.Updated() | Flight() if subject == "trees":
            return _both(*_picture(film, subject))
        case e.Believed() if subject == "gossip":
            return _both(*_picture(film, subject))
        case e.Updated(node=node, key=key, values=()):
            deleted = film.deleted if key == film.key else ()
            return safe(sentences.of_removal(node, deleted, copies_of(model, key)))
        case e.Believed(peer=peer) if peer in (beliefs := beliefs_of(model)).nodes:
            return sentences.of_beliefs(beliefs, peer)
    return ""


def after_request(model: Model, op: TracedOperation) -> str:
    """Describe a request that has got an ok, if the picture shows more than its result. Otherwise, ""."""
    result = f"{client(op)} gets {contents(op.values)}." if op.kind == "get" else f"{client(op)} hears ok."
    if model.shown.what == "quorum":
        overlap = quorums.overlap_of(model, op.key)
        is_last_read = overlap.read is not None and overlap.read.op.op == op.op
        said = sentences.of_overlap(overlap) if is_last_read else ""
        return _both(result, said or sentences.of_answers(quorums.group_of(op)))
    if model.shown.what == "clocks":
        return _both(result, sentences.of_versions(op.key, saved_versions(model, copies_of(model, op.key))))
    return ""


def _picture(film: Film, subject: e.Subject) -> tuple[str, str]:
    """Return the most important sentence about a picture, and one that may follow."""
    model, key = film.model, film.key
    match subject:
        case "ring":
            named = replicas_of(model, key)
            if (placement := placement_of(model, film.op.via if film.op else None)) is None:
                return sentences.of_replicas(key, named) or "No server has named any replicas yet.", ""
            replicas = "" if placement.disagreeing else sentences.of_replicas(key, named)
            return replicas, sentences.of_placement(placement, [*beliefs_of(model).nodes])
        case "quorum":
            overlap = quorums.overlap_of(model, key)
            if (group := overlap.read or overlap.write) is None:
                return "Write and read a key. This picture shows which answers each request waits for.", ""
            return sentences.of_overlap(overlap) or sentences.of_answers(group), ""
        case "clocks" | "servers":
            return sentences.of_versions(key, saved_versions(model, copies_of(model, key))), ""
        case "gossip" if (about := in_question(model)) in (beliefs := beliefs_of(model)).nodes and about:
            return sentences.of_beliefs(beliefs, about), ""
        case "trees":
            found = repair_of(model, key)
            return sentences.of_repair(found), sentences.of_differences(found)
    return "", ""


def _both(first: str, second: str) -> str:
    return fitted(safe(f"{first} {second}".strip()), safe(first or second))
