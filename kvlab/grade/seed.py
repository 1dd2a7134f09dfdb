"""Choose the secret seed of a class, and keep it with the results.

Invariant: without --seed, a folder of results is graded with the seed of its last run.
Each folder has its own, because a report shows the inputs that failed, and chapters draw the same ones.
"""

import re
import secrets
from pathlib import Path
from typing import Annotated

import msgspec

from kvlab.errors import UserError, listed
from kvlab.grade.uploads.archives import VERDICTS
from kvlab.system.files import write_atomically
from kvlab.text.backups import back_up

FILE = "seed.json"
FORMAT = 1
HOME_SEED = 1
"""The seed of `kvlab check`, whose inputs every student has."""
DIGITS = 12
"""The length of a secret seed. A report or an exam shows what the seed drew, so a short one can be found."""


class SavedSeed(msgspec.Struct, frozen=True):
    format: int
    seed: Annotated[int, msgspec.Meta(ge=1)]


def secret_seed() -> int:
    return secrets.SystemRandom().randrange(10 ** (DIGITS - 1), 10**DIGITS)


def saved_seed(out: Path) -> int | None:
    """Return the seed that this folder was graded with, or None if it has no results. Raises UserError."""
    path = out / FILE
    if not path.exists():
        return _seed_in_verdicts(out)
    try:
        saved = msgspec.json.decode(path.read_bytes(), type=SavedSeed)
    except msgspec.MsgspecError as error:
        raise UserError(f"{path} can't be read: {error}. Nothing was graded. Give --seed") from None
    if saved.format > FORMAT:
        raise UserError(f"{path} is from a newer kvlab. Nothing was graded. Update kvlab")
    return saved.seed


def save_seed(out: Path, seed: int) -> list[Path]:
    """Keep the seed for the next run in this folder. Return the backup of another seed, if it had one."""
    path, data = out / FILE, msgspec.json.encode(SavedSeed(FORMAT, seed))
    if path.is_file() and path.read_bytes() == data:
        return []
    backups = back_up([path])
    write_atomically(path, data)
    return backups


def _seed_in_verdicts(out: Path) -> int | None:
    """Return the seed of a folder from kvlab 0.11.0 or older. The first version had no folder of verdicts."""
    files = list(out.glob(f"{VERDICTS}/*.json"))
    files += [path for path in out.glob("*.json") if path.with_suffix(".gradescope.json").exists()]
    seeds = {int(found[1]) for path in files if (found := re.search(rb'"seed":(\d+)', path.read_bytes()))}
    if len(seeds) > 1:
        raise UserError(
            f"{out} was graded with the seeds {listed(map(str, sorted(seeds)))}. Nothing has changed. Which "
            "one counts? Give it once with --seed"
        )
    if seeds:
        return seeds.pop()
    return HOME_SEED if (out / "table.csv").exists() else None
