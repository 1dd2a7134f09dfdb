"""Name the rule that a failure breaks.

A check can fail in ways that its own rule doesn't speak of. One about speed also compares what it reads.
"""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.course.engine.harness import CheckFailed
from kvlab.course.engine.suite import CheckSuite
from kvlab.explain import violation as v
from kvlab.explain.counterexample import Counterexample
from kvlab.promises import GUARANTEES


def with_broken_rule(
    found: Counterexample, suite: CheckSuite, check_rule: str, failure: CheckFailed
) -> Counterexample:
    """Return a copy of `found` with two sentences: what the check tests (`.check`), what broke (`.rule`).

    They can differ: a check of speed may find a wrong value. If `.rule` is unknown, it's "", and the headline
    may say more. `.check` is `check_rule`, unless `failure` comes from an earlier chapter's check.
    """
    violation = found.violation  # a replay may have made it more exact than the failure's
    source, check = failure.earlier_check or ("", check_rule)
    is_its_own = isinstance(violation, (*failure.rule_forbids, *suite.always_forbidden))
    rule = check if is_its_own else _general_rule(suite, violation)
    if not rule and isinstance(violation, v.NoAnswer) and violation.request != "get":
        # The check's sentence may speak only of reads.
        found = replace(found, headline=f"{found.headline} This check needs an ok.")
    origin = f" (In a check of {source}.)" if source else ""
    return replace(
        found, rule=rule and rule + origin, check=check + origin, earlier_check=failure.earlier_check
    )


def _general_rule(suite: CheckSuite, violation: v.Violation) -> str:
    """Return a sentence that states the violated guarantee or exercise-wide rule, or "" if it's unknown."""
    if isinstance(violation, v.BrokenPromise) and (meaning := GUARANTEES.get(violation.promise)):
        return f"{meaning[0].upper()}{meaning[1:]}."
    return suite.general_rule(violation)
