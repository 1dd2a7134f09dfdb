"""Put an anomaly and a tally into words. The caller says how to show a client and a value."""

from __future__ import annotations

from collections.abc import Callable

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.monitor.contract import TEMPORARY
from kvlab.monitor.fault_log import DATA_LOSS
from kvlab.promises import OWN, Fault
from kvlab.trace.events import WRONG_VALUES, AnomalyFound
from kvlab.trace.tally import Tally

UNCHECKED = "not checked"
INCOMPLETE = f"some reads {UNCHECKED}"

AFTER: dict[str, str] = {
    Fault.DELAY: "with slow messages",
    Fault.LOSS: "with lost messages",
    Fault.DUPLICATION: "with repeated messages",
    Fault.PARTITION: "after a cut",
    Fault.PAUSE: "after a pause",
    Fault.DEATH: "with a dead server",
    Fault.RESTART: "after a restart",
    Fault.POWER: "after a power failure",
    Fault.AMNESIA: "after a server lost its data",
    Fault.BACKUP: "after a restored backup",
    Fault.SKEW: "with a wrong clock",
    Fault.CHANGE: "after a change of servers",
    DATA_LOSS: "after so much lost data",
}
DURING: dict[str, str] = AFTER | {
    Fault.PARTITION: "during a cut",
    Fault.PAUSE: "with a paused server",
    Fault.CHANGE: "while its servers change",
}


def mark_of(anomaly: AnomalyFound) -> str:
    """Return the words that stand in place of "read" on a customer's card."""
    if anomaly.kind in WRONG_VALUES:
        return "wrong value"
    if anomaly.kind != "missed":
        return anomaly.kind
    if anomaly.never_stored and not anomaly.excuse:
        return "not stored"
    return "lost write" if anomaly.is_lost else "old value"


def is_wrong(anomaly: AnomalyFound) -> bool:
    """Return whether the answer itself is wrong. After an allowed overwrite, it's what the store has."""
    return anomaly.kind != "overwritten" or not anomaly.excuse


def is_undecided(anomaly: AnomalyFound) -> bool:
    """Return whether the store still has time to recover, although no server has the write."""
    if anomaly.never_stored:
        return anomaly.excuse == "recovery"
    return anomaly.is_lost and anomaly.excuse in TEMPORARY


def sign_of(anomaly: AnomalyFound) -> str:
    return "✗" if is_wrong(anomaly) else "!"


def what_is_wrong(anomaly: AnomalyFound, name: Callable[[str], str], show: Callable[[bytes], str]) -> str:
    """Name the write that the answer disagrees with. This follows a sentence with the answer."""
    value = "delete" if anomaly.value is None else show(anomaly.value)
    write = f"{name(anomaly.writer)}'s {value}"
    if anomaly.kind == "never written":
        return f"No client has written {value} to this key."
    if anomaly.kind == "had failed":
        return f"But {write} had failed, so no read may find it."
    if anomaly.kind == "overwritten" and anomaly.revived is not None:
        return f"{write} got an ok, but lost to an earlier write."
    if anomaly.kind == "overwritten":
        verb = "deleted" if anomaly.by_delete else "overwrote"
        return f"{write} got an ok, but {name(anomaly.by)} {verb} it without seeing it."
    if anomaly.kind == "went back":
        return f"That goes back in time: another read had found {write}."
    if anomaly.revived is not None:
        return f"But {write} had replaced {show(anomaly.revived)}."
    if anomaly.is_lost:
        return f"{write} got an ok, but is lost: no server stores it."
    if anomaly.never_stored and not anomaly.excuse:
        return f"{write} got an ok, but no server has it in its store."
    return f"That misses {write}, which got an ok."


def verdict(anomaly: AnomalyFound, config: ClusterConfig) -> str:
    """Say whether the store had promised better."""
    stage, detail = stages.find(config.stage), anomaly.detail
    store = "Your file" if stage.file else f"Chapter {stage.number}"
    match anomaly.excuse:
        case "settings":
            return f"{detail} allows that."
        case "needs":
            return f"A promise would need {detail}."
        case "fault":
            return f"{store} makes no promise {AFTER.get(detail, 'here')}."
        case "recovery" if anomaly.never_stored:
            return "No server has it in its store so far."
        case _ if is_undecided(anomaly):
            return "It's too early to say if that breaks a promise."
        case "ongoing":
            return f"{store} may do that {DURING.get(detail, 'during a fault')}."
        case "recovery":
            return f"{store} may take time to catch up."
        case "no promise" if detail == OWN:
            return "Read-your-writes only covers reads via the same server."
        case "no promise" if anomaly.kind == "overwritten" and stage.contexts:
            return "Without a context, a delete may do that."
        case "no promise" if anomaly.kind == "overwritten":
            return "That breaks no promise: only one write can win."
        case "no promise":
            return f"{store} doesn't promise better."
    if anomaly.kind in WRONG_VALUES:
        return "No fault excuses that."
    if config.own_code is not None:
        return "Your code broke this chapter's promise."
    return f"{store} broke its promise{f' of {detail}' if detail else ''}."


def count_texts(tally: Tally) -> dict[str, str]:
    """Return the parts of the row that keeps count, by their words."""
    texts = {word: f"{count} {word}" for word, count in counts(tally).items()}
    if tally.overwritten:
        texts["lost"] += (
            " (overwritten)" if tally.overwritten == tally.lost else f" ({tally.overwritten} overwritten)"
        )
    return texts


def counts(tally: Tally) -> dict[str, int]:
    """Return the numbers of the row that keeps count, by their words."""
    not_sure = {"not sure": tally.unknown} if tally.unknown else {}
    wrong = {"wrong": tally.wrong} if tally.wrong else {}
    return {
        "answered": tally.answered,
        "refused": tally.refused,
        **not_sure,
        "old": tally.old,
        "lost": tally.lost,
        **wrong,
    }
