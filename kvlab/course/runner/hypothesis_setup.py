"""Set up hypothesis, so the same seed gives everyone the same examples, and nothing is saved.

Two things here need private names of hypothesis. Students may have a later version that lacks them. Then the
checks still work: they only take longer, and their examples may depend on the constants in the piece.
"""

from __future__ import annotations

import contextlib
import importlib
import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

EXAMPLES = 40
"""Examples that hypothesis tries for each property."""

PROVIDERS = "hypothesis.internal.conjecture.providers"
SETTINGS = "_hypothesis_internal_use_settings"


def prepare(checks: Path) -> None:
    """Choose the settings of this file's properties. Most files have none, so they skip a slow import."""
    if b"hypothesis" not in checks.read_bytes():
        return
    from hypothesis import HealthCheck, Phase, Verbosity, settings

    # By itself, hypothesis also tries the numbers and strings in the piece, and saves them in this folder.
    os.environ.setdefault("HYPOTHESIS_STORAGE_DIRECTORY", os.devnull)
    with contextlib.suppress(ImportError, AttributeError):
        providers: Any = importlib.import_module(PROVIDERS)
        no_constants = providers._local_constants
        providers._get_local_constants = lambda: no_constants
    settings.register_profile(
        "course",
        max_examples=EXAMPLES,
        derandomize=False,  # hypothesis turns it on where CI is set, and ignores our seed then
        deadline=None,
        database=None,
        phases=[Phase.explicit, Phase.generate, Phase.shrink],
        verbosity=Verbosity.quiet,
        report_multiple_bugs=False,
        suppress_health_check=list(HealthCheck),
    )
    settings.load_profile("course")


def is_flaky(error: BaseException) -> bool:
    """Return whether hypothesis has got two different results for one example."""
    errors = sys.modules.get("hypothesis.errors")
    return errors is not None and isinstance(error, errors.Flaky)


def is_property(check: Callable[..., object]) -> bool:
    return hasattr(check, "hypothesis")


def run(check: Callable[[], object], number: int) -> None:
    """Run a check with this seed."""
    if not is_property(check):
        check()
        return
    from hypothesis import seed

    # First the examples that everyone has at home. So what fails there fails with every seed.
    for each in dict.fromkeys((1, number)):
        seed(each)(check)()


def dont_shrink(check: Callable[..., object]) -> None:
    """Don't shrink counterexamples of this property. They won't be shown."""
    if chosen := getattr(check, SETTINGS, None):
        from hypothesis import Phase, settings

        setattr(check, SETTINGS, settings(chosen, phases=set(chosen.phases) - {Phase.shrink}))
