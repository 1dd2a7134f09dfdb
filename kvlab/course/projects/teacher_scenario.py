"""A teacher's scenario: the lines after `cluster`. They must make sense for every design."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from kvlab.course.projects.scenario_variants import obstacle
from kvlab.errors import UserError
from kvlab.promises import SIBLINGS
from kvlab.script import commands as c
from kvlab.script.noderef import NodeName
from kvlab.script.parse import Line, Problem, Scenario, ScriptError, parse
from kvlab.script.run import run_scenario
from kvlab.script.validate import Validator, nodes_of
from kvlab.stage import Stage
from kvlab.world.sim import SimWorld

_BY_HAND = c.Inbox | c.Deliver | c.LoseOne | c.Repeat | c.DecideMessage
_NOT_FOR_ALL = _BY_HAND | c.WaitFor | c.LoseMessage | c.Rot
_IN_ORDER = c.Kill | c.Blackout | c.Restart | c.Pause | c.Resume | c.Backup | c.Hold | c.Release | c.Wait


def parsed(text: str, nodes: int) -> Scenario:
    """Return the lines, from number 2 on, after a `cluster` that stands in for the student's."""
    return parse(f"cluster stage=4 nodes={nodes} durable=on\n{text}")


def problem_in(
    text: str, nodes: int, features: Sequence[str] = (), *, varies: bool = False
) -> tuple[int, str] | None:
    """Return the number of the first wrong line, or 0 for the whole text, and what is wrong."""
    if problem := wrong_line(text, nodes, features):
        return problem
    scenario = parsed(text, nodes)
    if not any(isinstance(command, c.Expect | c.WaitUntil | c.Check) for command in scenario.commands):
        return 0, "every design would pass. Add a line that begins with `expect`, `wait until` or `check`"
    if varies and (found := obstacle(scenario)):
        why = f"{found[1]}, so this can't run with other keys and values"
        return found[0] - 1, f"{why}. Change the line, or add `vary = false` to this check"
    return None


def wrong_line(
    text: str, nodes: int, features: Sequence[str], *, in_a_cast: bool = False
) -> tuple[int, str] | None:
    """Return the number of the first line that can't run on every design, and why."""
    features = ("replicated", "fixed_members", "deletes", *features)
    design = Stage(name="Shop", path="Shop", file="shop.py", features=features, settings={"durable": True})
    validator = Validator.of(c.StartCluster(design, {"nodes": nodes}))
    try:
        scenario = parsed(text, nodes)
        faults = tuple(_validated(line, validator, in_a_cast) for line in scenario.lines[1:])
        world = SimWorld(scenario.cluster.config())  # it notices the restart of a server that is running
        world.run(world.start())
        try:
            world.run(run_scenario(replace(scenario, lines=faults), world))
        finally:
            world.run(world.close())
    except ScriptError as error:
        first = error.problems[0]
        ours = "leave out `cluster`. The project's servers run the student's design, and no other code"
        return first.number - 1, ours if first.line.split()[0] == c.StartCluster.called else first.message
    return None


def _validated(line: Line, validator: Validator, in_a_cast: bool) -> Line:
    """Return the line if it's a fault, or else one that does nothing in its place. Raises ScriptError."""
    command = line.command.command if isinstance(line.command, c.At | c.Then) else line.command
    try:
        if isinstance(command, _NOT_FOR_ALL) or (isinstance(command, c.Hold) and command.message != "all"):
            raise UserError("not every design has that method, message or copy. You can use `hold all`")
        if in_a_cast and isinstance(line.command, c.At | c.Then | c.Load):
            raise UserError(
                "a cast has no `at`, `then` or `load`. Let requests overlap with `begin` and `wait`"
            )
        if isinstance(command, c.Begin) and not in_a_cast:
            raise UserError("a project's scenario has no `begin`. Write `at 0ms` in its place")
        if not all(isinstance(node, NodeName) for node in nodes_of(command)):
            raise UserError("each design has its own leader and replicas. Name a server, such as n1")
        needs_siblings = command == c.Check(SIBLINGS) or getattr(command, "blind", False)
        if needs_siblings and not validator.stage.contexts:
            raise UserError(f"this needs {SIBLINGS} among the project's promises")
        validator.consider(command)
    except UserError as error:
        raise ScriptError("", [Problem(line.number, line.text, 0, 0, str(error))]) from None
    kept = command if isinstance(command, _IN_ORDER) else c.Say("")
    return replace(line, command=kept if command is line.command else replace(line.command, command=kept))
