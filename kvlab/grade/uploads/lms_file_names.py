"""Parse the names that a learning management system, such as Canvas, gives to files and folders.

Invariant: one download comes from one system, and has one title. So no single name is a riddle.
"""

import contextlib
import json
import re
from collections import defaultdict
from datetime import datetime

import msgspec
from msgspec.structs import replace

from kvlab.grade.roster.lookup import NUMBERED, Names, Student, key_of
from kvlab.grade.uploads.archives import File, Place
from kvlab.text.prefix import common_prefix
from kvlab.text.textfile import text_of


class Upload(msgspec.Struct, frozen=True):
    """What the name of a file or a folder says."""

    whole: str = ""
    students: tuple[Student, ...] = ()
    name: str = ""
    """What the student called the file. "" for a folder."""
    late: bool = False
    attempt: str = ""
    """When it was handed in. A later time comes later in the alphabet. With "?", we can't read it."""
    number: int = 0
    """The number that Canvas gave to the file. What a student typed into its text box has none."""
    assignment: str = ""
    is_mixed: bool = False
    """It may have the work of several students."""
    is_team: bool = False
    """It may have more students than it names."""
    doubt: str = ""
    """Why its name may mean another student."""


Places = dict[Place, Upload]
_PATTERNS = {
    # Ann Doe_501_assignsubmission_file
    "moodle": r"(?P<who>.+?)(?:_(?P<id>\d+))?_assignsubmission_[a-z]+(?:_(?P<file>.*))?",
    # Chapter 3_adoe1_attempt_2026-12-20-10-00-00_ring.py
    "blackboard": r"(?P<who>.+?_.+?)_attempt_(?P<at>\d{4}(?:-\d\d){5})(?:_(?P<file>.+)|(?P<typed>\.txt))?",
    # 12345-67890 - Ann Doe - Dec 20, 2026 115 PM - ring.py
    "brightspace": r"(?P<id>\d+)-(?P<assignment>\d+) - (?P<who>.+?) - (?P<at>(?:(?! - ).)*\d{4}.*?)"
                   r"(?: - (?P<file>.+))?",
    # doeann_LATE_101_9001_ring.py
    "canvas": r"(?:LATE_)?(?:(?P<anon>anon_(?P<code>[^_]+))|(?P<who>\w+?)_(?:LATE_)?(?P<id>\d+))_"
              r"(?:(?P<upload>[1-9]\d{2,})_(?P<file>.+)|(?P<typed>(?:text|link)\.html))",
    "gradescope": r"(?P<who>submission_\d+)",
    # Doe_Ann_adoe1_4711
    "ilias": r"(?P<who>(?=.*[A-Z])[^_]+_.+_(?![A-Z][a-z]+_\d+$)[^_]+)_\d+",
    # Doe, Ann(adoe1)
    "sakai": r"(?P<who>.+, .+?)\((?P<id>[^()]+)\)",
}  # fmt: skip
"""The stricter ones come first: Blackboard's Lab_3_2026_adoe1_attempt also looks like Canvas."""
_ILIAS_LATE = re.compile(r"(?:Late Submission|Versp(?:ä|ae)tete Abgabe) - (.+)")
HANDED_IN, _DRAFTS = "Submitted files", "Working files"  # the two folders of Teams
GRADESCOPES = "submission_metadata.yml"
"""The list of students that comes with Gradescope's submissions."""


def read_download(files: list[File], names: Names) -> Places:
    """Decide which course system made these files, and return what it says. Empty if none did.

    The outermost names count. What's inside comes from a student, who could write another one's name.
    """
    for depth in range(1, max((len(file.path) for file in files), default=0) + 1):
        places = {file.path[:depth]: file for file in files if len(file.path) >= depth}
        if found := _system_of(places, has_list=bool(names)):
            return _read(*found, files, names)
        theirs = {place for place in places if names.find(Student(place[-1]))[0]}
        files = [file for file in files if file.path[:depth] not in theirs]
    return {}


def _system_of(places: dict[Place, File], *, has_list: bool) -> tuple[str, dict[Place, re.Match[str]]] | None:
    """Return the system that most of these names are from. Without a list, ILIAS and Sakai are folders."""
    others = {place for place, one in places.items() if one.name.lower().endswith(".py") or place != one.path}
    for system, pattern in _PATTERNS.items():
        found = {place: said for place in places if (said := re.fullmatch(pattern, place[-1]))}
        if len(found) > len(others - found.keys()) and (has_list or system not in ("ilias", "sakai")):
            return system, found
    return None


def _read(system: str, found: dict[Place, re.Match[str]], files: list[File], names: Names) -> Places:
    title = _title({said["who"] for said in found.values()}, files, names) if system == "blackboard" else ""
    lists = [file for file in files if system == "gradescope" and file.name == GRADESCOPES]
    groups = {(*one.path[:-1], name): every for one in lists for name, every in _submitters(one).items()}
    uploads = {}
    for place, match in found.items():
        said = defaultdict(str, match.groupdict(""))
        students = groups.get(place) or (_sender(system, said, title, names),)
        name = "the receipt" if said["typed"] == ".txt" else said["file"] or said["typed"]
        late = system == "canvas" and "LATE_" in place[-1].removesuffix(name)
        attempt = "late" if late else _time(said["at"])  # Canvas gives no time, and "" comes before "late"
        number = int(said["upload"] or 0)
        uploads[place] = Upload(place[-1], students, name, late, attempt, number, said["assignment"])
    return _for_ilias(uploads, files) if system == "ilias" else uploads


def _sender(system: str, said: dict[str, str], title: str, names: Names) -> Student:
    who, number = said["who"] or said["anon"], said["id"] or said["code"]
    if system == "blackboard":
        who = number = who.removeprefix(title) if title else who.partition("_")[2]
    elif system == "ilias":  # a name and a login can both have _ in them
        splits = [(who[: cut.start()], who[cut.end() :]) for cut in re.finditer("_", who)][:0:-1]
        who, number = next((one for one in splits if names.with_name(one[0])), splits[0])
    kind = system if system in NUMBERED and said["id"] else "login"
    return Student(who, (number,), system, (key_of(kind, number),)) if number else Student(who, (), system)


def _for_ilias(uploads: Places, files: list[File]) -> Places:
    """All files in `Team 701/` are the whole team's. A late one is `Late Submission - ring.py`."""
    teams: dict[Place, tuple[Student, ...]] = {}
    for place in (place for place in uploads if re.fullmatch(r"Team[ _]\d+", "".join(place[-2:-1]))):
        teams[place[:-1]] = (*teams.get(place[:-1], ()), *uploads[place].students)
    for place in (place for place in uploads if place[:-1] in teams):
        uploads[place] = replace(uploads[place], students=teams[place[:-1]], is_team=True)
    late = {}
    for file in files:
        folder = file.place_in(uploads)
        if folder and folder != file.path and (said := _ILIAS_LATE.fullmatch(file.path[len(folder)])):
            late[(*folder, said[0])] = replace(uploads[folder], name=said[1], late=True, attempt="late")
    return uploads | late


def without_drafts(files: list[File]) -> list[File]:
    """Leave out the drafts that Teams has next to what was handed in."""
    drafts = {(*one.path[: one.path.index(HANDED_IN)], _DRAFTS) for one in files if HANDED_IN in one.path}
    return [file for file in files if file.place_in(drafts) is None]


def versions(students: Places, files: list[File]) -> Places:
    """Return the attempts of each student whose files all lie as in Teams: Ann Doe/Lab 3/Version 2/."""
    found, others = {}, set()
    for file in files:
        folder = file.place_in(students)
        if folder and (said := re.match(r"([^/]+)/Version (\d+)/", "/".join(file.path[len(folder) :]))):
            upload = replace(students[folder], attempt=said[2].zfill(9), assignment=said[1])
            found[file.path[: len(folder) + 2]] = upload
        elif not file.is_folder:
            others.add(folder)
    return {place: upload for place, upload in found.items() if place[:-2] not in others}


def _title(whos: set[str], files: list[File], names: Names) -> str:
    """Return what Blackboard writes before each login: `Lab_3_` in Lab_3_nora_vale. Its receipts tell. Else,
    it's what all names begin with. One name alone can't show that: only numbers go with its first word."""
    receipts = [file.content for file in files if re.search(r"_attempt_[\d-]+\.txt$", file.name)]
    told = {login for one in receipts for login in re.findall(r"\((\S+)\)", text_of(one[:200]))}
    start = common_prefix(*whos)
    titles = [start[: cut.end()] for cut in re.finditer("_", start)]
    fits = {title: sum(who.removeprefix(title) in told for who in whos) for title in titles}
    if not any(fits.values()):
        titles = [title for title in titles if len(whos) > 1 or re.fullmatch(r"[^_]*(_\d+)*_", title)]
        fits = {title: sum(bool(names.with_id(who.removeprefix(title))) for who in whos) for title in titles}
    return max(titles if any(fits.values()) else titles[::-1], key=fits.__getitem__, default="")


def _time(text: str) -> str:
    """Return a time so that later ones come later in the alphabet. Brightspace writes 1:15 PM as 115 PM."""
    if not text or re.fullmatch(r"\d{4}(-\d\d){5}", text):
        return text
    text = re.sub(r"(\d\d)(\s[AP]M)?$", r":\1\2", text.replace(",", ""))
    for day in ("%b %d %Y", "%B %d %Y", "%d %b %Y", "%d %B %Y", "%Y-%m-%d"):
        with contextlib.suppress(ValueError):
            return datetime.strptime(text, f"{day} {'%I:%M %p' if text[-1] == 'M' else '%H:%M'}").isoformat()
    return f"?{text}"


def _submitters(file: File) -> dict[str, tuple[Student, ...]]:
    """Read submission_metadata.yml: the students of each folder. A group has several."""
    found: dict[str, tuple[Student, ...]] = {}
    blocks = r"(?m)^(\S.*):\n(?:  .*\n)*?  :submitters:\n((?:  [- ].*\n?)+)"
    for folder, block in re.findall(blocks, text_of(file.content)):
        for person in re.split(r"(?m)^  -", block)[1:]:
            said = {key: _unquoted(text) for key, text in re.findall(r"(?m)^(?: |    ):(\w+):(.*)", person)}
            ids = tuple(said[key] for key in ("sid", "email") if said.get(key))
            keys = tuple(key_of("ID", one) for one in ids)
            student = Student(said.get("name") or said.get("email") or folder, ids, "gradescope", keys)
            found[_unquoted(folder)] = (*found.get(_unquoted(folder), ()), student)
    return found


def _unquoted(text: str) -> str:
    """Take the quotes from a value of YAML."""
    if (text := text.strip()).startswith("'"):
        return text[1:-1].replace("''", "'")
    if text.startswith('"'):
        with contextlib.suppress(ValueError):
            return str(json.loads(re.sub(r"\\x(\w\w)", r"\\u00\1", text)))
    return "" if text in ("null", "~") else text.strip('"')
