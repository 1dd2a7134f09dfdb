"""Pack the engine of the site: a Python that runs in browsers, the store, and the libraries that pages need.

This adds `live/engine.json` and the packed files in `live/engine` to a built site. Pyodide comes from its
npm package and the libraries from their wheels, all at fixed versions. Everything is compiled to bytecode, so
readers don't wait for that. Figures and the game load Python, the store, and the part of the standard library
that they import. Pages that run the reader's code load all of it, and more.

Each file is compressed here and unpacked in the page. So it's small whatever the web server does. Its name
has a digest of its content. So a browser keeps what hasn't changed, and never mixes two versions.

Packing takes up to a minute the first time. Later runs pack only what has changed, and find the rest in
`build/engine`.
"""

from __future__ import annotations

import gzip
import hashlib
import io
import json
import re
import shutil
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from importlib.util import find_spec
from pathlib import Path

from kvlab.course.catalog import exercises as every_exercise
from kvlab.course.design_exercise import DesignExercise
from kvlab.course.finale.result_image import LETTERS
from kvlab.course.mydb.registry import SOLUTION_NAMES
from kvlab.course.mydb.solutions import SOURCE
from kvlab.course.pieces import loader
from kvlab.course.pieces.piece import PIECE_FOLDER
from kvlab.design.examples import EXAMPLES, example, growth_folder
from kvlab.grade.stray_files import is_packed
from kvlab.system.cores import usable_cores
from kvlab.web import exercises, figures
from kvlab.web.publish.bundle import game_openings, stdlib_subset, strip_docstrings
from kvlab.web.publish.bundle.eager_imports import files_loaded_by
from kvlab.web.publish.bundle.node_js import npm
from kvlab.web.publish.bundle.pyodide_runner import run_in_pyodide
from kvlab.web.publish.challenge_rules import challenge_for_page
from kvlab.web.publish.check_plan import parts_for_page
from kvlab.web.publish.mydb_tasks import task_for_page
from kvlab.web.publish.offline import PACKED

PYODIDE = "314.0.8"
PYTHON = "3.14"
PLATFORM = "pyemscripten_2026_0_wasm32"
"""The name of this Pyodide's platform in wheels."""

ROOT = Path(__file__).parents[4]
CACHE = ROOT / "build" / "engine"

LEFT_OUT = (
    "__main__.py",
    "cli/",
    *("course/as_test.py", "course/engine/worker_pool.py", "course/runner/answer_file.py"),
    *("course/runner/challenge_job.py", "course/runner/child_process.py", "course/runner/debug"),
    *("course/runner/grader_main.py", "course/runner/node_debugger.py", "course/runner/question_process.py"),
    *("course/runner/result_cache.py", "course/runner/watcher.py", "game/validate_case.py"),
    "grade/",
    "lab/book/",
    "lab/browser/",
    "lab/game/",
    "lab/progress/challenge_search.py",
    "lab/readme_animation.py",
    *("system/cores.py", "system/piped_terminal.py", "system/socket_owner.py", "system/watchdog.py"),
    *("system/socket_process.py", "system/win32.py", "system/windows.py"),
    "text/backups.py",
    "web/publish/",
    "world/process/",
)
"""Parts of kvlab that no page imports."""

ONLY_TO_WORK = (
    *("cluster.py", "course/", "design/probes/", "facts/design/", "fuzz/search.py", "lab/"),
    *("game/defense/author_report.py", "game/own_code/check_playback.py"),
    *("debugger/source_file.py", "facts/large_cluster.py", "monitor/", "scorecard.py", "text/prefix.py"),
    *("game/saved/check_guarantee.py", "game/saved/write.py", "version.py"),
    *("script/cancel_safe_session.py", "script/debugger.py", "script/help.py"),
    *("system/background.py", "system/files.py"),
    *("world/blocking.py", "world/child_imports.py", "world/log_folders.py"),
    *("web/cluster/fuzz_playback.py", "web/cluster/fuzz_sentences.py", "web/debugger/"),
    *("web/design_checks.py", "web/design_pictures/", "web/exercises.py", "web/finale.py"),
    *("web/interruption.py", "web/milestone_view.py", "web/own_code.py", "web/question_view.py"),
    *("web/stdin_stub.py", "web/syntax_check.py", "web/terminal.py", "web/verdict_view.py"),
    *("web/saved_work.py", "web/workbench.py"),
)
"""Parts that only the pages with the reader's code get. The exception: `ENTRY_POINTS` load of them."""

ENTRY_POINTS = ("kvlab.web.json_api", "kvlab.web.game", "kvlab.web.case_game")
"""The modules that a figure, a chapter's level and a case's level import."""

AS_TEXT = ("kvlab/docs/", "kvlab/chapters/cases/")
"""Folders whose Python files are never imported, so they need no bytecode."""

PACKAGES = {
    "store": "msgspec",
    "source": "msgspec",
    "lab": "textual",
    "course": "hypothesis",
    "editor": "pyflakes",
}
"""The library in each file. `source` is the store again, with its source, the lab and the course. The lab
shows that source, and the course puts the reader's code into it. An editor gets `editor` only once the reader
has typed."""

FOR_FIGURES = ("pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm", "python.zip", "store.zip")

LIBRARIES = {
    "@fontsource-variable/inter": ("6.0.3", ("files/inter-latin-wght-normal.woff2",)),
    "@fontsource/source-serif-4": (
        "5.3.1",
        tuple(
            f"files/source-serif-4-latin-{cut}.woff2" for cut in ("400-normal", "400-italic", "700-normal")
        ),
    ),
    "@xterm/xterm": ("6.0.0", ("lib/xterm.mjs", "css/xterm.css")),
    "@xterm/addon-fit": ("0.11.0", ("lib/addon-fit.mjs",)),
    "ace-builds": (
        "1.45.2",
        tuple(
            f"src-min-noconflict/{name}.js"
            for name in ("ace", "mode-python", "ext-searchbox", "ext-language_tools")
        ),
    ),
}
"""The typefaces, the lab's terminal and the exercises' editor, from npm: each package's version and files."""

NEVER_IMPORTED = (
    "_hypothesis_pytestplugin.py",
    "hypothesis/extra",
    "hypothesis/internal/conjecture/provider_conformance.py",
    "hypothesis/stateful.py",
    "pyflakes/test",
    "pygments/lexers/[!_dp]*",
    "pygments/styles/[!_d]*",
    "textual/tree-sitter",
    "textual/demo",
)
"""Large parts of these packages that no page imports."""

NOT_IN_A_PAGE = ("ensurepip", "idlelib", "multiprocessing", "pydoc_data", "turtle", "turtledemo", "xmlrpc")
"""Parts of the standard library that no page uses."""

COMPILE = """
import compileall, pathlib
from py_compile import PycInvalidationMode
compileall.compile_dir("/build", stripdir="/build", legacy=LEGACY, optimize=OPTIMIZE, quiet=1,
                       invalidation_mode=PycInvalidationMode.UNCHECKED_HASH)
for source in pathlib.Path("/build").rglob("*.py"):
    if source.with_suffix(".pyc").exists():
        source.unlink()
"""


def from_npm(name: str, version: str, to: Path) -> None:
    """Unpack an npm package into this folder. Nothing of it runs."""
    with tempfile.TemporaryDirectory() as folder:
        npm("pack", "--silent", f"{name}@{version}", folder=Path(folder))
        [package] = Path(folder).glob("*.tgz")
        shutil.unpack_archive(package, folder)
        shutil.copytree(Path(folder) / "package", to, dirs_exist_ok=True)


def cached(name: str, inputs: Iterable[bytes], make: Callable[[Path], None]) -> Path:
    """Return a folder of the build cache. `make` fills it anew if the inputs or this file have changed."""
    digest = hashlib.sha256(Path(__file__).read_bytes())
    for data in inputs:
        digest.update(hashlib.sha256(data).digest())
    folder = CACHE / f"{name}-{digest.hexdigest()[:12]}"
    if not folder.exists():
        CACHE.mkdir(parents=True, exist_ok=True)
        for old in CACHE.glob(f"{name}-*"):
            shutil.rmtree(old)
        with tempfile.TemporaryDirectory(dir=CACHE) as unfinished:
            make(Path(unfinished) / name)
            (Path(unfinished) / name).rename(folder)
    return folder


def pack_python(pyodide: Path, to: Path) -> None:
    """Pack Pyodide: its program, and the standard library without the parts that no page uses."""
    with tempfile.TemporaryDirectory() as folder:
        library = Path(folder)
        with zipfile.ZipFile(pyodide / "python_stdlib.zip") as packed:
            parts = [name for name in packed.namelist() if not name.startswith(NOT_IN_A_PAGE)]
            packed.extractall(library, parts)
        compile_all(library, pyodide, optimize=2, columns=False)
        for file in ("pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm"):
            compress((pyodide / file).read_bytes(), to / file)
        compress(zipped(library), to / "python-whole.zip")


def pack_small_library(library: bytes, store: bytes, pyodide: Path, to: Path) -> None:
    """Pack what the figures and the game import of the standard library."""
    modules = stdlib_subset.imported_modules(library, store, pyodide)
    compress(stdlib_subset.only(modules, library), to / "python.zip")


def fetch_libraries(to: Path) -> None:
    """Take these files of the npm packages, and their licenses."""
    to.mkdir(parents=True)
    for name, (version, files) in LIBRARIES.items():
        with tempfile.TemporaryDirectory() as folder:
            from_npm(name, version, Path(folder))
            for file in files:
                shutil.copy(Path(folder) / file, to)
            shutil.copy(Path(folder) / "LICENSE", to / f"{name.split('/')[-1]}.LICENSE")


def fetch(package: str, to: Path) -> None:
    """Download this package for browsers, with what it needs, in the versions of constraints.txt."""
    wanted = ["--platform", PLATFORM, "--python-version", PYTHON, "--implementation", "cp"]
    wanted += ["--only-binary=:all:", "--constraint", str(ROOT / "constraints.txt"), package]
    quietly = ["--quiet", "--disable-pip-version-check"]
    # uv makes environments without pip, and can't download for another platform itself.
    pip = [sys.executable, "-m", "pip"] if find_spec("pip") else ["uv", "tool", "run", "pip"]
    subprocess.run([*pip, "download", *quietly, "--dest", str(to), *wanted], check=True)


def unpack(wheels: Path, to: Path) -> None:
    """Unpack these packages, without what no page imports."""
    for wheel in wheels.glob("*.whl"):
        shutil.unpack_archive(wheel, to, "zip")
    for unused in NEVER_IMPORTED:
        for part in to.glob(unused):
            if part.is_dir():
                shutil.rmtree(part)
            else:
                part.unlink()


def write_files(files: dict[str, bytes], to: Path) -> None:
    for file, data in files.items():
        (to / file).parent.mkdir(parents=True, exist_ok=True)
        (to / file).write_bytes(data)


def pack_part(name: str, wheels: Path, files: dict[str, bytes], pyodide: Path, to: Path) -> None:
    """Pack libraries and files of kvlab, compiled. The part `source` also keeps the Python files."""
    with tempfile.TemporaryDirectory() as folder:
        part = Path(folder)
        unpack(wheels, part)
        # Checks and designs are read as a text, and readers see the starters.
        texts = {file: data for file, data in files.items() if name == "course" or file.startswith(AS_TEXT)}
        write_files({file: data for file, data in files.items() if file not in texts}, part)
        if name == "store":
            for module in part.rglob("*.py"):
                module.write_bytes(strip_docstrings.without_docstrings(module.read_bytes()))
        compile_all(part, pyodide, optimize=0, columns=name != "store", keep_source=name == "source")
        write_files(texts, part)
        compress(zipped(part), to / f"{name}.zip")


def _modules_for_pages() -> dict[str, bytes]:
    """Return the source of each module of kvlab that some page may import, by its path."""
    paths = [file.relative_to(ROOT).as_posix() for file in sorted((ROOT / "kvlab").rglob("*.py"))]
    return {path: (ROOT / path).read_bytes() for path in paths if not _is_in(LEFT_OUT, path)}


def _modules_for_lessons() -> dict[str, bytes]:
    """Return those of them that the figures and the game need."""
    modules = _modules_for_pages()
    loaded = files_loaded_by(ENTRY_POINTS, modules)
    return {path: data for path, data in modules.items() if path in loaded or not _is_in(ONLY_TO_WORK, path)}


def _is_in(parts: tuple[str, ...], path: str) -> bool:
    return path.removeprefix("kvlab/").startswith(parts)


def files_of(name: str) -> dict[str, bytes]:
    """Return kvlab's files in this part, by their names in the page."""
    chapters = ROOT / "chapters"
    found: dict[str, bytes] = {}
    beside: list[Path] = []  # in a clone, these lie next to the package, and in a page inside it
    if name in ("store", "source"):
        found["mmh3.py"] = Path(__file__).with_name("murmur.py").read_bytes()
        found |= _modules_for_pages() if name == "source" else _modules_for_lessons()
        pages = [*chapters.glob("*/lesson.md"), *chapters.glob("*/further.md")]
        for page in pages:  # the scenarios that it runs, but no solutions
            for path in re.findall(r"kvlab run (chapters/\S+\.scenario)", page.read_text(encoding="utf-8")):
                beside.append(ROOT / path)
        beside += [example(name) for name in (*EXAMPLES, figures.CHAPTER_9.name, figures.SOLUTION.name)]
        beside += [*chapters.glob("*/chapter.toml"), *chapters.glob("*/*level.toml")]  # for the game
        beside += [*chapters.glob("projects/*.toml"), *chapters.glob("cases/*/*.toml")]
        beside += chapters.glob("cases/*/*.py")
    if name == "source":  # the reader's code must fit these
        beside += [*chapters.glob("mydb/*.toml"), *map(example, SOLUTION_NAMES), SOURCE]
        beside += [chapter.starter for chapter in loader.chapters().values()]
        beside += chapters.glob("projects/released/*.toml")
        found[LETTERS.relative_to(ROOT).as_posix()] = LETTERS.read_bytes()
        beside += growth_folder().glob("*.scenario")
    if name == "course":
        for pattern in (
            "*.py",
            "chapter.toml",
            "released.toml",
            "symptoms.toml",
            "nudges.toml",
            "*.scenario",
            "hints.md",
        ):
            beside += [*chapters.glob(f"*/{pattern}"), *chapters.glob(f"*/{PIECE_FOLDER}/{pattern}")]
    found |= {f"kvlab/{one.relative_to(ROOT).as_posix()}": one.read_bytes() for one in sorted(beside)}
    return {path: data for path, data in found.items() if is_packed(Path(path))}


def compile_all(
    folder: Path, pyodide: Path, optimize: int, *, columns: bool, keep_source: bool = False
) -> None:
    """Compile with Pyodide's own Python, which reads no other bytecode. Remove the source, or keep it.

    With `columns`, a traceback can point into a line. They take a quarter of the packed bytecode.
    """
    program = COMPILE.replace("OPTIMIZE", str(optimize)).replace("LEGACY", str(not keep_source))
    run_in_pyodide(program, folder, pyodide, env={} if columns else {"PYTHONNODEBUGRANGES": "1"})


def zipped(folder: Path) -> bytes:
    """Zip the folder, uncompressed: the whole file is compressed afterwards. Same content, same bytes."""
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w", zipfile.ZIP_STORED) as packed:
        for path in sorted(folder.rglob("*")):
            if path.is_file():
                packed.writestr(zipfile.ZipInfo(path.relative_to(folder).as_posix()), path.read_bytes())
    return data.getvalue()


def compress(data: bytes, to: Path) -> None:
    to.parent.mkdir(parents=True, exist_ok=True)
    to.write_bytes(gzip.compress(data, 9, mtime=0))


def pack_all(pyodide: Path) -> list[Path]:
    """Return the files of the engine. They are packed side by side, because each keeps one core busy."""
    versions = (ROOT / "constraints.txt").read_bytes()
    with ThreadPoolExecutor(usable_cores()) as pool:
        folders = {"python": pool.submit(cached, "python", [], partial(pack_python, pyodide))}
        for name, package in PACKAGES.items():
            wheels = cached(f"wheels-{package}", [versions], partial(fetch, package))
            files = files_of(name)
            inputs = [wheels.name.encode(), *map(str.encode, files), *files.values()]
            inputs.append(Path(strip_docstrings.__file__).read_bytes())
            folders[name] = pool.submit(
                cached, name, inputs, partial(pack_part, name, wheels, files, pyodide)
            )
        library = gzip.decompress((folders["python"].result() / "python-whole.zip").read_bytes())
        store = gzip.decompress((folders["store"].result() / "store.zip").read_bytes())
        inputs = [library, store, Path(stdlib_subset.__file__).read_bytes()]
        folders["small"] = pool.submit(
            cached, "small", inputs, partial(pack_small_library, library, store, pyodide)
        )
    return [file for folder in folders.values() for file in sorted(folder.result().iterdir())]


def pack(site: Path) -> int:
    """Add the engine to a built site. Return how many bytes the figures load."""
    pyodide = cached("pyodide", [], partial(from_npm, "pyodide", PYODIDE))
    parts = pack_all(pyodide)

    live = site / "live"
    shutil.rmtree(live / "vendor", ignore_errors=True)
    shutil.copytree(cached("libraries", [], fetch_libraries), live / "vendor")
    for old in live.glob(f"engine/*{PACKED}"):
        old.unlink()
    found: dict[str, dict[str, str | int]] = {}
    for file in parts:
        data = file.read_bytes()
        name = f"engine/{file.name}-{hashlib.sha256(data).hexdigest()[:12]}{PACKED}"
        (live / name).write_bytes(data)
        found[file.name] = {"name": name, "size": len(data)}
    lock = json.loads((pyodide / "pyodide-lock.json").read_text(encoding="utf-8"))
    lock["packages"] = {}  # Pyodide asks for a list of further packages. There are none.
    scripts = b"".join(script.read_bytes() for script in sorted(live.rglob("*.js")))
    version = hashlib.sha256(json.dumps(found).encode() + scripts).hexdigest()[:12]
    about = {"files": found, "lock": lock, "version": version}
    (live / "engine.json").write_text(json.dumps(about), encoding="utf-8")
    for number, of in every_exercise().items():  # the editor shows them before Python is there
        shown = exercises.about(number)
        if isinstance(of, DesignExercise):
            shown["parts"] = parts_for_page(of)
            if of.milestones:
                shown |= task_for_page(of)
            if of.has_challenge:
                shown["challenge"] = challenge_for_page()
        (live / "exercises" / f"{number}.json").write_text(json.dumps(shown), encoding="utf-8")
    store = files_of("store").values()  # all that a level runs
    recorder = Path(game_openings.__file__).read_bytes()
    shutil.copytree(
        cached("levels", [recorder, *store], game_openings.write_levels), live, dirs_exist_ok=True
    )
    starts = live / "engine" / "start-worker.js"
    text = starts.read_text(encoding="utf-8")
    starts.write_text(text.replace('VERSION = ""', f'VERSION = "{version}"'), encoding="utf-8")
    return sum(int(found[name]["size"]) for name in FOR_FIGURES)
