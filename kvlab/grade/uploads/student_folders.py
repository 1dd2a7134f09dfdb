"""Find each student's folder, zip or file, if people have named them instead of a course system.

There is one shape: a folder or a file for each student, with a whole name or an ID in its name. Around them,
there may be one folder for all, or one for each group.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Sequence
from functools import cache

from kvlab.course.chapters import chapters
from kvlab.course.exercise_interface import Exercise
from kvlab.course.progress.file import PROGRESS
from kvlab.course.projects.project import MYDB_STEPS
from kvlab.course.verdict import Key
from kvlab.grade.roster.lookup import Names, Student, key_of
from kvlab.grade.similarity import code_lines
from kvlab.grade.uploads.archives import ARCHIVE, File, Place
from kvlab.grade.uploads.lms_file_names import HANDED_IN, Upload
from kvlab.grade.uploads.piece_names import chapter_named, chapter_of, split_name

_NUMBERED = re.compile(r"(\D+\d+|kvlab)[-_ .]+")
_VERSION = re.compile(r"(v|version|try|attempt)[ _-]?\d+|old|new|final|backup", re.IGNORECASE)
_OUR_FOLDERS = {"cases", "projects", "kvlab", "tests", "docs", "bench"}
"""What stands next to `chapters` in a workspace, or in a clone of kvlab."""


def read_folders(
    files: Sequence[File], names: Names, source: str, named: Sequence[Exercise] = ()
) -> dict[Place, Upload]:
    """Return the place of each student. A piece without a name is called `source`, like the whole."""
    tree = _Tree(files, names, named)
    if tree.is_class(top := tree.unwrapped(())):
        places = list(tree.students_in(top))
    elif top:
        places = [top[:1]]
    else:
        return {(): Upload(source, (Student(source),))}
    labels = {
        one: source if len(one) == 1 and chapter_named(one[0], named) else tree.label(one) for one in places
    }
    parents = Counter(label for label, _ in {(label, place[:-1]) for place, label in labels.items()})
    found, are_clones = {}, any(names.with_id(label, "github") for label in parents)
    for place, label in labels.items():
        name = label if parents[label] == 1 else "/".join((*place[:-1], label))  # Monday/ann, Tuesday/ann
        is_login = are_clones and " " not in name  # then ann-lee is no name, but maybe another one's login
        student = Student(name, (name,), keys=(key_of("github", name),)) if is_login else Student(name)
        piece = "" if tree.inside[place] else split_name(place[-1], named)[1]
        found[place] = Upload(place[-1], (student,), piece, is_mixed=tree.is_mixed(place))
    return found


@cache
def _given() -> frozenset[str]:
    """Return the names of the chapters' folders in a workspace."""
    return frozenset(["chapters", "mydb", *MYDB_STEPS, *(of.folder.name for of in chapters().values())])


def _is_renamed_piece(file: File, named: Sequence[Exercise]) -> bool:
    if ".py" not in file.name.lower() or file.ours:
        return False
    if chapter_of(file.name, file.content, named):
        return True
    return any("Node)" in line for line in code_lines(file.content))


class _Tree:
    """The folders of one download, and the rules that say what each one is."""

    def __init__(self, files: Sequence[File], names: Names, named: Sequence[Exercise]) -> None:
        self.names, self.named = names, named
        self.inside: defaultdict[Place, set[Place]] = defaultdict(set)
        self.pieces: defaultdict[Place, set[Key]] = defaultdict(set)
        self.with_work: set[Place] = set()
        self._labels: dict[int, dict[str, str]] = {}
        for file in files:
            chapter = None if file.ours else chapter_named(file.name, named)
            has_work = chapter is not None or _is_renamed_piece(file, named)
            for end in range(len(file.path)):
                self.inside[file.path[:end]].add(file.path[: end + 1])
                self.pieces[file.path[: end + 1]] |= {chapter.key} if chapter else set()
                if has_work:
                    self.with_work.add(file.path[: end + 1])

    def label(self, place: Place) -> str:
        if (depth := len(place)) not in self._labels:
            parts = {one[-1] for one in self.pieces if len(one) == depth}
            self._labels[depth] = _labels(parts, self.names, self.named)
        return self._labels[depth][place[-1]]

    def is_student(self, place: Place) -> bool:
        """`Ann Lee` or `ring_62311.py`, if your list has them, and what lies as in Teams."""
        if not place:
            return False
        below = (one[-1] for folder in self.inside[place] for one in self.inside[folder])
        if place[-2:-1] == (HANDED_IN,) and any(name.startswith("Version ") for name in below):
            return True
        return bool(self.names) and self.names.find(Student(self.label(place)))[0] is not None

    def is_workspace(self, place: Place) -> bool:
        """A folder with `chapters`, `03_ring` or `v2` in it has the work of one student.

        But a teacher uses such names too. So the whole download must not look like a class.
        """
        if not self.parts_of(place):
            return False
        is_the_whole = all(len(self.inside[place[:end]]) == 1 for end in range(len(place)))
        return not (is_the_whole and self.looks_like_a_class(place))

    def parts_of(self, place: Place) -> set[Place]:
        return {one for one in self.inside[place] if one[-1] in _given() or _VERSION.fullmatch(one[-1])}

    def looks_like_a_class(self, place: Place) -> bool:
        """`ann/` and `ben/` stand next to `old/`, or inside it. If `old/` has no work, `ann/` is enough."""
        parts = self.parts_of(place) & self.with_work
        if not parts:
            return self.count_strangers(place) > 0
        return self.count_strangers(place) > 1 or all(self.count_strangers(one) > 1 for one in parts)

    def count_strangers(self, place: Place) -> int:
        """Count what has work, and may have a student's name: `ann/`, `ann_ring.py`, but no `ring_new.py`."""
        if (*place, PROGRESS) in self.inside[place]:
            return 0
        others = (self.inside[place] & self.with_work) - self.parts_of(place)
        names = {one[-1] if self.inside[one] else split_name(one[-1], self.named)[0] for one in others}
        return len([name for name in names - _OUR_FOLDERS if name and not _VERSION.fullmatch(name)])

    def is_mixed(self, place: Place) -> bool:
        """A group, also with `Monday/old/` next to `Monday/ann/` and `Monday/ben/`."""
        if self.is_group(place):
            return True
        if not self.parts_of(place) or self.has_piece(place) or self.is_student(place):
            return False
        return self.count_strangers(place) > 1 and self.has_piece_twice(place)

    def has_piece(self, place: Place) -> bool:
        return any(chapter_named(name, self.named) for *_, name in self.inside[place])

    def is_work(self, place: Place) -> bool:
        """A workspace has the work of one student. So has their folder, and one with `ring.py` in it."""
        return self.has_piece(place) or self.is_workspace(place) or self.is_student(place)

    def unwrapped(self, place: Place) -> Place:
        """Go into a folder that has only another folder: `week 3/week 3/`. Stop before a student."""
        while len(self.inside[place]) == 1 and not self.is_work(place):
            (only,) = self.inside[place]
            if not self.inside[only] or self.is_student(only):
                break
            place = only
        return place

    def entries(self, place: Place) -> list[Place]:
        """Return what may be a submission in this folder: a folder or code, but no `notes.pdf`."""
        return [one for one in self.inside[place] if self.inside[one] or ".py" in one[-1].lower()]

    def count_students(self, place: Place) -> int:
        return sum(map(self.is_student, self.entries(self.unwrapped(place))))

    def has_piece_twice(self, place: Place) -> bool:
        pieces = [number for one in self.inside[place] for number in self.pieces[one]]
        return len(pieces) > len(set(pieces))

    def is_group(self, place: Place) -> bool:
        """`Monday/ann/ring.py` and `Monday/ben/ring.py`: several folders in it have the same piece."""
        return not self.is_work(inner := self.unwrapped(place)) and self.has_piece_twice(inner)

    def is_class(self, top: Place) -> bool:
        """Return whether the whole has several students. One `ring.py` among them doesn't change that."""
        if self.count_students(top):
            return True
        if not self.is_work(top):
            return not top or len(self.entries(top)) > 1
        folders = [one for one in self.inside[top] if self.inside[one] and self.pieces[one]]
        return len(folders) > 1 and not self.is_workspace(top) and (not top or self.has_piece_twice(top))

    def students_in(self, folder: Place) -> Iterator[Place]:
        groups = self._groups_among(self.inside[folder])
        for place in sorted(self.inside[folder]):
            yield from self.students_in(place) if place in groups else [place]

    def _groups_among(self, places: Collection[Place]) -> set[Place]:
        """Return the folders that have students in them. Next to students, one name isn't enough for that:
        `zoe/Bo Roe/` is Zoe's. Without any known name, half of the folders must be groups."""
        others = {place for place in places if not self.is_student(place)}
        if any(map(self.is_work, places)):
            return {place for place in others if self.count_students(place) > 1}
        if groups := set(filter(self.count_students, others)):
            return groups
        filled = {place for place in places if self.pieces[place]}
        return filled if 2 * sum(map(self.is_group, filled)) >= len(filled) else set()


def _without_pieces(
    parts: Collection[str], names: Names, named: Sequence[Exercise]
) -> Iterator[tuple[str, str]]:
    """`ann_ring.py` is Ann's. But in the folders `lab-ring-ann` and `lab-ring-bo`, or in `lab-ring-62311.py`,
    the piece is a part of the title, and the student comes after it."""
    split = {part: split_name(part, named) for part in parts}
    goes_on = [part for part in parts if ".py" not in part.lower() and re.search("[ _-]", split[part][1])]
    count = Counter(split[part][0] for part in goes_on)
    for part, (before, _) in split.items():
        is_title = count[before] > 1 or (names.find(Student(part))[0] and not names.find(Student(before))[0])
        yield part, before if before and (names.exactly(before) or not is_title) else part


def _labels(parts: Collection[str], names: Names, named: Sequence[Exercise]) -> dict[str, str]:
    """Return each name without what isn't about the student: an ending, a piece, and a title that most have,
    as GitHub's chapter-3-adoe1. If fewer than three have it, it must look like that one."""
    found = {part: ARCHIVE.sub("", text) for part, text in _without_pieces(parts, names, named)}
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
