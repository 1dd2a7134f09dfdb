"""Failure: the run of a failed check, as a film on the board of its case.

The run happens twice. The first time finds the key and the answers that contradict each other. The second
time takes a picture whenever something happens to that key. Neither changes a line or its timing.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import closing
from typing import NamedTuple

from kvlab.check.history import Operation
from kvlab.copies import Key
from kvlab.course.verdict import Check, Failure
from kvlab.errors import UserError
from kvlab.facts.message_words import shown
from kvlab.game.view import Offer, Picture, View
from kvlab.game.yours.camera import Camera
from kvlab.game.yours.film import RESUME, Ending, Film
from kvlab.game.yours.narrating import Customers
from kvlab.game.yours.repair import Repair
from kvlab.game.yours.run_board import RunBoard
from kvlab.script.commands import Check as CheckLine
from kvlab.script.commands import Expect, StartCluster, WaitUntil
from kvlab.script.guarantees import copies
from kvlab.script.parse import Scenario, parse
from kvlab.script.run import Report, run_scenario
from kvlab.why.contradiction import Contradiction, contradiction_in, node_of
from kvlab.why.focus import NO_FOCUS
from kvlab.why.people import People
from kvlab.why.record import Record
from kvlab.why.replaying import Replay
from kvlab.world.sim import SimWorld

ANOTHER_WAY = Ending(
    "This time, the run went another way.",
    "Have you changed your file since the check? Or does your code loop over a set? Check it again.",
    has_failed=False,
)


def can_be_played(check: Check | None) -> bool:
    """Return whether this check has a run to watch. An error or an endless loop only has a line to fix."""
    return check is not None and check.has_a_run


def film_of_failure(check: Check, repair: Repair) -> Film:
    """Run the check's scenario on this file, whichever one it names. Raises KvlabError."""
    failure = check.failure
    if failure is None or not can_be_played(check):
        raise UserError("This check has no run to watch")
    level, scenario = repair.level(), parse(failure.scenario, "the check")
    cluster = StartCluster(str(repair.file), scenario.cluster.given)
    run = _first_run(cluster, scenario, failure)
    replay = Replay(scenario, cluster.config(), run.report, "", Record(str(repair.file), 0, NO_FOCUS))
    customers = Customers(
        [one for one in run.report.history if one.key == run.about.key], People(replay, run.about.ops)
    )
    with closing(RunBoard(level, cluster, run.about.key)) as board:
        camera = Camera(board, customers, run.about)
        camera.film(scenario)
        ending = ANOTHER_WAY
        if run.report.failure is not None or not _ends_with_a_test(scenario):
            camera.mark(_contradiction_in_words(failure))
            text = f"The check expected {failure.expected}. {_origin(run.about.wrong, camera.pictures)}"
            ending = Ending("Your code fails this check.", text.strip(), has_failed=True)
    frame = View(
        title=level.title,
        goal=check.rule,
        rule=f"This is the run of the check {check.name}, as far as it concerns {shown(run.about.key)}.",
        phase="replay",
        picture=camera.pictures[0],
        moves=0,
        par=0,
        code=repair.code(),
        whose=f"your {level.piece}",
        banner="The check that fails",
        offers=(Offer(RESUME, "Go to the game"),),
    )
    return Film(frame, camera.pictures, ending)


def _origin(wrong: Operation | None, pictures: Sequence[Picture]) -> str:
    """Say since which step the server has had its wrong answer. "": its card doesn't show that."""
    if wrong is None or wrong.kind != "get" or not wrong.found:
        return ""
    node, value, since = node_of(wrong), shown(wrong.found[0]), len(pictures)
    for picture in reversed(pictures):
        card = next(card for card in picture.servers if card.name == node)
        if value not in card.values and (card.decides is None or card.decides.words != value):
            break
        since -= 1
    return f"{node} has had {value} since step {since}." if since < len(pictures) else ""


def _ends_with_a_test(scenario: Scenario) -> bool:
    """Without one, no line fails. The check has measured something, such as how long a customer waits."""
    return isinstance(scenario.commands[-1], Expect | WaitUntil | CheckLine)


def _contradiction_in_words(failure: Failure) -> str:
    got = failure.got.partition("\n")[0].rstrip(".")
    if failure.explanation is None or not _ends_with_a_test(parse(failure.scenario)):
        return f"{got}."
    return failure.explanation.headline


class _Run(NamedTuple):
    report: Report
    about: Contradiction


def _first_run(cluster: StartCluster, scenario: Scenario, failure: Failure) -> _Run:
    world = SimWorld(cluster.config())

    async def run() -> tuple[Report, list[Key]]:
        async with world:
            report = await run_scenario(scenario, world)
            every = await copies(world)
        running = {key: {tuple(one) for one in at.values() if one is not None} for key, at in every.items()}
        return report, [key for key, values in running.items() if len(values) > 1]

    report, disputed = world.run(run())
    used = [one.key for one in reversed(report.history)]
    named = set(re.findall(r"[\w:-]*\w", failure.got))
    # A failing line or a wrong answer usually has a key. If not, the reader looks for the one in the text.
    keys = [*(key for key in used if shown(key) in named), *disputed, *used, b"cart:42"]
    about = contradiction_in(scenario, report, keys[0])
    if (
        report.failure is None and failure.explanation is None
    ):  # the check has measured the servers, and no answer
        about = Contradiction(keys[0])
    return _Run(report, about)
