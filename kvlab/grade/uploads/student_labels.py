"""Take the title and the piece out of a folder's or a file's name, so what remains names the student.

Invariant: a word that may be a surname, as in `Anna Ring`, never joins two students without a question.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from kvlab.course.exercise_interface import Exercise
from kvlab.course.verdict import Key
from kvlab.grade.roster.lookup import Names, Student
from kvlab.grade.uploads.archives import ARCHIVE
from kvlab.grade.uploads.piece_names import split_name

_NUMBERED = re.compile(r"(\D+\d+|kvlab)[-_ .]+")

OTHER_CODE: Key = ""
"""The key of work that is no piece that we know."""


class Label(NamedTuple):
    """The words of a folder's or a file's name that identify its student."""

    text: str
    doubt: str = ""
    """Why the instructor must say whose it is."""


class _Entry(NamedTuple):
    """A folder or a file, with both ways to read its name."""

    whole: str
    short: str
    """The name without the piece."""
    piece: Exercise | None
    work: set[Key]


def labels(work: Mapping[str, set[Key]], names: Names, named: Sequence[Exercise]) -> dict[str, Label]:
    """Return the label of each folder or file. `work` has their names, with the pieces that are in them."""
    short = _without_title(dict(_without_pieces(work, names, named)), names)
    whole = _without_title({part: part for part in work}, names)
    entries = {
        part: _Entry(whole[part], short[part], split_name(part, named).exercise, work[part]) for part in work
    }
    namesakes = defaultdict(list)
    for entry in entries.values():
        if not _lacks_its_piece(entry):
            namesakes[entry.short].append(entry)
    return {part: _label(entry, namesakes[entry.short], names) for part, entry in entries.items()}


def _label(entry: _Entry, namesakes: Sequence[_Entry], names: Names) -> Label:
    """Decide whether the `ring` of `anna_ring` is a piece or a surname."""
    whole, short, piece, work = entry
    if piece is None or not _may_be_surname(piece) or whole == short:
        return Label(short)
    by_whole, by_short = names.exactly(whole), names.exactly(short)
    if not by_whole and _is_certain(short, names):
        return Label(short)
    if _lacks_its_piece(entry) or (by_whole and (not by_short or _is_written_as_a_name(entry))):
        return Label(whole)
    others = [one for one in namesakes if one.piece != piece]
    adds_a_piece = piece.key in work and all(work.isdisjoint(one.work) for one in others)
    if (by_whole and by_whole != by_short) or (others and (_is_written_as_a_name(entry) or not adds_a_piece)):
        said = f"`{piece.module}` in its name may be a surname, or an exercise of {short}"
        return Label(whole, f"{said}. Write the student's name")
    return Label(whole if _is_written_as_a_name(entry) else short)


def _may_be_surname(piece: Exercise) -> bool:
    """`ring` and `merkle` may. `mydb_5` and `gift_card` may not."""
    return piece.module.isalpha()


def _lacks_its_piece(entry: _Entry) -> bool:
    """Return whether this is like `Anna Ring/mydb_1.py`: it has work, but not what its name seems to say."""
    _, _, piece, work = entry
    return piece is not None and _may_be_surname(piece) and bool(work) and piece.key not in work


def _is_certain(text: str, names: Names) -> bool:
    """Return whether this is a whole name of the list, or an ID that can't be a first name."""
    return bool(names.with_name(text) or (re.search(r"\d", text) and names.exactly(text)))


def _is_written_as_a_name(entry: _Entry) -> bool:
    """`Anna Ring` is. `anna_ring` and `Ann Lee ring` aren't."""
    first, _, rest = entry.whole.partition(" ")
    return entry.piece is not None and first == entry.short and rest.startswith(entry.piece.module.title())


def _without_pieces(
    parts: Collection[str], names: Names, named: Sequence[Exercise]
) -> Iterator[tuple[str, str]]:
    """`ann_ring.py` is Ann's. But in the folders `lab-ring-ann` and `lab-ring-bo`, or in `lab-ring-62311.py`,
    the piece is a part of the title, and the student comes after it."""
    split = {part: split_name(part, named) for part in parts}
    goes_on = [part for part in parts if ".py" not in part.lower() and re.search("[ _-]", split[part].piece)]
    count = Counter(split[part].student for part in goes_on)
    for part, (before, _, _) in split.items():
        is_title = count[before] > 1 or (names.find(Student(part))[0] and not names.find(Student(before))[0])
        yield part, before if before and (names.exactly(before) or not is_title) else part


def _without_title(texts: Mapping[str, str], names: Names) -> dict[str, str]:
    """Return each text without an archive's ending, and without a title that most have, as GitHub's
    chapter-3-adoe1. If fewer than three have it, it must look like that one."""
    found = {part: ARCHIVE.sub("", text) for part, text in texts.items()}
    titles: defaultdict[tuple[str, str], dict[str, str]] = defaultdict(dict)
    for part, text in found.items():
        if names and not names.exactly(text):
            for cut in re.finditer(r"[-_ .]+", text):
                titles[text[: cut.end()], ""][part] = text[cut.end() :]
                titles["", text[cut.start() :]][part] = text[: cut.start()]
    fits = [
        (sum(bool(names.exactly(one)) for one in rest.values()), -len(a + b), a, b)
        for (a, b), rest in titles.items()
        if 2 * len(rest) > len(found) and (len({*rest.values()}) > 2 or _NUMBERED.fullmatch(a))
    ]
    students, _, before, after = max(fits, default=(0, 0, "", ""))
    return found | titles[before, after] if students else found
