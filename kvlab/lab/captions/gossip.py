"""Say what the picture of gossip shows. Its numbers change all the time, so the sentence below has none."""

from __future__ import annotations

from kvlab.config import ClusterConfig
from kvlab.facts.gossip import Rumor, in_question, rumor_of
from kvlab.facts.server_phrases import names, them, they
from kvlab.lab.picture.gossip_episode import concerns
from kvlab.lab.picture.shapes import duration
from kvlab.messages import NodeId
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.heartbeat_tables import Told

STOPPED = {"down": "dead", "paused": "paused"}


def of_gossip(model: Model, news: object) -> str:
    """Describe the picture of gossip. "": it isn't shown, or the news is about something else."""
    about = in_question(model)
    if about is None or not (concerns(news, about) or (isinstance(news, e.Believed) and news.peer == about)):
        return ""
    rumor = rumor_of(model, about)
    if rumor.state == "left":
        return f"{about} is not a member of the ring."
    if rumor.believing("failed"):
        return _given_up(rumor, model.config)
    if suspecting := rumor.believing("suspect"):
        return (
            f"{they(suspecting, 'suspects', 'suspect')} {about}: no new number came"
            f"{_for(model.config, model.config.suspect_ms)}. Gossip also spreads the accusers' names."
        )
    return _trusted(rumor, model.config)


def _for(config: ClusterConfig, ms: float) -> str:
    return " for too long" if config.detector == "phi" else f" for {duration(ms)}"


def _given_up(rumor: Rumor, config: ClusterConfig) -> str:
    about, failed = rumor.about, rumor.believing("failed")
    marked = f"{they(failed, 'has', 'have')} marked {about} as failed"
    if rumor.state == "up":
        return f"{about} is running, but {marked}. Only a new number of {about} can change that."
    accusers = f"all servers that seemed alive to {them(failed)}"  # beyond a cut, more are running
    why = f"no new number came{_for(config, config.fail_ms)}, and {accusers} accused {about}"
    agreed = all(opinion.row and not opinion.missing for opinion in rumor.running if opinion.name in failed)
    return f"{marked}: {why}." if agreed else f"{marked}."


def _trusted(rumor: Rumor, config: ClusterConfig) -> str:
    about = rumor.about
    if rumor.state in STOPPED:
        return f"{about} is {STOPPED[rumor.state]}. It can't tell the others: its number just stops."
    if rumor.state == "starting":
        return f"{about} is starting again."
    if unreached := rumor.out_of_reach():
        return f"No new number of {about} can reach {names(unreached)}, not even through other servers."
    if cut_off := rumor.cut_off():
        return (
            f"{names(cut_off)} can't hear {about}, but other servers can pass its numbers on. So no server "
            f"suspects {about}."
        )
    if rumor.sent is not None and rumor.sent.generation:
        return (
            f"{about} has restarted, and counts from 0 again. A number of its new life ends all accusations."
        )
    return (
        f"Every {duration(config.gossip_ms)}, {about} raises a number: its heartbeat. Gossip spreads it, and "
        f"each new number resets the age. A server that suspects {about} accuses it."
    )


def passed_on(told: Told, to: NodeId) -> str:
    """Describe what a message says about the server in question."""
    row = told.row
    if told.sender == row.node:
        return f"{row.node} sends its heartbeat {row.heartbeat} to {to}."
    accused = f", accused by {names(row.accusers)}" if row.accusers else ""
    return f"{told.sender} passes heartbeat {row.heartbeat} of {row.node} on to {to}{accused}."
