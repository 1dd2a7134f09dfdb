"""Find a teacher's private files in the folders of a clone that go into the site or into a wheel."""

import subprocess
from pathlib import Path

from pathspec import GitIgnoreSpec

from kvlab.errors import UserError

PUBLISHED = ("chapters", "docs", "kvlab")
SHOWN_MAX = 20


def require_no_stray_files(clone: Path) -> None:
    """Raise UserError if a published folder has a file that isn't meant for students."""
    if (clone / ".git").exists():
        stray = sorted(set(_files(clone)) - _tracked(clone))
        why, to_publish = "git doesn't track them", "`git add --force` it"
    else:
        stray = sorted(_ignored(clone))
        why, to_publish = "a .gitignore keeps them private", "allow it in that .gitignore"
    if not stray:
        return
    lines = [f"    {name}" for name in stray[:SHOWN_MAX]]
    if len(stray) > SHOWN_MAX:
        lines.append(f"    and {len(stray) - SHOWN_MAX} more")
    head = f"students would get these files of {clone}, although {why}:"
    advice = (
        "Nothing was built. Move private files out of chapters/, docs/ and kvlab/. If students should get a "
        f"file, {to_publish}"
    )
    raise UserError("\n".join([head, *lines, advice]))


def is_packed(path: Path) -> bool:
    """Return whether a build may take the file with this relative path. It skips caches and hidden files."""
    return not any(part == "__pycache__" or part.startswith(".") for part in path.parts)


def _files(clone: Path) -> list[str]:
    """List the files that a build would take. A link to a folder counts as one file, as it does for git."""
    found = []
    for top in PUBLISHED:
        for folder, _, names in (clone / top).walk():
            found += [folder.relative_to(clone) / name for name in names]
    return [path.as_posix() for path in found if is_packed(path)]


def _tracked(clone: Path) -> set[str]:
    listing = subprocess.run(["git", "ls-files", "-z", *PUBLISHED], cwd=clone, capture_output=True)
    if listing.returncode:
        raise UserError(f"git can't list the files of {clone}: {listing.stderr.decode(errors='replace')}")
    return set(listing.stdout.decode(errors="surrogateescape").split("\0"))


def _ignored(clone: Path) -> list[str]:
    """List the files that the clone's .gitignore names, or that lie below another one, as our results do."""
    if not (clone / ".gitignore").is_file():
        raise UserError(f"{clone} lacks kvlab's .gitignore, which says what is private. Copy that file too")
    rules = GitIgnoreSpec.from_lines((clone / ".gitignore").read_text(encoding="utf-8").splitlines())
    nested = [path.parent for top in PUBLISHED for path in (clone / top).rglob(".gitignore")]
    return [
        name
        for name in _files(clone)
        if rules.match_file(name) or any((clone / name).is_relative_to(folder) for folder in nested)
    ]
