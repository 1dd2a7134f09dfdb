"""Compare the verdicts that one file gets in different ways."""

import pytest
from msgspec.structs import replace

from tests.mydb.edits import WRONG

EACH_CHECK = [pytest.param(step, files[0], id=f"{step}-{check}") for (step, check), files in WRONG.items()]


def timeless(verdict):
    checks = tuple(replace(check, seconds=0) for check in verdict.checks)
    if optional := verdict.progress.optional:
        verdict = replace(verdict, progress=replace(verdict.progress, optional=replace(optional, seconds=0)))
    return replace(verdict, seconds=0, checks=checks)
