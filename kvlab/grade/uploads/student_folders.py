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
from kvlab.course.mydb.registry import MYDB_STEPS
from kvlab.course.progress.file import PROGRESS
from kvlab.course.verdict import Key
from kvlab.grade.roster.lookup import Names, Student, key_of
from kvlab.grade.similarity import code_lines
from kvlab.grade.uploads.archives import File, Place
from kvlab.grade.uploads.lms_file_names import HANDED_IN, Upload
from kvlab.grade.uploads.piece_names import chapter_named, chapter_of, has_other_code, split_name
from kvlab.grade.uploads.student_labels import OTHER_CODE, Label, labels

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
    labeled = {
        one: Label(source) if len(one) == 1 and chapter_named(one[0], named) else tree.label(one)
        for one in places
    }
    parents = Counter(label for label, _ in {(label.text, place[:-1]) for place, label in labeled.items()})
    found, are_clones = {}, any(names.with_id(label, "github") for label in parents)
    for place, (label, doubt) in labeled.items():
        name = label if parents[label] == 1 else "/".join((*place[:-1], label))  # Monday/ann, Tuesday/ann
        is_login = are_clones and " " not in name  # then ann-lee is no name, but maybe another one's login
        student = Student(name, (name,), keys=(key_of("github", name),)) if is_login else Student(name)
        piece = "" if tree.inside[place] else split_name(place[-1], named).piece
        found[place] = Upload(place[-1], (student,), piece, is_mixed=tree.is_mixed(place), doubt=doubt)
    return found


@cache
def _given() -> frozenset[str]:
    """Return the names of the chapters' folders in a workspace."""
    return frozenset(["chapters", "mydb", *MYDB_STEPS, *(of.folder.name for of in chapters().values())])


def _work_in(file: File, named: Sequence[Exercise]) -> set[Key]:
    """Return the piece that this file is, under any name. Empty if it has no work."""
    if ".py" not in file.name.lower() or file.ours:
        return set()
    if chapter := chapter_of(file.name, file.content, named):
        return {OTHER_CODE if has_other_code(file.content, chapter) else chapter.key}
    return {OTHER_CODE} if any("Node)" in line for line in code_lines(file.content)) else set()


class _Tree:
    """The folders of one download, and the rules that say what each one is."""

    def __init__(self, files: Sequence[File], names: Names, named: Sequence[Exercise]) -> None:
        self.names, self.named = names, named
        self.inside: defaultdict[Place, set[Place]] = defaultdict(set)
        self.pieces: defaultdict[Place, set[Key]] = defaultdict(set)
        self.work: defaultdict[Place, set[Key]] = defaultdict(set)
        self._labels: dict[int, dict[str, Label]] = {}
        for file in files:
            chapter = None if file.ours else chapter_named(file.name, named)
            work = {chapter.key} if chapter else _work_in(file, named)
            for end in range(len(file.path)):
                self.inside[file.path[:end]].add(file.path[: end + 1])
                self.pieces[file.path[: end + 1]] |= {chapter.key} if chapter else set()
                self.work[file.path[: end + 1]] |= work
        self.with_work = {place for place, work in self.work.items() if work}

    def label(self, place: Place) -> Label:
        if (depth := len(place)) not in self._labels:
            work: defaultdict[str, set[Key]] = defaultdict(set)
            for one in (one for one in self.work if len(one) == depth):
                work[one[-1]] |= self.work[one]
            self._labels[depth] = labels(work, self.names, self.named)
        return self._labels[depth][place[-1]]

    def is_student(self, place: Place) -> bool:
        """`Ann Lee` or `ring_62311.py`, if your list has them, and what lies as in Teams."""
        if not place:
            return False
        below = (one[-1] for folder in self.inside[place] for one in self.inside[folder])
        if place[-2:-1] == (HANDED_IN,) and any(name.startswith("Version ") for name in below):
            return True
        return bool(self.names) and self.names.find(Student(self.label(place).text))[0] is not None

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
        names = set(map(self._possible_student, others)) - _OUR_FOLDERS
        return len([name for name in names if name and not _VERSION.fullmatch(name)])

    def _possible_student(self, place: Place) -> str:
        if self.inside[place]:
            return place[-1]
        student, _, exercise = split_name(place[-1], self.named)
        return place[-1] if exercise and exercise.key not in self.work[place] else student  # Anna Ring.py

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
