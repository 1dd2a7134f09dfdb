"""Write the site's reference pages (PAGES) from the program itself: python -m kvlab.web.publish.reference"""

from __future__ import annotations

import inspect
import json
import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path

import click

from kvlab import stages
from kvlab.check.promises import GUARANTEES
from kvlab.cli import GROUPS, main
from kvlab.cli.options import OPTIONS
from kvlab.config import NODES_MAX, ClusterConfig
from kvlab.core import ledger
from kvlab.course import workspace_zip
from kvlab.course.chapters import chapters
from kvlab.course.exercises import our_cases, our_mydb, our_projects
from kvlab.design import node_host, rpc, tasks
from kvlab.design.contexts import validate
from kvlab.design.examples import AFTER_CHAPTER, UNFINISHED
from kvlab.design.examples import EXAMPLES as EXAMPLE_DESIGNS
from kvlab.errors import listed
from kvlab.grade.uploads import archives
from kvlab.lab.drivers import replay
from kvlab.script import token_reader
from kvlab.script.commands import USAGE, kind_of
from kvlab.script.conditions import CONDITIONS
from kvlab.script.demos import demos
from kvlab.script.help import EXPLAINED, NODE
from kvlab.settings import SETTINGS
from kvlab.stages import STAGES
from kvlab.text import textfile
from kvlab.usercode import guard
from kvlab.web.publish.demos import page as demo_page
from kvlab.web.publish.dynamo_steps import step_file
from kvlab.web.publish.fault_tables import with_changes
from kvlab.web.publish.path_pages import chapters_page, lessons_template, path_script
from kvlab.world.process import child
from kvlab.world.process.resp import parser as resp_parser
from kvlab.world.process.resp import server
from kvlab.world.process.resp import session as resp_session

DOCS = Path(__file__).parents[3] / "docs"

EXAMPLES = {
    "Start": {"cluster": "cluster stage=5 nodes=6 r=1 w=1"},
    "Read and write": {
        "put": "put cart:42 milk via n1",
        "get": "get cart:42",
        "del": "del cart:42",
        "begin": "begin put cart:42 bread as ann",
        "quorum": "quorum r=1 w=1",
        "load": "load 200/s for 10s reads=80%",
    },
    "Break something": {
        "kill": "kill cart:42#1",
        "blackout": "blackout n3",
        "backup": "backup n3",
        "restart": "restart n3 empty",
        "pause": "pause n2",
        "resume": "resume n2",
        "partition": "partition n1 n2 | n3 n4 n5",
        "cut": "cut from n1 to n2",
        "heal": "heal",
        "slow": "slow n1 n2 80ms+-20ms",
        "lose": "lose n1 10%",
        "duplicate": "duplicate n1 n2 50%",
        "hold": "hold Keep from n1 to n2 for 5ms as old",
        "release": "release old",
        "inbox": "inbox Keep Fetch",
        "deliver": "deliver Keep from n2 to n1",
        "repeat": "repeat Keep from n2 to n1",
        "message": "message n1.0.7 lost",
        "skew": "skew n2 -1m",
        "rot": "rot cart:42 at n3",
        "elect": "elect n2",
    },
    "Change the cluster": {"add": "add n6", "remove": "remove n2"},
    "Wait and check": {
        "wait": "wait until n1 sees n3 = failed within 10s",
        "expect": "expect get cart:42 = milk",
        "check": "check no-lost-writes",
        "at": "at 120ms kill n2",
        "then": "then wait for Voted from n2 to n3",
    },
    "Talk to an audience": {
        "say": 'say "Ann adds milk."',
        "show": "show ring of cart:42",
        "predict": 'predict "Is the milk still there?" = "Yes, on n4."',
    },
}
"""The commands of a scenario in the order of the page, each with an example."""

OF_A_CLUSTER = {setting.field for setting in OPTIONS}
"""The options that several commands share. The page lists them once."""


def code(*lines: str) -> str:
    return "\n".join(("```text", *lines, "```"))


def defined(terms: Iterable[tuple[str, str]]) -> str:
    """Return a definition list. Unlike a table, it fits a phone."""
    return "\n\n".join(f"`{term}`\n:   {meaning}" for term, meaning in terms)


def cluster_settings() -> Iterator[tuple[str, str]]:
    for setting in SETTINGS:
        default = getattr(ClusterConfig(stage=1), setting.field)
        shown = f" Default: {kind_of(setting).write(default)}." if default is not None else ""
        yield f"{setting.name}={setting.example}", setting.help + shown


def scenario_command(name: str, example: str) -> Iterator[str]:
    shorter = {"cluster": "cluster stage=N [OPTION=VALUE]...", "check": "check PROMISE"}
    yield f"### {name}"
    yield EXPLAINED[name]
    yield code(*shorter.get(name, USAGE[name]).split(", or "))
    if example != USAGE[name]:
        yield f"Example: `{example}`"
    if name == "cluster":
        yield "<details markdown>\n<summary>All options</summary>"
        yield defined(cluster_settings())
        yield "</details>"
    elif name == "check":
        yield "The promises:"
        yield defined((name, f"{text[0].upper()}{text[1:]}.") for name, text in GUARANTEES.items())


def scenario_commands() -> Iterator[str]:
    yield "# Scenario commands"
    yield (
        "A [scenario](scenarios.md) has one command per line. In the lab, type `:` and then the same lines."
    )
    yield "You can leave out what is in `[brackets]`. `a|b` means a or b. A value with spaces needs quotes."
    yield NODE.replace("NODE", "**NODE**")
    for group, examples in EXAMPLES.items():
        yield f"## {group}"
        for name, example in examples.items():
            yield from scenario_command(name, example)
    yield "## Conditions"
    yield (
        "These follow `expect` or `wait until`. In place of `=`, you can use `!=`. "
        "Before a number, you can also use `<`, `<=`, `>` or `>=`."
    )
    yield defined((kind.usage(), kind.explained()) for kind in CONDITIONS.values())


def command_named(name: str) -> click.Command:
    found = main.get_command(click.Context(main), name)
    assert found, name
    return found


def option(param: click.Option, context: click.Context) -> tuple[str, str]:
    """Return how to write an option, and what it does."""
    flags, text = param.get_help_record(context) or ("", "")
    flags = flags.removesuffix(" RANGE")
    text, _, extra = text.partition("  [")  # click's own notes: [default: 1; x>=1]
    default = re.search(r"default: ([^];]+)", extra)
    return flags, text + (f" Default: {default[1]}." if default else "")


def takes_cluster(command: click.Command) -> bool:
    return {param.name for param in command.params} >= OF_A_CLUSTER


def options_of(command: click.Command) -> list[tuple[str, str]]:
    left_out = OF_A_CLUSTER if takes_cluster(command) else set()
    shown = [param for param in command.params if isinstance(param, click.Option) and not param.hidden]
    return [option(param, click.Context(command)) for param in shown if param.name not in left_out]


def command_line_command(name: str, shared: list[tuple[str, str]]) -> Iterator[str]:
    command = command_named(name)
    yield f"### kvlab {name}"
    yield from (" ".join(part.split()) for part in inspect.cleandoc(command.help or "").split("\n\n"))
    yield code(" ".join(("kvlab", name, *command.collect_usage_pieces(click.Context(command)))))
    if own := [one for one in options_of(command) if one not in shared]:
        yield defined(own)
    links = [f"[`{one[0].split()[0]}`](#shared-options)" for one in options_of(command) if one in shared]
    if takes_cluster(command):
        links.append("the [options of a cluster](#options-of-a-cluster)")
    if links:
        yield f"It {'also takes' if own else 'takes'} {listed(links)}."


def command_line() -> Iterator[str]:
    yield "# The command line"
    yield "`kvlab COMMAND --help` prints the same in your terminal, sometimes with examples."
    uses = Counter(one for name in sum(GROUPS.values(), ()) for one in options_of(command_named(name)))
    shared = [one for one, count in uses.items() if count > 1]
    for group, names in GROUPS.items():
        yield f"## {group}"
        for name in names:
            yield from command_line_command(name, shared)
    yield "## Shared options"
    yield defined(shared)
    yield "## Options of a cluster"
    yield (
        "These are the [options of `cluster`](scenario-commands.md#cluster) in a scenario. For `timeout=2s`, "
        "type `--timeout 2s`, and for `hints=off`, `--no-hints`. `kvlab lab --help` shows the lab's defaults."
    )
    yield ", ".join(f"`--{setting.name}`" for setting in OPTIONS)


def _bytes(count: int) -> str:
    """Write a size in the unit that makes it a round number."""
    for unit, size in (("MB", 1_000_000), ("MiB", 1024**2), ("KiB", 1024)):
        if count % size == 0:
            return f"{count // size:,} {unit}"
    return f"{count:,} bytes"


LIMITS = (
    ("nodes in a cluster", str(NODES_MAX), "the command says so, and nothing starts"),
    (
        "a key, a value, and the rest of a request, together",
        _bytes(resp_parser.REQUEST_BYTES_MAX),
        "the node refuses the request and closes the connection. Nothing was written",
    ),
    ("words in a request", f"{resp_parser.WORDS_MAX:,}", "the same"),
    (
        "commands that a client sends while it reads no reply (a pipeline)",
        _bytes(server.PIPELINE_BYTES_MAX),
        f"after {server.STALL_S:g} s, the node drops the commands that wait. The client gets the replies so "
        "far, then an error, and the connection closes",
    ),
    (
        "keys whose context a client's connection remembers",
        f"{resp_session.CONTEXTS_MAX:,}",
        "the connection forgets the oldest. A write may then keep a sibling",
    ),
    *(
        (f"nodes in {stage.short}", str(stage.nodes_max), "the command says so, and nothing starts")
        for stage in stages.STAGES
        if stage.elections
    ),
    (
        "keys in stage 10",
        f"{ledger.KEYS_MAX:,}",
        "a write of a new key fails, and says why. You can still change and delete the others",
    ),
    (
        "a key, a value, and the value after `IFEQ`, together, in stage 10",
        _bytes(ledger.WRITE_BYTES_MAX),
        "the node refuses the write. Nothing was written",
    ),
    (
        "starts of each node whose last answers stage 10 remembers, so that no write happens twice",
        str(ledger.STARTS_MAX),
        "the nodes forget the oldest start. Its clients are long gone",
    ),
    (
        "old values in those answers, as for `SET ... GET` and `GETDEL`",
        _bytes(ledger.ANSWER_BYTES_MAX),
        "the nodes forget the oldest values. If the first answer to such a write got lost, the write is "
        "unknown. It never happens twice",
    ),
    (
        "the arguments or the result of a call, in [a design](node.md)",
        _bytes(rpc.PACKED_BYTES_MAX),
        "an error names your line. The message isn't sent",
    ),
    (
        "a context that a client sends to such a node",
        f"{validate.PARTS_MAX:,} parts in {validate.DEPTH_MAX:,} levels. A part is a value, a "
        f"number of a `range`, or {validate.PART_BYTES} bytes of a text. A shared value counts each "
        "time, and a cycle counts all values again",
        "the node refuses the write. Nothing was written",
    ),
    (
        "messages and new tasks of such a node in one second",
        f"{tasks.BUSY_MAX:,} in the simulator, {tasks.BUSY_MAX_REAL:,} on real processes, and "
        f"{tasks.BUSY_PER_OPERATION} more for each operation of a client. For each key in its `store`, "
        "it may also send one to each node",
        "kvlab stops the node, and names your line",
    ),
    (
        "the time that your code runs without an `await`",
        f"about {guard.TICK_S * guard.TICKS_MAX:g} s. A design gets {node_host.ROW_S * 1000:g} ms more for "
        f"each entry that its node has saved in `store`, `disk` and `disk.log`, and {node_host.MEGABYTE_S:g} "
        "s for each MB",
        "kvlab ends that call, and names your line",
    ),
    (
        "the start of a real node",
        f"{child.START_LIMIT_S:g} s, and 1 s more for each {child.START_BYTES_PER_S:,} bytes in its files",
        "the command says so, and names the node's log",
    ),
    ("a scenario or a piece", _bytes(textfile.TEXT_BYTES_MAX), "the command says so, and reads no further"),
    (
        "a duration in a scenario",
        f"{token_reader.DURATION_MAX_MS // 3_600_000} hours",
        "the command names the line",
    ),
    (
        "a workspace's zip, unpacked",
        _bytes(workspace_zip.UNPACKED_BYTES_MAX),
        "`kvlab init --from` says so, and writes nothing",
    ),
    (
        "a file that a student hands in",
        _bytes(archives.FILE_BYTES_MAX),
        "`kvlab grade` names the student, and gives no grade",
    ),
    (
        "a zip in a zip that a class hands in",
        _bytes(archives.ZIP_BYTES_MAX),
        "`kvlab grade` names it, and gives no grade",
    ),
    ("events of a recording", f"{replay.EVENTS_MAX:,}", "you see the last part of the recording"),
)


def limits() -> Iterator[str]:
    yield "# Limits"
    yield "Below these limits, time and memory grow with the work, and not faster."
    rows = "\n".join(f"| {what} | {most} | {then} |" for what, most, then in LIMITS)
    yield f"| what | at most | and if it's more |\n| --- | --- | --- |\n{rows}"
    yield (
        "Your machine has limits of its own: a node takes about 40 MB of memory, and stores its data in "
        "memory too. `kvlab doctor` checks whether there's enough. A value of many MB can take longer to "
        "copy than a node waits, and then the write is unknown. Give the cluster more time: `--timeout 5s`."
    )
    yield (
        "In stage 10, every node has all keys, a snapshot of them, and a log that grows as large as they are "
        "before the next snapshot replaces it. So expect up to five times your data on each node, both in "
        "memory and on the disk."
    )


def chapters_script() -> Iterator[str]:
    yield "// The chapters, from each chapter.toml. `python -m kvlab.web.publish.reference` writes this file."
    rows = []
    for number, of in chapters().items():
        runs_in = [stage.number for stage in STAGES if of.runs_in(stage.number)]
        about = {"part": of.module, "stages": runs_in, "optional": of.optional, "level": of.has_level}
        about |= {"guess": of.guess, "system": of.case_system}
        rows.append(f"  {number}: {json.dumps(about)},")
    yield "\n".join(["export const ABOUT = {", *rows, "};"])
    yield f"export const EXAMPLES = {json.dumps(EXAMPLE_DESIGNS)}; // from kvlab/design/examples.py"
    yield f"export const UNFINISHED = {json.dumps(UNFINISHED)}; // the same: the file before each bad day"
    yield f"export const PROJECTS = {json.dumps(list(our_projects()))}; // from chapters/projects"
    yield f"export const CASES = {json.dumps(list(our_cases()))}; // from chapters/cases"
    yield f"export const MYDB = {json.dumps(list(our_mydb()))}; // from chapters/mydb"


def letter(name: str) -> Iterator[str]:
    yield our_projects()[name].letter.strip()
    yield (
        f"**[Write it in your browser](../exercises.md?chapter={name})**, or type `kvlab watch {name}` in "
        "[your workspace](../start.md#your-workspace). [All projects](../projects.md)."
    )


def story(name: str) -> Iterator[str]:
    play = f'<div data-game="{name}">You play this game on the book\'s site, with JavaScript on.</div>'
    repair = "**[Repair it in your browser][exercise]**"
    yield "---\nhide: [navigation, toc]\n---"
    of = our_cases()[name]
    yield of.letter_with(play, repair).strip()
    chapter = chapters()[of.project.chapters[0]]
    yield "We could read this story's source only in excerpts. The link at the top leads to all of it."
    yield f"[Back to chapter {chapter.number}](../../{chapter.folder.name}/lesson.md#repair-it)"
    yield "## Go further"
    yield (
        f"In a terminal, `kvlab break {name} --play` opens the game, and `kvlab watch {name}` in your folder "
        "checks your repair."
    )
    # As in a lesson: editors and GitHub take the first address, and the site takes the last one.
    yield f"[exercise]:\n  ../../../docs/exercises.md\n[exercise]: ../../../exercises.md?chapter={name}"


PAGES: dict[str, Callable[[], Iterator[str]]] = {
    "command-line.md": command_line,
    "scenario-commands.md": scenario_commands,
    "limits.md": limits,
    "chapters.md": chapters_page,
    "live/chapters.js": chapters_script,
    "live/stops.js": path_script,
    "theme/partials/lessons.html": lessons_template,
    **{f"designs/{name}.py": partial(step_file, number) for number, name in enumerate(AFTER_CHAPTER)},
    **{f"letters/{name}.md": partial(letter, name) for name in our_projects()},
    **{f"chapters/cases/{name}/story.md": partial(story, name) for name in our_cases()},
    **{f"chapters/{path.parent.name}/demo.md": partial(demo_page, stage) for stage, path in demos().items()},
}
"""The pages in docs, and the functions that return their paragraphs."""


def page(name: str) -> str:
    return "\n\n".join(PAGES[name]()) + "\n"


if __name__ == "__main__":
    for name in PAGES:
        (DOCS / name).write_text(page(name), encoding="utf-8")
    for number, chapter in chapters().items():
        lesson = chapter.file("lesson.md")
        lesson.write_text(with_changes(lesson.read_text(encoding="utf-8"), number), encoding="utf-8")
