"""Paste: run the calls of a failed check in your own Python.

`kvlab check` prints this line before them. It defines all the names that they use:

    from kvlab.course import paste; paste.names(4)
"""

from __future__ import annotations

import sys
from pathlib import Path

from kvlab import copies, errors, messages
from kvlab.course.checking import done
from kvlab.course.pieces import loader
from kvlab.course.progress import user_state
from kvlab.usercode.load_file import execute


def names(chapter: int, piece: str | Path | None = None) -> None:
    """Give the caller the names of your piece, and the helpers of the chapter's checks.

    Without `piece`, load the one in your workspace. Call it again after you have changed your file.
    """
    of, caller = loader.chapter(chapter), sys._getframe(1).f_globals
    path = Path(piece).resolve() if piece else user_state.find_workspace().piece(of)
    if Path(caller.get("__file__", "")).resolve() == path:
        raise errors.UserError(f"these lines load {path.name}. Paste them into python, or into another file")
    module = loader.load_answer(of, path)
    checks = execute(of.checks_file, of.checks_file.stem, guarded=False)
    for source in (errors, messages, copies, module, checks):
        caller.update({name: value for name, value in vars(source).items() if not name.startswith("__")})
    caller["done"] = done
