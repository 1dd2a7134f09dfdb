"""Random classes from each course system: no wrong owner, no file is missing, and the four rules hold."""

from __future__ import annotations

import json
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from random import Random

import pytest

from kvlab.course.pieces import loader
from kvlab.grade.load_class import gather
from kvlab.grade.spreadsheet import as_csv
from tests.helpers.fake_grading import OUT, answer, asked, grade, packed, rows

pytestmark = pytest.mark.long

__all__ = ["grade"]  # a fixture

FIRST = ("Nora", "Ada Nora", "Ivo", "Ann", "Ann Marie", "José", "Lee")
LAST = ("Vale", "Lee", "Nora Vale", "O'Dea", "Müller", "Ann")
LOGINS = (
    "vale",
    "nora_vale",
    "ada_nora_vale",
    "3_vale",
    "lee",
    "ann-lee",
    "a_lee_2",
    "ann",
    "12",
    "nora.vale",
)
TITLES = ("Lab", "Lab_3_2026", "Lab_nora", "Chapter 3 - ring")
CLASSES = 45


@dataclass(frozen=True)
class Person:
    first: str
    last: str
    login: str
    number: int  # in the course system
    registry: int
    team: int
    is_listed: bool

    @property
    def name(self):
        return f"{self.first} {self.last}"

    @property
    def joined(self):
        return "".join(filter(str.isalpha, self.last + self.first)).lower()

    @property
    def email(self):
        return f"u{self.registry}@uni.example"


def people(random, *, ordinary, least=1):
    """Return a class. Its numbers of all kinds collide. Unless it's ordinary, so do its names."""
    count = random.randint(least, 8)
    names = [(random.choice(FIRST), random.choice(LAST)) for _ in range(count)]
    if ordinary:
        names = [(first, f"{last}{'abcdefgh'[place]}") for place, (first, last) in enumerate(names)]
    numbers = [random.sample(range(10, 20), count) for _ in range(2)]
    return [
        Person(
            *name,
            login,
            number,
            registry,
            random.randint(10, 13),
            ordinary or not place or random.random() < 0.7,
        )
        for place, (name, login, number, registry) in enumerate(
            zip(names, random.sample(LOGINS, count), *numbers, strict=True)
        )
    ]


def brightspace_time(at):
    return f"{at:%b} {at.day}, {at.year} {at.hour % 12 or 12}{at:%M %p}"


PATHS = {
    "canvas": lambda one, at, title: f"{one.joined}_{one.number}_9{one.number}0_ring.py",
    "moodle": lambda one, at, title: f"{one.name}_{one.number}_assignsubmission_file/ring.py",
    "moodle with groups": lambda one, at, title: f"Team {one.team}_{one.team}_assignsubmission_file/ring.py",
    "blackboard": lambda one, at, title: f"{title}_{one.login}_attempt_{at:%Y-%m-%d-%H-%M-%S}_ring.py",
    "brightspace": lambda one, at, title: f"{one.number}-551 - {one.name} - {brightspace_time(at)}/ring.py",
    "gradescope": lambda one, at, title: f"export/submission_{one.team}/ring.py",
    "github": lambda one, at, title: f"chapter-3-{one.login}/chapters/03_ring/ring.py",
    "ilias": lambda one, at, title: f"{one.last}_{one.first}_{one.login}_{one.number}/ring.py",
    "sakai": lambda one, at, title: f"{title}/{one.last}, {one.first}({one.login})/Attachments/ring.py",
}  # fmt: skip
ANY_LIST = "Name,Username,Student ID,Email", lambda one: [one.name, one.login, one.registry, one.email]
LISTS = {
    "canvas": ("Student,ID,SIS User ID,SIS Login ID,Section",
               lambda one: [f"{one.last}, {one.first}", one.number, one.registry, one.email, "A"]),
    "moodle": ("Identifier,Full name,Email address,Status,Grade,Maximum grade",
               lambda one: [f"Participant {one.number}", one.name, one.email, "Submitted", "", "18.00"]),
    "moodle with groups": ("Identifier,Full name,Email address,Status,Group,Grade,Maximum grade",
               lambda one: [f"Student {one.number}", one.name, one.email, "", f"Team {one.team}", "", 9]),
    "blackboard": ("Last Name,First Name,Username,Student ID,Email,Last Access,Availability",
               lambda one: [one.last, one.first, one.login, one.registry, one.email, "", "Yes"]),
    "brightspace": ("OrgDefinedId,Last Name,First Name,Email,End-of-Line Indicator",
               lambda one: [f"#{one.registry}", one.last, one.first, one.email, "#"]),
    "github": ("Name,github_username,Email", lambda one: [one.name, one.login, one.email]),
}  # fmt: skip


def class_list(system, everyone):
    heads, row = LISTS.get(system, ANY_LIST)
    return as_csv([heads.split(","), *map(row, everyone)]).decode()


def download(system, everyone, random):
    """Return the files, and the text of each student's last attempt."""
    title, files, last = random.choice(TITLES), {}, {}
    for one in everyone:
        minutes = random.sample(range(2 * 24 * 60), 3 if system in ("blackboard", "brightspace") else 1)
        for at in sorted(datetime(2026, 9, 30) + timedelta(minutes=minute) for minute in minutes):
            path = PATHS[system](one, at, title)
            files[path] = last[one] = f"# {path}"
            if system == "blackboard":
                files[path.replace("_ring.py", ".txt")] = (
                    f"Name: {one.name} ({one.login})\nAssignment: {title}"
                )
    if system == "gradescope":
        files["export/submission_metadata.yml"] = "".join(
            f"submission_{team}:\n  :submitters:\n"
            + "".join(
                f"  - :name: {one.name}\n    :sid: '{one.registry}'\n    :email: {one.email}\n"
                for one in everyone
                if one.team == team
            )
            for team in sorted({one.team for one in everyone})
        )
    return dict(random.sample(list(files.items()), len(files))), last


@pytest.mark.corpus
@pytest.mark.parametrize("system", PATHS)
def test_each_file_is_with_its_student_or_is_a_question(system, tmp_path):
    questions = 0
    for seed in range(CLASSES):
        random, ordinary = Random(seed), seed % 3 == 0
        everyone = people(random, ordinary=ordinary)
        listed, teams = (
            [one for one in everyone if one.is_listed],
            system in ("gradescope", "moodle with groups"),
        )
        absent = random.choice(everyone)
        there = [
            one for one in everyone if (one.team != absent.team if teams else one is not absent)
        ] or everyone
        if system == "brightspace":  # it has only names: the namesake of an absent student looks like them
            words = [sorted(one.name.split()) for one in listed if one not in there]
            there = [
                one for one in there if one.is_listed or sorted(one.name.split()) not in words
            ] or everyone
        files, last = download(system, there, random)
        (tmp_path / "class.zip").write_bytes(packed(files))
        (tmp_path / "list.csv").write_text(class_list(system, listed), encoding="utf-8")

        found = gather([tmp_path / "class.zip", tmp_path / "list.csv"], [3])
        unsure = [one for one in found.submissions if one.doubts]
        assert not (ordinary and unsure), seed
        in_question = {one.pieces[3].decode() for one in unsure}
        for person, mine in zip(listed, found.submissions, strict=False):
            assert person.email in mine.student.ids, seed
            got = mine.pieces[3].decode() if mine.pieces else None
            assert got == last.get(person) or (got is None and last[person] in in_question), seed
        assert all(one.doubts for one in found.submissions[len(listed) :]), seed
        fates = [*found.ownerless, *(fate for one in found.submissions for fate in one.files)]
        assert {fate.path.partition(": ")[2] for fate in fates} == files.keys(), seed
        questions += bool(unsure)
    assert 0 < questions < CLASSES * 2 / 3


def test_later_minute_of_brightspace_always_counts(tmp_path):
    """Its names have no colon and no leading zero: 959 AM, 1000 AM, 1259 PM, 100 PM."""
    minutes = [60 * hour + minute for hour in range(24) for minute in (0, 1, 9, 10, 59)]
    day = [datetime(2026, 12, 31) + timedelta(minutes=minute) for minute in (*minutes, 24 * 60)]
    files = {
        f"{number}-551 - S{number} - {brightspace_time(at)}/ring.py": f"# {attempt}"
        for number in range(len(minutes))
        for attempt, at in enumerate(day[number : number + 2])
    }
    (tmp_path / "class.zip").write_bytes(packed(files))
    found = gather([tmp_path / "class.zip"], [3]).submissions
    assert [(list(one.versions[3]), one.doubts) for one in found] == [([b"# 1"], {})] * len(minutes)


# -- the four rules ------------------------------------------------------------------------------

ALONE = [system for system in PATHS if system not in ("gradescope", "moodle with groups")]
"""The systems in which each student has files of their own."""
AT = datetime(2026, 9, 30, 15, 40)
SHAPES = ("{0.name}/ring.py", "{0.last}_{0.first}.py", "ring - {0.name}.py", "hw3_{0.registry}/kv/ring.py")
RING = "".join(f"def {name}(): ...\n" for name in sorted(loader.chapter(3).required_names))


def work_of(system, one, random):
    """Return some pieces, also starters and that of the optional chapter."""
    path, files = PATHS[system](one, AT, "Lab"), {}
    for chapter in map(loader.chapter, [3, *random.sample([1, 2, 10], random.randint(0, 3))]):
        is_begun = chapter.number == 3 or random.random() < 0.5
        text = f"a = {one.number} #{random.randint(1, 9)}" if is_begun else chapter.starter.read_text("utf-8")
        files[path.replace("ring.py", chapter.piece)] = text
    return files


def numbers(done, system):
    """Return the points of each student: in the output, and in the files to import."""
    found = {
        one["student"]: [one["chapters"], one["total"]] for one in map(json.loads, done.stdout.splitlines())
    }
    if system == "moodle" and (OUT / "moodle.csv").exists():
        for _, name, _, _, points, _ in rows(OUT / "moodle.csv")[1:]:
            found[name].append(points)
    return found


@pytest.mark.corpus
@pytest.mark.parametrize("system", ALONE)
def test_no_number_of_a_student_depends_on_the_files_of_another(system, grade):
    random = Random(system)
    everyone = people(random, ordinary=True, least=4)[:4]
    work = {one: work_of(system, one, random) for one in everyone}
    seen = {}
    for some in (everyone, everyone[:2], everyone[2:], everyone[1:3]):
        files = {name: text for one in some for name, text in work[one].items()}
        found = numbers(grade(files, class_list(system, everyone), "--json"), system)
        for one in some:
            mine = found[f"{one.last}, {one.first}" if system == "canvas" else one.name]
            assert "3" in mine[0]
            assert "10" not in mine[0]
            assert all(seen.setdefault((one, at), number) == number for at, number in enumerate(mine))


@pytest.mark.corpus
@pytest.mark.parametrize("system", ALONE)
def test_answer_holds_until_a_file_of_its_question_changes(system, grade):
    random = Random(system)
    stranger, absent, *others = people(random, ordinary=True, least=3)[:3]
    files = {PATHS[system](one, AT, "Lab"): "a = 1 #3" for one in (stranger, *others)}
    first, second = files
    listed = class_list(system, [absent, *others])
    grade(files, listed)
    answer(absent.email)
    assert grade(files | {second: "a = 2 #4"}, listed).exit_code == 0
    for name in (first, first.replace("ring.py", "ring-1.py")):
        assert grade(files | {name: "a = 2 #4"}, listed).exit_code == 1
        assert (len(asked()), rows(OUT / "table.csv")[1][2]) == (1, "")


def test_folder_or_file_with_a_whole_name_or_an_id_is_that_students_whatever_lies_next_to_it(tmp_path):
    for seed in range(CLASSES):
        random = Random(seed)
        everyone = [replace(one, registry=f"1MI06001{one.registry}") for one in people(random, ordinary=True)]
        around = random.choice(["", "Lab 3/", "Lab 3/Lab 3/"])
        files = {around + random.choice(SHAPES).format(one): f"{RING}# {one.email}" for one in everyone}
        strays = random.sample(["ring.py", "coco/ring.py", "ring_final.py"], random.randint(0, 3))
        (tmp_path / "class.zip").write_bytes(packed(files | {around + name: RING for name in strays}))
        (tmp_path / "list.csv").write_text(class_list("", everyone), encoding="utf-8")
        found = gather([tmp_path / "class.zip", tmp_path / "list.csv"], [3])
        got = [list(one.versions.get(3, ())) for one in found.submissions[: len(everyone)]]
        assert (got, len(found.questions)) == ([[text.encode()] for text in files.values()], len(strays)), (
            seed
        )


@pytest.mark.corpus
@pytest.mark.parametrize("system", ALONE)
@pytest.mark.parametrize("cause", ["another list", "another chapter", "most are missing"])
def test_one_cause_is_one_question_and_gives_no_file_to_import(cause, system, grade):
    everyone = people(Random(system), ordinary=True, least=6)
    there = everyone[:2] if cause == "most are missing" else everyone[1:]
    files = {PATHS[system](one, AT, "Lab"): "a = 1 #3" for one in there}
    listed = class_list(system, everyone[:1] if cause == "another list" else everyone)
    done = grade(files, listed, "--chapter", "1" if cause == "another chapter" else "3", "--out", str(OUT))
    assert (done.exit_code, len(asked())) == (1, 1)
    written = {path.stem for path in OUT.glob("*.*")}
    assert written == {".gitignore", "answers", "class", "corrections", "files", "seed", "table"}
