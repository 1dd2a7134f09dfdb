"""Project: what its file says. docs/own-project.md explains it.

Ours are in chapters/projects/ and chapters/cases/.
"""

from __future__ import annotations

import re
from enum import StrEnum
from functools import partial
from pathlib import Path
from typing import Annotated, Literal

import msgspec
from msgspec import Meta

from kvlab.course.chapters import ExerciseHint
from kvlab.course.projects import starters
from kvlab.course.projects.attacks.schema import AttackSpec
from kvlab.course.projects.toml_errors import Mistake, Text, read_file
from kvlab.errors import UserError, listed
from kvlab.promises import BACK, LINEAR, SAME, SIBLINGS, Fault
from kvlab.script.find_demos import chapters_folder

FORMAT = 3
"""A file may name it: `format = 3`. 2 adds casts, siblings and two trials, and 3 a cast's `seed`."""

OURS = ("always-open", "too-big", "gift-card")
CASES = (
    "stale-cache", "all-gone", "moving-day", "two-disks", "never-agree",
    "dropped-write", "still-down", "two-owners", "zombie",
)  # fmt: skip
"""One for each chapter, from the first on."""
MYDB = tuple(f"mydb-{chapter}" for chapter in range(1, 10))
"""The reader's own database after each chapter: see course/mydb/."""
GROWS = "mydb-grows"
"""The optional step of the finale. It belongs to no chapter's Build, and is graded only if it's named."""
MYDB_STEPS = (*MYDB, GROWS)
"""All files of the reader's database. Each begins as a copy of the one before."""

Ms = Annotated[int, Meta(ge=1, le=10_000)]
Seconds = Annotated[int, Meta(ge=0, le=30)]
Percent = Annotated[int, Meta(ge=1, le=100)]
Count = Annotated[int, Meta(ge=0)]
Promise = Literal[
    "linearizable", "convergence", "read-your-writes", "monotonic-reads", "no-lost-writes", "no-resurrection",
    "all-siblings",
]  # fmt: skip


class CheckKind(StrEnum):
    """What a check does."""

    ANSWERS = "answers"
    SHARES = "shares"
    PAYS = "pays"
    RESTART = "restart"
    AWAY = "away"
    RETURNS = "returns"
    ALONE = "alone"
    CUT_AND_RESTART = "cut-and-restart"
    CUT_AND_DEATH = "cut-and-death"
    BAD_NETWORK = "bad-network"
    CLOCKS = "clocks"
    SURVIVORS = "survivors"
    LAST_COPY = "last-copy"
    HALF_WRITE = "half-write"
    CUT_OFF = "cut-off"
    TAKEOVER = "takeover"
    SECOND_FAULT = "second-fault"
    LATE_COPY = "late-copy"
    OLD_VALUE = "old-value"
    SAME_VALUES = "same-values"
    SAME_PAYMENTS = "same-payments"
    LONG_OUTAGE = "long-outage"
    ONE_RESTART = "one-restart"
    WRITE_IN_REPAIR = "write-in-repair"
    SCENARIO = "scenario"
    RANDOM = "random"
    DATA = "data"
    FREES = "frees"
    IDLE = "idle"
    MESSAGES = "messages"
    TIME = "time"


FAULTS = {
    CheckKind.AWAY: (Fault.DEATH, Fault.PARTITION, Fault.PAUSE),
    CheckKind.RETURNS: (Fault.RESTART, Fault.PARTITION, Fault.PAUSE),
    CheckKind.RANDOM: tuple(fault for fault in Fault if fault is not Fault.CHANGE),
}
"""The trials that take `faults`, and which."""

NUMBERS = {
    CheckKind.DATA: ("data_percent",),
    CheckKind.IDLE: ("idle_messages",),
    CheckKind.MESSAGES: ("messages",),
    CheckKind.TIME: ("best_ms", "worst_ms"),
}
"""The budgets that a trial needs. They have no default."""

OPEN_ONLY = (CheckKind.ALONE, CheckKind.BAD_NETWORK, CheckKind.SURVIVORS, CheckKind.WRITE_IN_REPAIR)
"""No store with a majority can pass them."""
SWITCHES = {CheckKind.PAYS: "cas", CheckKind.SAME_PAYMENTS: "cas"} | dict.fromkeys(OPEN_ONLY, "always_open")
TAKE_AWAY = (CheckKind.AWAY, CheckKind.RETURNS, CheckKind.LAST_COPY)
LINEAR_ONLY = (
    CheckKind.HALF_WRITE, CheckKind.CUT_OFF, CheckKind.TAKEOVER, CheckKind.SECOND_FAULT,
    CheckKind.LATE_COPY, CheckKind.OLD_VALUE,
)  # fmt: skip

MOVES = (Fault.DELAY, Fault.LOSS, Fault.DUPLICATION, Fault.RESTART)
"""The faults that the opponent can add to a cast."""

FINE_PRINT = """
**The fine print.** Write one `kvlab.Node` in `{piece}`. We run it on {nodes} servers, in the simulator.
A call between them waits {timeout_ms} ms, unless you say otherwise. If you raise `kvlab.Failed`, no read may
ever find that write. We ignore your `promises` and `survives`. A check ends your code after {steps} steps,
or after {stretch} without an `await`. A call of a function or a turn of a loop is one step, and an `await` or
a message is {wait_steps}.
"""
FINE_PRINT_OF_A_CASE = """
**The fine print.** We run your `{piece}` on {nodes} servers, in the simulator, also with other keys and
values. There, a call waits at most {timeout_ms} ms for its answer. Is it homework? You get points once your
file passes a check that it failed at first.
"""
WAIT_STEPS = 25
STRETCHES = 50
"""Code may use one in this many of a check's steps at a stretch. So an endless loop ends within a second."""

_STARTER = '''"""{title}. Read the letter first: it says what the shop needs."""

import kvlab


class Shop(kvlab.Node):
    async def put(self, key, value{context}):
        raise NotImplementedError

    async def get(self, key):
        raise NotImplementedError
'''
_DELETE = """
    async def delete(self, key{context}):
        raise NotImplementedError
"""
_CAS = """
    async def cas(self, key, old, new):
        raise NotImplementedError
"""


class CheckSpec(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One check of a project's ladder. It's worth one point."""

    name: str
    rule: Text
    trial: CheckKind
    main: bool = False
    """It's a part of the main promise. If it fails, a piece gets less than half of the points."""
    faults: tuple[Fault, ...] = ()
    away: Annotated[int, Meta(ge=1)] = 1
    """How many servers a fault takes away at once."""
    seeds: Annotated[int, Meta(ge=1, le=100)] = 1
    """How many seeds the fuzzer tries, or how often a scenario gets other keys and values."""
    also: tuple[CheckKind, ...] = ()
    """More trials that the check must pass. They take no settings of their own."""
    scenario: str = ""
    vary: bool | None = None
    """The scenario also runs with other keys and values. None: it does if the project has a starter."""


class Written(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """All that a project's file can say."""

    title: Text
    piece: str
    letter: Text
    promises: tuple[Promise, ...]
    checks: Annotated[tuple[CheckSpec, ...], Meta(min_length=1, max_length=100)]
    casts: Annotated[tuple[AttackSpec, ...], Meta(max_length=100)] = ()
    needs_line: str = ""
    """What the shop needs, as a list of projects says it."""
    chapters: tuple[int, ...] = ()
    hints: tuple[ExerciseHint, ...] = ()
    starter: str = ""
    """The file of a design to begin with."""
    level: str = ""
    """The file of a level, in which the player breaks the starter."""
    after: str = ""
    """What the reader gets to read when all checks pass."""
    cas: bool = False
    always_open: bool = False
    """Every running server must answer. Otherwise, only those that are connected to a majority."""
    nodes: Annotated[int, Meta(ge=3, le=9)] = 5
    replicas: Annotated[int, Meta(ge=1, le=9)] | None = None
    """The fewest servers that a design may name for a key. None: all with `convergence`, or else one."""
    timeout_ms: Ms = 200
    ok_percent: Percent = 95
    answer_ms: Ms = 100
    recover_s: Seconds = 3
    agree_s: Seconds = 5
    loss_percent: Annotated[int, Meta(ge=0, le=100)] = 30
    skew_s: Annotated[int, Meta(ge=1, le=3600)] = 60
    hop_ms: Ms = 20
    free_s: Annotated[int, Meta(ge=1, le=600)] = 60
    notes_bytes: Count = 200
    data_percent: Percent | None = None
    idle_messages: Count | None = None
    messages: Count | None = None
    best_ms: Ms | None = None
    worst_ms: Ms | None = None
    steps: Annotated[int, Meta(ge=1000, le=10**9)] = 50_000_000

    @property
    def deletes(self) -> bool:
        """Return whether the node must have `delete`."""
        deleting = re.compile(r"^[ \t]*(at +\S+ +|then +|begin +)?del\s", re.MULTILINE)
        texts = [check.scenario for check in self.checks]
        texts += [text for cast in self.casts for text in (cast.setup, cast.scenario, cast.ending)]
        frees = any(CheckKind.FREES in (check.trial, *check.also) for check in self.checks)
        return BACK in self.promises or frees or any(map(deleting.search, texts))

    @property
    def has_siblings(self) -> bool:
        return SIBLINGS in self.promises

    @property
    def features(self) -> tuple[str, ...]:
        """What a scenario may expect of each design, besides reads, writes and deletes."""
        asked = {"conditions": self.cas, "contexts": self.has_siblings}
        return tuple(feature for feature, is_asked in asked.items() if is_asked)

    @property
    def replicas_min(self) -> int:
        return self.replicas or (self.nodes if SAME in self.promises else 1)

    def varies(self, check: CheckSpec) -> bool:
        """Return whether this check has a scenario that also runs with other keys and values."""
        is_wanted = bool(self.starter) if check.vary is None else check.vary
        return is_wanted and bool(check.scenario)


class Project(Written, frozen=True, kw_only=True):
    """A project, with the numbers filled into its texts."""

    path: Path
    fine_print: str
    starter_text: str
    starter_file: Path | None = None
    level_file: Path | None = None

    @property
    def name(self) -> str:
        return self.path.stem

    @property
    def named_files(self) -> list[Path]:
        return [file for file in (self.starter_file, self.level_file) if file is not None]

    @property
    def check_names(self) -> list[str]:
        return [check.name for check in self.checks]

    @property
    def points(self) -> int:
        return len(self.checks)

    @property
    def idea(self) -> tuple[str, ...]:
        return tuple(check.name for check in self.checks if check.main)


def projects() -> dict[str, Project]:
    """Return our projects by name, the easiest first."""
    return {name: find(name) for name in OURS}


def find(name_or_path: str | Path) -> Project:
    """Return one of our projects, or the one in this file. Raises UserError."""
    if name_or_path in OURS:
        path = chapters_folder() / "projects" / f"{name_or_path}.toml"
    elif name_or_path in CASES:
        path = chapters_folder() / "cases" / name_or_path / f"{name_or_path}.toml"
    elif (path := Path(name_or_path).expanduser().absolute()).suffix.lower() != ".toml":
        raise UserError(
            f"there is no project {name_or_path}. Choose one of {', '.join(OURS)}, or a .toml file"
        )
    finish = partial(_project, path=path, is_ours=name_or_path in CASES)
    return read_file(path, Written, finish, newest=FORMAT)


def _project(written: Written, path: Path, *, is_ours: bool) -> Project:
    _check_whole(written)
    for index, check in enumerate(written.checks):
        _validate_spec(written, index)
        if check.scenario and not is_ours:  # it needs the simulator, and most commands read all our cases
            _check_scenario(written, index)
    for index in range(len(written.casts)):
        _check_cast(written, index)
        if not is_ours:
            _check_lines_of_cast(written, index)
    fields = msgspec.structs.asdict(written)
    numbers = {name: f"{of:,}" for name, of in fields.items() if type(of) is int}

    def filled(text: str, *place: str | int) -> str:
        def number(found: re.Match[str]) -> str:
            if found[1] not in numbers:
                raise Mistake(place, f"{found[0]} isn't one of this project's numbers: {', '.join(numbers)}")
            return numbers[found[1]]

        return re.sub(r"(?<!\{)\{(\w+)\}", number, text).replace("{{", "{").replace("}}", "}").strip()

    stretch = f"{written.steps // STRETCHES:,}"
    form = FINE_PRINT_OF_A_CASE if written.starter else FINE_PRINT
    fine_print = form.format(piece=written.piece, wait_steps=WAIT_STEPS, stretch=stretch, **numbers)
    for name in ("letter", "needs_line", "after"):
        fields[name] = filled(fields[name], name)
    fields["checks"] = tuple(
        msgspec.structs.replace(check, rule=filled(check.rule, "checks", index, "rule"))
        for index, check in enumerate(written.checks)
    )
    fields["hints"] = tuple(
        ExerciseHint(hint.title, filled(hint.text, "hints", index, "text"))
        for index, hint in enumerate(written.hints)
    )
    if written.starter:
        fields["starter_file"] = starters.named_file(path, "starter", written.starter, ".py")
    if written.level:
        fields["level_file"] = starters.named_file(path, "level", written.level, ".toml")
    text = starters.starter_in(fields["starter_file"]) if written.starter else _empty_node(written)
    return Project(**fields, path=path, fine_print=fine_print.strip(), starter_text=text)


def _empty_node(written: Written) -> str:
    title = written.title.replace("\\", "").replace('"', "'")
    text = _STARTER + (_DELETE if written.deletes else "") + (_CAS if written.cas else "")
    return text.format(title=title, context=", context" if written.has_siblings else "")


def _check_whole(written: Written) -> None:
    if not re.fullmatch(r"[A-Za-z]\w*\.py", written.piece, re.ASCII):
        raise Mistake(("piece",), "expected a file's name without a folder, such as gift_card.py")
    if written.level and not written.starter:
        raise Mistake(("level",), 'a level needs a design to break. Name one: starter = "starter.py"')
    if not written.promises:
        raise Mistake(("promises",), f"expected at least one, such as {LINEAR}, or any read would be right")
    if LINEAR not in written.promises and SAME not in written.promises and not written.starter:
        raise Mistake(("promises",), f"expected {LINEAR} or {SAME} among them, or any read would be right")
    if written.always_open and LINEAR in written.promises:
        raise Mistake(("always_open",), f"no store is {LINEAR} and also answers on both sides of a cut")
    if written.has_siblings and LINEAR in written.promises:
        raise Mistake(("promises",), f"with {SIBLINGS}, a key has several values. That isn't {LINEAR}")
    if written.has_siblings and not any(map(_judges_siblings, written.checks)):
        how = f"Add one with the trial {CheckKind.RANDOM}, or a scenario with `check {SIBLINGS}`"
        raise Mistake(("promises",), f"no check would notice a lost sibling. {how}")
    if written.replicas_min > written.nodes:
        raise Mistake(("replicas",), f"expected at most {written.nodes}, because there are no more servers")
    if written.cas and LINEAR not in written.promises:
        raise Mistake(("cas",), f"`cas` needs {LINEAR} among the promises")


def _judges_siblings(check: CheckSpec) -> bool:
    return check.trial is CheckKind.RANDOM or bool(re.search(rf"check\s+{SIBLINGS}", check.scenario))


def _validate_spec(written: Written, index: int) -> None:
    check = written.checks[index]
    allowed = FAULTS.get(check.trial, ())
    most_away = written.nodes - 1 if written.always_open else (written.nodes - 1) // 2

    def mistake(field: str, what: str) -> Mistake:
        return Mistake(("checks", index, field), what)

    if not re.fullmatch(r"[a-z][a-z0-9_]*", check.name):
        raise mistake("name", "expected small letters, digits and _, such as survives_a_cut")
    if check.name in [earlier.name for earlier in written.checks[:index]]:
        raise mistake("name", f"an earlier check is called {check.name} too")
    if set(check.faults) - set(allowed) or (
        check.trial in (CheckKind.AWAY, CheckKind.RETURNS) and not check.faults
    ):
        takes = f"some of these faults: {', '.join(allowed)}" if allowed else "no faults"
        raise mistake("faults", f"the trial {check.trial} takes {takes}")
    if check.away != 1 and check.trial not in TAKE_AWAY:
        raise mistake("away", f"only the trials {listed(TAKE_AWAY)} take this")
    if check.away > most_away:
        raise mistake("away", f"at most {most_away} of the {written.nodes} servers can be away")
    if check.vary is not None and check.trial is not CheckKind.SCENARIO:
        raise mistake("vary", f"only the trial {CheckKind.SCENARIO} takes this")
    if check.seeds != 1 and check.trial is not CheckKind.RANDOM and not written.varies(check):
        raise mistake("seeds", f"only the trial {CheckKind.RANDOM} takes this, and a scenario with `vary`")
    if bool(check.scenario) != (check.trial is CheckKind.SCENARIO):
        raise mistake("scenario", f"the trial {CheckKind.SCENARIO} needs this, and no other takes it")
    for field, trial in [("trial", check.trial), *(("also", trial) for trial in check.also)]:
        if field == "also" and trial in (*FAULTS, CheckKind.SCENARIO):
            raise mistake(field, f"{trial} has settings of its own, so it needs a check of its own")
        if trial in SWITCHES and not getattr(written, SWITCHES[trial]):
            raise mistake(field, f"{trial} needs `{SWITCHES[trial]} = true` at the top of the file")
        if trial in LINEAR_ONLY and LINEAR not in written.promises:
            raise mistake(field, f"{trial} needs {LINEAR} among the promises")
        for number in NUMBERS.get(trial, ()):
            if getattr(written, number) is None:
                raise mistake(field, f"{trial} needs a number for `{number}` at the top of the file")


def _check_scenario(written: Written, index: int) -> None:
    from kvlab.course.projects.teacher_scenario import problem_in  # a list of projects needs no simulator

    check = written.checks[index]
    if problem := problem_in(check.scenario, written.nodes, written.features, varies=written.varies(check)):
        raise Mistake(("checks", index, "scenario"), problem[1], inner_line=problem[0])


def _check_cast(written: Written, index: int) -> None:
    cast = written.casts[index]
    names = [check.name for check in written.checks]
    nodes = [f"n{number}" for number in range(1, written.nodes + 1)]
    if cast.check not in names:
        raise Mistake(("casts", index, "check"), f"expected the name of a check: {', '.join(names)}")
    if set(cast.faults) - set(MOVES):
        what = f"the opponent takes some of these faults: {', '.join(MOVES)}. Write others as lines"
        raise Mistake(("casts", index, "faults"), what)
    if set(cast.turns) - set(nodes) or len(set(cast.turns)) < len(cast.turns):
        raise Mistake(("casts", index, "turns"), f"expected some of {', '.join(nodes)}, each at most once")


def _check_lines_of_cast(written: Written, index: int) -> None:
    from kvlab.course.projects.attacks.scenario import problem_in  # a list of projects needs no simulator

    if problem := problem_in(written.casts[index], written.nodes, written.features):
        part, line, what = problem
        raise Mistake(("casts", index, part), what, inner_line=line)
