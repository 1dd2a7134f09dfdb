"""List what the kvlab in the current folder offers, one fact per line.

Old releases are listed by this same file, so it imports kvlab only inside functions, and no other test.
"""

from __future__ import annotations

import ast
import contextlib
import dis
import inspect
import json
import os
import pkgutil
import re
import signal
import subprocess
import sys
import tempfile
from importlib import import_module
from pathlib import Path
from subprocess import DEVNULL, PIPE
from urllib.parse import urlencode

import click
from click.testing import CliRunner
from msgspec import inspect as types

# -- Python --------------------------------------------------------------------------------------

PACKAGES = ("core", "stages", "services", "check", "config", "errors", "env", "messages", "copies")
"""The parts of kvlab whose public classes and functions are all offered."""

IMPORT = re.compile(r"\bfrom (kvlab[\w.]*) import (\([^)]*\)|[\w, ]+)")
NAMED = re.compile(r"\bkvlab(?:\.\w+)+(?::[A-Za-z_]\w*)?")


def find(name):
    """Return what a name such as `kvlab.core.ring:Ring` stands for. Raises LookupError."""
    module, _, attribute = name.partition(":")
    with contextlib.suppress(ImportError, AttributeError):
        return pkgutil.resolve_name(name)
    with contextlib.suppress(ImportError):
        return import_module(f"{module}.{attribute}")
    raise LookupError(name)


def members(kind):
    """Return the public members of a class, also those that only `__init__` sets."""
    names = set()
    for base in kind.__mro__:
        if base.__module__.startswith("kvlab"):
            names |= {*vars(base), *inspect.get_annotations(base)}
            if inspect.isfunction(init := vars(base).get("__init__")):
                names |= {step.argval for step in dis.get_instructions(init) if step.opname == "STORE_ATTR"}
    return {name for name in names if not name.startswith("_")}


def arguments(thing):
    """Return how a function or class of kvlab is called, as in `(key, r=...)`. For all else, return ""."""
    if not (inspect.isroutine(thing) or inspect.isclass(thing)):
        return ""
    if not getattr(thing, "__module__", "").startswith("kvlab") or getattr(thing, "_is_protocol", False):
        return ""
    if inspect.isclass(thing) and hasattr(thing, "__members__"):
        return ""  # each Python calls an enum in another way
    try:
        found = inspect.signature(thing).parameters.values()
    except ValueError, TypeError:  # it inherits a constructor that is written in C, or is a descriptor
        return ""
    bare = [
        one.replace(annotation=one.empty, default=one.empty if one.default is one.empty else ...)
        for one in found
    ]
    return str(inspect.Signature(bare)).replace("Ellipsis", "...")


def _described(name, wanted):
    thing = find(name)
    yield name + arguments(thing)
    if inspect.isclass(thing):
        for member in members(thing):
            if wanted(thing, member):
                yield f"{name}.{member}{arguments(getattr(thing, member, None))}"


def python_in_pages():
    """Yield what pages, starters, solutions, checks and experiments import or name."""
    paths = [Path("README.md"), *Path("docs").glob("*.md"), *Path("docs").glob("setup/*.md")]
    paths += [*Path("chapters").glob("**/*.md"), *Path("chapters").glob("*/*.py")]
    paths += Path("chapters").glob("*/piece/*.py")
    paths += Path("docs").glob("designs/*.py")
    text = "\n".join(path.read_text(encoding="utf-8") for path in paths)
    used = set(re.findall(r"\.(\w+)", text))
    names = set(NAMED.findall(text))
    for module, imported in IMPORT.findall(text):
        names |= {f"{module}:{one.split()[0]}" for one in imported.strip("()").split(",") if one.strip()}
    for name in names:
        try:
            thing = find(name)
        except LookupError:
            continue  # a file, such as kvlab.txt
        yield from _described(name, lambda _, member: member in used)
        if inspect.ismodule(thing):  # after `from kvlab.trace import events`, a page says events.Sent
            for attribute in set(re.findall(rf"\b{thing.__name__.split('.')[-1]}\.([A-Za-z]\w*)", text)):
                if hasattr(thing, attribute) and not inspect.ismodule(getattr(thing, attribute)):
                    yield from _described(f"{thing.__name__}:{attribute}", lambda _, member: member in used)


def python_in_packages():
    """Yield the public classes and functions of PACKAGES, and what `import kvlab` exports."""
    modules = [import_module(f"kvlab.{name}") for name in PACKAGES]
    for package in [module for module in modules if hasattr(module, "__path__")]:
        found = pkgutil.walk_packages(package.__path__, f"{package.__name__}.")
        modules += [import_module(module.name) for module in found]
    for module in modules:
        for name, thing in vars(module).items():
            is_code = inspect.isclass(thing) or inspect.isroutine(thing)
            if is_code and not name.startswith("_") and thing.__module__ == module.__name__:
                yield from _described(f"{module.__name__}:{name}", lambda kind, member: member in vars(kind))
    for name in ("__version__", *getattr(import_module("kvlab"), "__all__", ())):
        yield from _described(f"kvlab:{name}", lambda *_: True)


def modules():
    """Yield the import path of each file."""
    for path in Path("kvlab").rglob("*.py"):
        if path.stem != "__main__":
            yield ".".join(path.with_suffix("").parts).removesuffix(".__init__")


def python_in_recordings():
    """Yield the classes that the first line of a recording can name."""
    stages = [import_module("kvlab.stages").find(number) for number in range(1, 11)]
    yield from (name for stage in stages for name in (stage.path, stage.registers) if name)
    for name in ("kvlab.world.host:Host", "kvlab.own.node_host:NodeHost", "kvlab.own.stage_host:StageHost"):
        find(name)
        yield name


# -- what people type ----------------------------------------------------------------------------


def commands():
    """Yield each command, its flags and their choices, and the commands of scenarios."""
    main = import_module("kvlab.cli").main
    context = click.Context(main)
    every = {f"kvlab {name}": main.get_command(context, name) for name in main.list_commands(context)}
    for name, command in {"kvlab": main, **every}.items():
        yield name
        for option in command.params:
            flags = (*option.opts, *option.secondary_opts) if isinstance(option, click.Option) else ("",)
            for flag in flags:
                yield f"{name} {flag}".strip()
                for choice in getattr(option.type, "choices", ()):
                    yield " ".join(filter(None, (name, flag, str(choice))))
    yield from (f"scenario {word}" for word in import_module("kvlab.cli.run").USAGE)


REDIS_TABLES = ("commands", "resp_commands", "resp.commands")
"""The modules of kvlab.world.process in which the releases had their Redis commands."""


def redis():
    """Yield each command of the Redis port, and each of its options: `SET`, `SET NX`, `CLIENT ID`."""
    folder = Path("kvlab/world/process")
    [found] = [name for name in REDIS_TABLES if (folder / f"{name.replace('.', '/')}.py").exists()]
    module = import_module(f"kvlab.world.process.{found}")
    for command in module.TABLE if hasattr(module, "TABLE") else module.COMMANDS.values():
        yield (name := command.name.upper().replace("|", " "))
        words = getattr(command, "usage", "").removeprefix(name)
        yield from (f"{name} {option}" for option in re.findall(r"\b[A-Z]+\b", words))


def checks():
    for path in Path("chapters").glob("*/piece/check_*.py"):
        for node in ast.parse(path.read_bytes()).body:
            if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and node.name.startswith("check_"):
                yield f"{int(path.parts[1][:2])} {node.name}"


def designs():
    """Yield the words that a design can declare, its defaults, the examples, and the features of a stage."""
    node = import_module("kvlab").Node
    for name, words in import_module("kvlab.design.inspecting").DECLARED.items():
        yield from (f"{name} {word}" for word in words)
        yield f"{name}, if left out: {' '.join(sorted(getattr(node, name)))}"
    yield from (f"example {name}" for name in import_module("kvlab.design.examples").EXAMPLES)
    yield from (f"feature {name}" for name in import_module("kvlab.stage").FEATURES)


def _settings(kind, path):
    """Yield each setting of a table in a TOML file, its default, and the words that it can have."""
    match kind:
        case types.StructType():
            for field in kind.fields:
                yield (inner := f"{path}.{field.encode_name}")
                if not field.required and not isinstance(field.type, types.StructType):
                    default = field.default_factory() if callable(field.default_factory) else field.default
                    yield f"{inner}, if left out: {json.dumps(default)}"
                yield from _settings(field.type, inner)
        case types.CollectionType():
            yield from _settings(kind.item_type, path)
        case types.DictType():
            yield from _settings(kind.value_type, f"{path}.*")
        case types.UnionType():
            for one in kind.types:
                yield from _settings(one, path)
        case types.LiteralType():
            yield from (f"{path} = {word}" for word in kind.values)
        case types.EnumType():
            yield from (f"{path} = {member.value}" for member in kind.cls)


def projects():
    """Yield what a project's file can say, and the pieces and checks of our projects, cases and mydb."""
    module = import_module("kvlab.course.projects.project_file")
    yield from _settings(types.type_info(module.ProjectFile), "project")
    for trial, faults in module.FAULTS.items():
        yield from (f"trial {trial} takes {fault}" for fault in faults)
    released = import_module("kvlab.course.released_files").released
    ours = import_module("kvlab.course.catalog")
    for name, exercise in (ours.our_projects() | ours.our_cases() | ours.our_mydb()).items():
        yield f"{name} {exercise.piece}"
        renamed = [old for old, new in released(exercise).checks.items() if new in exercise.check_names]
        yield from (f"{name} check {check}" for check in (*exercise.check_names, *renamed))


def levels():
    """Yield what a level's file can say."""
    for line in _settings(types.type_info(import_module("kvlab.game.level").Level), "level"):
        if not line.startswith(("level.folder", "level.piece")):  # kvlab fills them in
            yield line


def links():
    """Yield the address of a won game of each level."""
    level_of = import_module("kvlab.game.level").level_of
    for key, of in import_module("kvlab.course.catalog").exercises().items():
        for ending in ("", "b") if of.has_level else ():
            with contextlib.suppress(import_module("kvlab.errors").UserError):  # it has no second level
                moves = level_of(of, second=bool(ending)).solution
                yield "game/?" + urlencode({"level": f"{key}{ending}", "move": moves}, doseq=True)


# -- what programs read --------------------------------------------------------------------------

INPUTS = {
    "fails.scenario": "cluster stage=1\nsay Hello\nput cart milk\nexpect get cart = bread\n",
    "two.scenario": "cluster stage=1\nput cart milk\nput fault milk\n",
    "forgetful.py": (
        "import kvlab\nclass Forgetful(kvlab.Node):\n"
        "    async def put(self, key, value): pass\n    async def get(self, key): pass\n"
    ),
}

PIECES = {
    "forgets": "        return self.remove(key, 'deleted') and None",
    "talks": "        print('Hello')\n        assert key != b'fault'",
    "class/ann": "        pass",
}
"""Pieces of chapter 1, by their folders: what each does before `Store.put` goes on as in the solution."""

RUNS = (
    "stages 1 --claims",
    "scorecard 1",
    "doctor",
    "run fails.scenario --world sim",
    "run two.scenario --world sim --piece talks/store.py",
    "fuzz 1 --seeds 1",
    "fuzz 1 --seeds 3 --piece forgets/store.py",
    "fuzz forgetful.py --seeds 3",
    "check 1 --piece forgets/store.py",
    "check too-big",
    "progress",
    "grade class --chapter 1 --out reports",
)


def _keys(value, path):
    if isinstance(value, dict):
        for key, inner in value.items():
            yield f"{path}.{key}"
            yield from _keys(inner, f"{path}.{key}")
    elif isinstance(value, list):
        for inner in value:
            yield from _keys(inner, f"{path}[]")


def _printed(command, text):
    """Yield the keys in JSON output. If it has several kinds of lines, name the kind."""
    while text := text.lstrip():
        value, end = json.JSONDecoder().raw_decode(text)
        yield from _keys(value, f"{command} {value.get('type') or value.get('state') or ''}")
        text = text[end:]


def _up(tree):
    """Return what `kvlab up --json` prints if its only node starts, and dies."""
    command = [sys.executable, "-m", "kvlab", "up", "1", "--json", "--data-dir", "data"]
    environment = {**os.environ, "PYTHONPATH": str(tree)}
    with subprocess.Popen(command, stdout=PIPE, stderr=DEVNULL, text=True, env=environment) as up:
        try:
            ready = up.stdout.readline()
            os.kill(json.loads(ready)["pid"], signal.SIGKILL)
            return ready + up.stdout.readline()
        finally:
            up.terminate()


def _write_inputs(solution):
    for name, text in INPUTS.items():
        Path(name).write_text(text)
    for folder, lines in PIECES.items():
        Path(folder).mkdir(parents=True)
        put = f"    def put(self, key, *more):\n{lines}\n        return super().put(key, *more)"
        Path(folder, "store.py").write_text(f"{solution}\n\nclass Store(Store):\n{put}\n", encoding="utf-8")


def output():
    """Yield the keys of each `--json`, the paths of reports, and the columns of their tables."""
    tree, main = Path.cwd(), import_module("kvlab.cli").main
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        CliRunner().invoke(main, ["init", "."], catch_exceptions=False)
        _write_inputs((tree / "chapters/01_hashmap/solution.py").read_text(encoding="utf-8"))
        yield from _printed("up", _up(tree))
        for line in RUNS:
            done = CliRunner().invoke(main, [*line.split(), "--json"], catch_exceptions=False)
            if done.stdout.startswith("{"):
                yield from _printed(line.split()[0], done.stdout)
            else:  # an old release may lack a flag. If today's does, the test misses the keys
                print(f"No JSON from kvlab {line}: {done.output}", file=sys.stderr)
        for path in Path("reports").rglob("*.*"):
            if path.parent.name != "verdicts":  # kvlab's own, only to save time
                yield path.as_posix()
                if path.suffix == ".csv":
                    header = path.read_text(encoding="utf-8-sig").partition("\n")[0]
                    yield from (f"{path.as_posix()}: {column}" for column in header.split(","))


def workspace():
    """Yield the path of each file that a plain `kvlab init` writes."""
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        CliRunner().invoke(import_module("kvlab.cli").main, ["init", "."], catch_exceptions=False)
        yield from (path.as_posix() for path in Path().rglob("*") if path.is_file())


# -- the site ------------------------------------------------------------------------------------


def addresses(site=Path("site")):
    """Yield the address of each page of a built site, of each anchor in its text, and of each wheel."""
    assert (site / "index.html").exists(), f"{site} isn't built: run `make site` first"
    yield from (f"/{wheel.name}" for wheel in site.glob("*.whl"))
    for path in site.rglob("index.html"):
        page = "/" + path.relative_to(site).as_posix().removesuffix("index.html")
        yield page
        text = path.read_text(encoding="utf-8").partition("<article")[2].partition("</article>")[0]
        text = re.sub(r"<svg.*?</svg>", "", text, flags=re.DOTALL)
        yield from (f"{page}#{anchor}" for anchor in re.findall(r'<\w+[^<>]* id="([^_"][^"]*)"', text))
