"""Run a suite's checks on a design. This needs no process, thread or signal, so it also runs in a browser.

Invariant: an outcome depends only on the suite, the file and the seed. If the design loops over a set of
    texts, it also depends on PYTHONHASHSEED, so a grader sets that.
"""

from __future__ import annotations

import gc
import io
import sys
import time
from collections.abc import Collection, Iterator
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.course.digests import digest
from kvlab.course.engine.check_parts import Part, result_of_check
from kvlab.course.engine.failure_report import cluster_line, merge_waits, refresh_line_numbers, report_failure
from kvlab.course.engine.harness import CheckFailed, CheckRun, is_out_of_memory
from kvlab.course.engine.loop_muter import LoopMuter
from kvlab.course.engine.requirements import CheckSpec
from kvlab.course.engine.step_budget import METER, RanAway, run_counted
from kvlab.course.engine.suite import CheckSuite
from kvlab.course.verdict import Check, CheckOutcome
from kvlab.design.disk.serialize import MODULE
from kvlab.design.loader import of_node
from kvlab.errors import UserError
from kvlab.explain import violation as v
from kvlab.explain.analysis.classify import crash_of
from kvlab.explain.analysis.line_ranking import Earlier
from kvlab.script.commands import StartCluster
from kvlab.text.textfile import read_text
from kvlab.usercode.load_file import PieceError, described
from kvlab.world.print_capture import without_await_warnings

FIXED_SEED = 1
"""The seed of the network and the fuzzer in a suite that `has_fixed_seed`."""


def run_checks(
    suite: CheckSuite,
    piece: Path,
    seed: int = 1,
    *,
    only: Collection[str] | None = None,
    shrinks: bool = True,
    previous_text: str = "",
    mutes_loops: bool = True,
) -> Iterator[Check]:
    """Load the design in the file `piece`, and return an iterator that runs each check and yields its result.

    `only` names the checks to run (None: all). With `shrinks`, a failure is minimized and traced to lines.
    `previous_text` is the file at the start of the exercise. Reports suspect changed lines first.
    With `mutes_loops`, a part that prints a lot may run twice, so a debugger turns it off.
    Raises PieceError at once if the file has no valid node, and UserError for an unknown file or check.
    """
    names = [spec.name for spec in suite.checks]
    for name in only or ():
        if name not in names:
            raise UserError(f"there is no check {name}. The checks are {', '.join(names)}")
    runner = PartRunner(suite, piece, seed, previous_text)
    runner.mutes_loops = mutes_loops
    specs = [spec for spec in suite.checks if only is None or spec.name in only]
    return (runner.run_check(spec, shrinks=shrinks) for spec in specs)


class _FailedPart(NamedTuple):
    result: Check
    check_run: CheckRun
    failure: CheckFailed


class PartRunner:
    """Runs parts on one file. Each result has the name of its check, and its own rule."""

    mutes_loops = True

    def __init__(
        self, suite: CheckSuite, piece: Path, seed: int, previous_text: str = "", passing_text: str = ""
    ) -> None:
        """Load the design in the file `piece`. Raises UserError if it's missing, and PieceError if invalid.

        The two texts only affect reports, which suspect changed lines first. `previous_text` is the file at
        the start of the exercise. `passing_text` is the file when it last passed a new milestone.
        """
        self._suite, self._piece, self._seed = suite, piece, seed
        self._config = cluster_of(suite, piece, seed)
        buggy = suite.text_to_repair
        self._earlier = Earlier(buggy or previous_text, bool(buggy), passing=passing_text)
        self.digest = digest(read_text(piece))
        self._failed: dict[Part, _FailedPart] = {}
        self._check_run = self._new_check_run()

    @property
    def random_runs(self) -> int:
        """Return how many runs of the fuzzer the running part has finished."""
        return self._check_run.random_runs

    def run_check(self, spec: CheckSpec, *, shrinks: bool) -> Check:
        """Run the parts of one check, up to the first that fails, and return their combined result.

        With `shrinks`, a failure is minimized and traced to the reader's lines.
        """
        results: list[Check] = []
        for part in self._suite.check_parts([spec.name]):
            if all(result.passed for result in results):
                results.append(self.explained(part) if shrinks else self.run(part))
        return result_of_check(spec, results)

    @without_await_warnings()
    def run(self, part: Part) -> Check:
        """Run one part of a check, and return its result. `explained` can then shrink and trace a failure."""
        began = time.perf_counter()
        check_run, failure = self._attempt(part, LoopMuter(is_enabled=self.mutes_loops))
        if METER.muter.was_wrong(was_endless=METER.error is not None):
            check_run, failure = self._attempt(part, LoopMuter(is_enabled=False))
        result = Check(
            part.check,
            part.rule,
            CheckOutcome.PASSED,
            seconds=time.perf_counter() - began,
            measurement=check_run.measurement,
            digest=self.digest,
            milestone=part.milestone,
            hotspot=METER.hotspot(),
        )
        if failure is None:
            return replace(result, printed=check_run.printed, scenario=self._demo_scenario(check_run))
        report = report_failure(self._suite, check_run, part.rule, failure, self._piece, explains=False)
        result = replace(result, outcome=failure.outcome, failure=report)
        self._failed[part] = _FailedPart(result, check_run, failure)
        return result

    @without_await_warnings()
    def explained(self, part: Part) -> Check:
        """Return the result of a part of a check, with any failure shrunk and traced to the reader's lines.

        Run the part first, unless it has just failed in `run`.
        """
        if part not in self._failed and (result := self.run(part)).passed:
            return result
        result, check_run, failure = self._failed.pop(part)
        if failure.shrink is not None:
            failure = failure.shrink()
        report = report_failure(self._suite, check_run, part.rule, failure, self._piece, explains=True)
        return replace(result, failure=report)

    def with_current_lines(self, result: Check) -> Check:
        """Replay a cached failure after a change of the file's layout. Return it with new line numbers."""
        assert result.failure is not None
        failure = refresh_line_numbers(self._new_check_run(), result.failure, self._piece)
        return replace(result, failure=failure)

    def _new_check_run(self) -> CheckRun:
        """Return fresh state for running one part of a check on this file."""
        return CheckRun(self._suite, self._config, self._seed, self._earlier)

    def _attempt(self, part: Part, muter: LoopMuter) -> tuple[CheckRun, CheckFailed | None]:
        """Run a part with a new step budget. Return its state, and its failure or None."""
        check_run = self._check_run = self._new_check_run()
        if METER.growth.work_bytes:
            _free_the_last_cluster()
        METER.begin(str(self._piece.absolute()), self._suite.steps)
        METER.reset_profile()
        METER.muter = muter
        return check_run, self._catch_failure(part, check_run)

    def _catch_failure(self, part: Part, check_run: CheckRun) -> CheckFailed | None:
        """Run a part of a check, and return its failure, or None if it passes.

        An unexpected exception becomes a failure that blames kvlab, and not the reader.
        """
        failure = None
        try:
            self._suite.run_part(part, check_run)
        except CheckFailed as failed:
            failure = failed
            if failure.outcome in (CheckOutcome.FAILED, CheckOutcome.RAISED):
                METER.blame_a_runaway(is_memory_full=is_out_of_memory(failure.violation))
        except MemoryError:
            METER.blame_a_runaway(is_memory_full=True)
            if METER.error is None:
                raise
        except Exception as error:
            story = f"the check {part.check or part.milestone} has a bug"
            failure = CheckFailed(v.Unchecked(reason=described(error)), story)
            failure.outcome = CheckOutcome.OURS
        if isinstance(METER.error, RanAway):
            return _ran_away(METER.error, failure)
        return failure if METER.error is None else _out_of_steps(METER.error, failure)

    def _demo_scenario(self, check_run: CheckRun) -> str:
        """Return a scenario in which the reader can watch a check pass, or "" if the check recorded none."""
        if check_run.demo is None:
            return ""
        lines = cluster_line(check_run.config, self._piece), *merge_waits(check_run.demo)
        return "".join(f"{line}\n" for line in lines)


def cluster_of(suite: CheckSuite, piece: Path, seed: int) -> ClusterConfig:
    """Load the design in `piece`, and return the config of its test clusters. This resets the step budget.

    Raises UserError if the file is missing, and PieceError if the suite can't check it.
    """
    path = piece.absolute()
    if not path.is_file():
        raise UserError(f"there is no file {piece}")
    METER.begin(str(path), suite.steps)
    # Each node prints it again when it starts, and a failed check shows the warnings.
    with redirect_stdout(io.StringIO()), redirect_stderr(io.StringIO()):
        declared = of_node(path, run_counted(path))
    stage = replace(suite.stage_to_check(declared, path), host="project")
    start = StartCluster(stage, suite.cluster_settings)
    return checked(start.config(FIXED_SEED if suite.has_fixed_seed else seed))


def _free_the_last_cluster() -> None:
    """Free its data now. Python would do that late, and two clusters that ran away can fill the memory."""
    sys.modules.pop(MODULE, None)  # this is the file of one of its nodes
    gc.collect()


def _ran_away(error: RanAway, before: CheckFailed | None) -> CheckFailed:
    """Return the failure of a check whose data kept growing. `before` is what the check itself then found.

    It has no scenario. Only a check measures values, so a replay would go on until the memory is full.
    """
    failure = CheckFailed(replace(crash_of(error, is_endless=True), is_growing=True))
    failure.outcome, failure.replays = CheckOutcome.ENDLESS, False
    if before is not None:
        failure.story, failure.printed = before.story, before.printed
        failure.earlier_check, failure.is_random = before.earlier_check, before.is_random
    return failure


def _out_of_steps(error: PieceError, before: CheckFailed | None) -> CheckFailed:
    """Return the failure, with outcome ENDLESS, of a check whose step budget ran out with this `error`.

    `before` is the failure that the check itself found. It's changed in place and returned.
    Pass None if the check passed anyway, as it can when the reader's code catches the error.
    """
    crash = crash_of(error, is_endless=True)
    failure = CheckFailed(crash) if before is None else before
    seen = failure.violation
    if isinstance(seen, v.Crash):
        crash = replace(crash, node=seen.node, at_ms=seen.at_ms, key=seen.key, peer=seen.peer)
    failure.violation, failure.outcome, failure.counterexample = crash, CheckOutcome.ENDLESS, None
    failure.key = None
    failure.replays = before is not None and isinstance(seen, v.Crash) and METER.left >= 0
    return failure
