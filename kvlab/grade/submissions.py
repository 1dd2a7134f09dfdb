"""Submissions: find each student's pieces among their files, and note what became of each file.

Invariant: nothing here looks at the files of another student.
"""

import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from itertools import pairwise

import msgspec

from kvlab.course.catalog import short_label
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.registry import MYDB, MYDB_STEPS, OPTIONAL_STEPS
from kvlab.course.progress.file import PROGRESS
from kvlab.course.projects.registry import PROJECT_ENDING
from kvlab.course.verdict import Key
from kvlab.course.workspace_zip import WORKBENCH
from kvlab.errors import UserError, listed
from kvlab.grade.corrections import Correction
from kvlab.grade.manual_review import SavedAnswers
from kvlab.grade.roster.lookup import Student, joined
from kvlab.grade.similarity import is_begun, may_be_for, own_lines, syntax_error
from kvlab.grade.tracks import OTHER_WAY, required
from kvlab.grade.uploads.archives import ARCHIVE, Place, some_names
from kvlab.grade.uploads.lms_file_names import Upload
from kvlab.grade.uploads.owners import NO_EXERCISE, SubmittedFile
from kvlab.grade.uploads.piece_names import (
    all_chapters,
    chapter_meant,
    chapter_named,
    chapter_of,
    copy_number,
    counts,
    is_design,
    may_be_piece,
    says_mydb,
)

VERSIONS_MAX = 5
"""The most files with one piece in a submission. With more, it may have the work of several students."""
LATE = "late"
OLDER_ATTEMPT = "an older attempt"
NO_CHAPTER = "for an unknown chapter"
"""The result of a file such as mydb.py, until we know more."""


class Submission(msgspec.Struct):
    """What one student handed in. `name` has a number in it if another student has the same name."""

    student: Student
    versions: dict[Key, dict[bytes, str]] = {}
    """The texts of each piece that counts, with their names, by chapter. Grading puts the best one first."""
    files: list[SubmittedFile] = []
    notes: list[str] = []
    """What the instructor should know."""
    unrecognized: dict[str, str] = {}
    """What we can't grade and why, by its name in answers.csv. Unlike `doubts`, the student sees it too."""
    doubts: dict[str, str] = {}
    advice: dict[str, str] = {}
    """What to add to a question of `unrecognized`, for the instructor alone."""
    corrected: Mapping[Key, Correction] = {}
    """The points that a person gave. They count, whatever the verdict."""
    missing: list[Key] = []
    """The exercises that you have named, and that have neither a piece nor a correction."""
    name: str = ""
    earlier: dict[Key, bytes] = {}
    """For a step of mydb: the file of the step before, if exactly one came with it. It needn't count."""
    late: list[Key] = []
    """The exercises whose file came late. `notes` names every late upload, also of other files."""

    @property
    def pieces(self) -> dict[Key, bytes]:
        return {number: next(iter(texts)) for number, texts in self.versions.items()}

    @property
    def is_unknown(self) -> bool:
        """Return whether this is only a name in a download, and we ask whose it is."""
        return bool(self.files) and self.student.label in self.doubts

    @property
    def teammates(self) -> list[str]:
        """Return the names of the other students that share a file with this one."""
        others = {student for one in self.files for student in one.group} - {self.student}
        return sorted(student.name for student in others)

    @property
    def questions(self) -> dict[str, str]:
        """Return the questions for answers.csv.

        With a correction, a person has looked at the files. But they may not have looked for what is missing.
        """
        if self.corrected and not self.missing:
            return dict(self.doubts)
        unrecognized = {what: text + self.advice.get(what, "") for what, text in self.unrecognized.items()}
        return unrecognized | self.doubts

    @property
    def handed_in(self) -> str:
        return some_names([msgspec.structs.replace(one.file, path=one.inside) for one in self.files])

    def is_starter(self, chapter: Exercise) -> bool:
        """Return whether the file that counts has no work in it."""
        return chapter.key in self.pieces and not is_begun(self.pieces[chapter.key], chapter)

    def last_upload(self, system: str) -> Upload | None:
        """Return what a course system says about the student's last file. None if it's from elsewhere."""
        found = [one.upload for one in self.files if one.upload.students[0].system == system]
        return max(found, key=lambda one: (one.attempt, one.number), default=None)

    def ask_if_empty(self, chapters: Sequence[Exercise]) -> None:
        """Ask about a submission that has files, but no piece that counts."""
        left = [one for one in self.files if one.result not in ("ignored", "another assignment")]
        if left and not self.versions and not self.unrecognized:
            wanted = listed((one.piece for one in chapters), "or") if len(chapters) < 4 else "exercise"
            said = f"no {wanted}, only {self.handed_in}" if self.handed_in else "an empty submission"
            work = [one for one in left if one.file.name != PROGRESS and not one.file.skipped]
            if work and all(one.is_game for one in work):  # no piece can hide in those
                self.notes.append(said)
                return
            if any(one.file.name == PROGRESS for one in left):  # it has dozens of our files
                said = f"no {wanted} in this kvlab folder, so the exercise doesn't seem to be begun"
            self.unrecognized[left[0].upload.students[0].label] = said

    def note_useless(self, answers: SavedAnswers) -> None:
        """Say what to write where a question has an answer, and still stands."""
        for what in self.unrecognized:
            if answer := answers.given(what):
                self.advice[what] = f". To leave it out, change your answer from `{answer}` to `ignore`"


def submission(
    student: Student, files: list[SubmittedFile], named: Sequence[Exercise], answers: SavedAnswers
) -> Submission:
    """Find the pieces among one student's files. If you have `named` no chapter, those count that this
    student has begun: a workspace has the starters of all. Raises UserError."""
    mine = Submission(student, files=files, name=student.name)
    found: dict[Key, list[SubmittedFile]] = defaultdict(list)
    for one in (one for one in files if not one.result):
        if chapter := _piece_in(one, mine, named, answers):
            found[chapter.key].append(one)
            one.result = "another chapter" if named else "not begun"  # unless it's chosen below
            if not named and not counts(chapter, named):
                # A label such as "case zombie" begins with the name of its option. That of a step doesn't.
                option = f"chapter {chapter.key}" if chapter.label == chapter.key else chapter.label
                one.result = f"counts only with --{option}"
    _add_mydb(mine, found, named, answers)
    _add_designs(mine, found, named, answers)
    chapters = [one for one in all_chapters(named) if found[one.key] and counts(one, named)]
    begun = [one for one in chapters if any(is_begun(by.file.content, one) for by in found[one.key])]
    pieces = [file for files in found.values() for file in files]
    for chapter in required(chapters, [of.key for of in begun]) if named else begun or chapters[:1]:
        versions = _without_solution(mine, chapter, found[chapter.key])
        _choose(mine, chapter, versions, _strays(mine, chapter, pieces), answers)
        if named and chapter not in begun and mine.pieces[chapter.key].strip():
            mine.notes.append(f"{chapter.piece} is the starter, with nothing written")
    for chapter in named:
        _note_other_way(mine, chapter, found, named, has_work=chapter in begun)
    _note_unchanged_mydb(mine)
    for before, key in pairwise(MYDB_STEPS):
        if len(texts := {one.file.content for one in found.get(before, ())}) == 1:
            mine.earlier[key] = texts.pop()
    return mine


def _note_other_way(
    mine: Submission,
    chapter: Exercise,
    found: Mapping[Key, list[SubmittedFile]],
    named: Sequence[Exercise],
    *,
    has_work: bool,
) -> None:
    """Say so if you grade ring.py, and the student has written mydb_3.py, or the other way around."""
    other = next((of for of in all_chapters(named) if of.key == OTHER_WAY.get(chapter.key)), None)
    if other is None:
        return
    for one in (one for one in found.get(other.key, ()) if not one.chapter):
        if not is_begun(one.file.content, other):
            one.result = "not begun" if other in named else one.result
        elif other not in named:
            said = f"{one.inside[-1]} doesn't count, because this assignment asks for {chapter.piece}"
            one.result = f"counts only with --chapter {other.key}"
            if has_work:
                mine.notes.append(said)
            else:
                what = "/".join(one.file.path)
                mine.unrecognized[what] = said
                mine.advice[what] = f". Add `--chapter {other.key}`, or answer `ignore`"


def _note_unchanged_mydb(mine: Submission) -> None:
    """A chapter begins with a copy of the one before. It's graded, because it may do enough already."""
    from_the_last_chapter = ((MYDB[-1], name) for name in OPTIONAL_STEPS[1:])
    for before, key in (*pairwise(MYDB_STEPS), *from_the_last_chapter):
        if key in mine.versions and mine.versions[key].keys() == mine.versions.get(before, {}).keys():
            mine.notes.append(f"the file of {key} is the same as that of {before}")


def _steps_of_mydb(named: Sequence[Exercise]) -> list[Exercise]:
    """Return those that count."""
    counted = [of for of in named or all_chapters() if counts(of, named)]
    return [of for of in counted if of.starts_as_copy]


def _lacks_a_chapter(one: SubmittedFile, named: Sequence[Exercise]) -> bool:
    """Return whether a file such as mydb.py may be for any step of mydb that counts."""
    name, steps = one.inside[-1], _steps_of_mydb(named)
    if not (steps and says_mydb(name)):
        return False
    meant = chapter_of(name, one.file.content, named)
    return meant is None or (_may_be_renamed(one) and [meant] != steps)


def _may_be_renamed(one: SubmittedFile) -> bool:
    """Canvas calls a student's second mydb.py mydb-1.py. It renames nothing inside a zip."""
    is_from_canvas = any(by.system == "canvas" for by in one.upload.students) and len(one.inside) == 1
    return is_from_canvas and re.fullmatch(r"(?i)mydb-\d+\.py", one.inside[-1]) is not None


def _add_mydb(
    mine: Submission, found: dict[Key, list[SubmittedFile]], named: Sequence[Exercise], answers: SavedAnswers
) -> None:
    """Find the chapter of each `mydb.py`: by its folder, by your --chapter, or by a question.

    Its code can't tell: an untouched mydb_6.py is a solution of chapter 5.
    """
    steps = _steps_of_mydb(named)
    has_numbered_files = any(found[key] for key in MYDB_STEPS)
    for one in (one for one in mine.files if one.result == NO_CHAPTER):
        if key := _mydb_folder(one):
            one.result = "another chapter" if named else "not begun"
            found[key].append(one)
        elif len(steps) == 1 and not has_numbered_files and not _may_be_renamed(one):
            found[steps[0].key].append(one)
        elif answered := _ask_which(mine, one, steps, answers):
            one.result = "not begun"  # unless it's chosen
            found[answered.key].append(one)


def _mydb_folder(one: SubmittedFile) -> str:
    """Return the step of mydb in whose folder the student has put this file, or ""."""
    return next((folder for folder in one.inside[-2:-1] if folder in MYDB_STEPS), "")


def _add_designs(
    mine: Submission, found: dict[Key, list[SubmittedFile]], named: Sequence[Exercise], answers: SavedAnswers
) -> None:
    """Take `mine.py` for a project's piece, in each attempt in which no file with its name is begun."""
    projects = [one for one in named if one.is_design]
    handouts = {of.key: _other_handouts(mine, of) for of in projects}
    begun = {
        (of.key, one.attempt): one.inside[-1]
        for of in projects
        for one in found[of.key]
        if is_begun(one.file.content, of)
    }
    for one in (one for one in mine.files if projects and _is_unnamed_design(one, named)):
        possible = [of for of in projects if one.file.place_in(handouts[of.key]) is None]
        possible = [of for of in possible if not of.starts_as_copy or _mydb_folder(one) in ("", of.key)]
        fitting = [of for of in possible if may_be_for(one.file.content, of)]
        without_work = [of for of in possible if (of.key, one.attempt) not in begun]
        is_the_only_choice = len(projects) == 1 or (len(fitting) == 1 and fitting[0].needs_repair)
        if any(of.starts_as_copy for of in fitting):  # any design fits, also one from `kvlab new`
            is_the_only_choice = len(projects) == 1 and bool(own_lines(one.file.content))
        is_from_the_workbench = one.file.path[-2:-1] == (WORKBENCH,)  # each download of the site has those
        left_out = f"{one.inside[-1]} isn't graded, because"
        if not fitting:
            mine.notes += [f"{left_out} it has little of the starter {of.piece}" for of in without_work]
        elif not any(of in without_work for of in fitting):
            work = listed(begun[of.key, one.attempt] for of in fitting)
            mine.notes.append(f"{left_out} there's work in {work}")
        elif is_the_only_choice and not is_from_the_workbench:
            found[fitting[0].key].append(one)  # a repair still has most of its case's starter
        elif answered := _ask_which(mine, one, projects, answers):
            found[answered.key].append(one)


def _is_unnamed_design(one: SubmittedFile, named: Sequence[Exercise]) -> bool:
    name = one.inside[-1]
    if one.result not in (NO_EXERCISE, "another chapter") or not is_design(name, one.file.content):
        return False
    if _lacks_a_chapter(one, named):  # `_add_mydb` has dealt with it
        return False
    meant = chapter_meant(name, named), chapter_of(name, one.file.content, named)
    return not any(of and of.is_design for of in meant)


def _ask_which(
    mine: Submission, one: SubmittedFile, projects: Sequence[Exercise], answers: SavedAnswers
) -> Exercise | None:
    """Return the project that a person has named for this design, or ask for it. Raises UserError."""
    what, names = "/".join(one.file.path), [short_label(of.key) for of in projects]
    if what == one.upload.whole:  # under that name, we may ask whose it is
        what += ": project"
    if not (answer := answers.about(what, [one.file])):
        mine.doubts.pop(what, None)  # it has changed since it was ignored, but `ok` wouldn't be enough
        mine.unrecognized[what] = (
            f"{one.inside[-1]} doesn't say which exercise it's for: {listed(names, 'or')}"
        )
        return None
    if answer.casefold() == "ignore":
        one.result = "ignored"
        return None
    for of in projects:
        if _means(answer, of):
            return of
    raise UserError(f"{answers.path}: {what}, {answer}\nWrite {listed([*names, 'ignore'], 'or')}")


def _means(answer: str, of: Exercise) -> bool:
    return joined(answer) in map(joined, (short_label(of.key), str(of.key), of.label, of.piece, of.module))


def _other_handouts(mine: Submission, project: Exercise) -> set[Place]:
    """Return the folders of other teachers' projects, such as projects/rush with rush.toml in it."""
    found = set()
    for file in (one.file for one in mine.files if one.file.name != project.key):
        match file.path:
            case (*_, "projects", folder, name) if name == folder + PROJECT_ENDING:
                found.add(file.path[:-1])
    return found


def _piece_in(
    one: SubmittedFile, mine: Submission, named: Sequence[Exercise], answers: SavedAnswers
) -> Exercise | None:
    """Return the chapter that this file is the piece of. If there's none, note why."""
    file, name, path = one.file, one.inside[-1], "/".join(one.file.path)
    if file.skipped or file.is_folder:
        one.result = "not opened: a program added it" if file.skipped else "an empty folder"
        return None
    answer = answers.about(path, [file])
    if file.ours or answer.casefold() == "ignore":
        one.result = "kvlab's own" if file.ours else "ignored"
        return None
    if not answer and answers.last(path).casefold() == "ignore" and path != mine.student.label:
        mine.doubts[path] = f"{name} has changed since you ignored it. Answer `ignore` again, or `ok`"
    if file.data is None:
        one.result = f"not opened: it {file.problem}" if file.problem else "not opened"
        if file.problem and (ARCHIVE.search(name) or re.search(r"(?i)\.(py|7z|rar|gz|ipynb)\b", name)):
            mine.unrecognized[path] = f"{name} {file.problem}"
    elif _lacks_a_chapter(one, named):
        one.result = NO_CHAPTER
    elif not (chapter := chapter_of(name, file.data, named)):
        one.result = NO_EXERCISE
    elif ".py" in name.lower() or not syntax_error(file.data):
        return chapter
    else:  # such as Blackboard's receipt, or a mail
        one.result = NO_EXERCISE
        mine.unrecognized[path] = f"{name} has code of {chapter.piece}, but other text around it"
    return None


def _without_solution(mine: Submission, chapter: Exercise, found: list[SubmittedFile]) -> list[SubmittedFile]:
    """Leave out what `kvlab solution 3 > solution.py` has saved next to the student's own piece."""
    if (solution := chapter.solution_file) is None:
        return found
    has_own, kept = any(chapter_named(one.inside[-1]) for one in found), []
    for one in found:
        is_extra = has_own and not chapter_named(one.inside[-1])
        if is_extra and one.file.content.split() == solution.read_bytes().split():
            one.result = "kvlab's own"
            mine.notes.append(f"{one.inside[-1]} isn't graded, because it's kvlab's solution")
        else:
            kept.append(one)
    return kept


def _strays(mine: Submission, chapter: Exercise, pieces: list[SubmittedFile]) -> list[SubmittedFile]:
    """Return the files that we don't recognize, but that the student may have meant as this piece.

    In an attempt without any piece, that's every file. Next to a piece, a file is usually only a note.
    """
    known, attempts = {file.file.path for file in pieces}, {file.attempt for file in pieces}
    return [
        file
        for file in mine.files
        if file.file.path not in known
        and file.result not in ("ignored", "kvlab's own", "another assignment")
        and not (file.file.skipped or file.file.is_folder)
        and (file.attempt not in attempts or may_be_piece(file.inside[-1], chapter))
    ]


def _choose(
    mine: Submission,
    chapter: Exercise,
    found: list[SubmittedFile],
    strays: list[SubmittedFile],
    answers: SavedAnswers,
) -> None:
    """Take the versions of a piece from the last attempt in the last source that has work in it."""
    begun = [one for one in found if is_begun(one.file.content, chapter)] or found
    latest = max(one.attempt for one in begun)
    last = sorted((one for one in begun if one.attempt == latest), key=_rank)
    texts = mine.versions[chapter.key] = {}
    for one in last:
        one.chapter, one.result = chapter.key, ""
        texts.setdefault(one.file.content, "/".join(one.inside))
    if not _says(last[0], chapter):
        mine.notes.append(f"{last[0].inside[-1]} is graded as {chapter.piece}")
    if later := [one.file for one in (*found, *strays) if one.attempt > latest]:
        said = f"kvlab finds no work for it in the later {some_names(later)}"
        mine.notes.append(f"{chapter.piece} is from an earlier attempt. {said}")
    what = f"{mine.student.label}: {chapter.piece}"
    if len(last) > VERSIONS_MAX and not answers.is_ok(what, [one.file for one in last]):
        said = "If they are all this student's, answer `ok`. If not, give each student a folder"
        mine.doubts[what] = f"{len(last)} files have {chapter.piece}. {said}"
    for one in (one for one in found if not one.chapter):
        _supersede(mine, chapter, one, last[0], answers)


def _says(one: SubmittedFile, chapter: Exercise) -> bool:
    """Return whether the name of a file says that it's this piece."""
    return chapter_meant(one.inside[-1], [chapter]) == chapter


def _is_named(file: SubmittedFile, chapter: Exercise) -> bool:
    """Return whether the name says that it's this piece, even if it has lost its ending."""
    return chapter_meant(f"{file.inside[-1]}.py", [chapter]) == chapter


def _rank(one: SubmittedFile) -> tuple[bool, int, int]:
    """Order versions with equal points: ring (1).py, ring.py, old/ring.py, my_ring.py."""
    return not chapter_named(one.inside[-1]), -copy_number(one.inside[-1]), len(one.inside)


def _supersede(
    mine: Submission, chapter: Exercise, old: SubmittedFile, new: SubmittedFile, answers: SavedAnswers
) -> None:
    """Leave out an older attempt. Raises UserError if the sources may have two students with this name."""
    is_work = is_begun(old.file.content, chapter)
    old.result = OLDER_ATTEMPT if is_work else "not begun"
    if old.source != new.source and not mine.student.system:
        raise UserError(
            f"{mine.name} handed in {chapter.piece} twice, as {old.path} and as {new.path}. If these "
            "are two students, rename one folder. If not, remove one of the files"
        )
    if not is_work or old.file.data in mine.versions[chapter.key]:
        return
    if old.source != new.source:
        mine.notes.append(f"graded {new.path}, not {old.path}")
    elif "?" in old.upload.attempt + new.upload.attempt:
        said = "kvlab can't read the date of each attempt. Answer `ignore` for the older ones"
        mine.doubts |= {"/".join(either.file.path): said for either in (old, new)}
    elif chapter.is_design and _says(old, chapter) and not _is_named(new, chapter):
        what = "/".join(new.file.path)  # it may only be an experiment
        is_confirmed = _means(answers.given(what), chapter) or answers.is_ok(what, [new.file])
        if not is_confirmed:
            mine.doubts[what] = f"does {new.inside[-1]} replace {old.inside[-1]}? Answer `ok` or `ignore`"
