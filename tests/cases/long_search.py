"""A search for a repair's mistake that takes several times as long as its checks, with other chance."""

from msgspec.structs import replace

from kvlab.course.engine.fuzz_checks import random_runs
from kvlab.course.engine.harness import CheckFailed, CheckRun
from kvlab.course.engine.run_checks import cluster_of
from kvlab.course.engine.step_budget import METER
from kvlab.course.projects.attacks.search_space import run_attack
from kvlab.course.projects.project_file import MOVES, CheckKind

MORE_GAMES, MORE_SEEDS = 4, 2


def mistake_in(project, piece, seed):
    """Return the failure, or None. The opponent tries any pair of moves, and the fuzzer other seeds."""
    (search,) = [spec for spec in project.checks if spec.trial is CheckKind.RANDOM]
    search = replace(search, seeds=MORE_SEEDS * search.seeds)
    faults = tuple(fault for fault in search.faults if fault in MOVES)
    casts = [
        replace(cast, check=search.name, games=MORE_GAMES * cast.games, faults=faults if cast.faults else ())
        for cast in project.casts
    ]
    longer = replace(project, casts=tuple(casts), checks=(search,))
    check_run = CheckRun(longer, replace(cluster_of(project, piece, seed), seed=seed + 1))
    try:
        for attack in casts:
            run_attack(check_run, attack, project.starter_text, only_follows_up=False)
        METER.renew()
        random_runs(check_run, search)
    except CheckFailed as failure:
        return failure
    return None
