"""Autograder: write what Gradescope or GitHub needs to run kvlab's checks on each submission.

It brings the running kvlab as a wheel. This works from a clone and from an installed package, and needs no
tool that builds packages.
"""

import base64
import hashlib
import tempfile
import zipfile
from collections.abc import Mapping, Sequence
from importlib import metadata
from pathlib import Path

import msgspec
from msgspec.structs import replace

from kvlab import __version__
from kvlab.course.exercise_interface import Exercise
from kvlab.course.workspace import free_name
from kvlab.design.examples import example
from kvlab.errors import UserError, listed
from kvlab.grade.one_submission import Settings
from kvlab.grade.private_folder import make_private
from kvlab.grade.seed import HOME_SEED, secret_seed
from kvlab.grade.stray_files import is_packed, require_no_stray_files
from kvlab.grade.tracks import one_for_each_chapter
from kvlab.script.find_demos import chapters_folder
from kvlab.text.backups import back_up, backup_note, has_text
from kvlab.usercode.load_file import NEWEST_PYTHON

_ZIP, _SETTINGS = "autograder.zip", "settings.json"
_PYTHON = "{}.{}".format(*NEWEST_PYTHON)

# Gradescope unpacks the zip to /autograder/source and runs setup.sh once. For each submission, it runs a copy
# of run_autograder in /autograder. The Python of its Ubuntu is too old for kvlab.
_SETUP = """\
#!/usr/bin/env bash
# Install kvlab into an environment of its own.
set -e
cd "$(dirname "$0")"
if ! {python} -c 'import ensurepip' 2>/dev/null; then
    export DEBIAN_FRONTEND=noninteractive
    apt-get update
    apt-get install -y software-properties-common
    add-apt-repository -y ppa:deadsnakes/ppa
    apt-get install -y {python} {python}-venv
fi
{python} -m venv venv
venv/bin/pip install ./kvlab-*.whl
""".format(python=f"python{_PYTHON}")
_RUN = """\
#!/usr/bin/env bash
# Check what the student handed in, and write results.json.
cd "$(dirname "$0")"
mkdir -p results
exec source/venv/bin/python -P -m kvlab.grade.one_submission \\
    source/settings.json submission results/results.json
"""

_PLACE = ".github/kvlab"
_WORKFLOW = """\
# `kvlab grade --autograder github` wrote this file.
name: kvlab
on: [push, workflow_dispatch]
permissions:
  contents: read
jobs:
  check:
    if: ${{{{ !github.event.repository.is_template }}}}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "{python}"
      - name: Install kvlab
        run: python -m pip install {place}/{wheel}
      - name: Check the code
        run: python -P -m kvlab.grade.one_submission {place}/settings.json . "$GITHUB_STEP_SUMMARY"
"""


def write_autograder(
    service: str,
    chapters: Sequence[Exercise],
    seed: int | None,
    out: Path,
    *,
    has_cap: bool = True,
    challenge: bool = False,
) -> str:
    """Write an autograder for these chapters into a folder. Returns what to do with it. Raises UserError."""
    if service == "github" and seed not in (None, HOME_SEED):
        raise UserError(
            "students can read the workflow in their repository, so your seed wouldn't be secret. Leave out "
            "--seed here, and grade the final versions yourself"
        )
    if service == "gradescope" and len(one_for_each_chapter(chapters)) < len(chapters):
        raise UserError(
            "a chapter's piece and its mydb have different points, and Gradescope has one maximum for all "
            "students. Make an assignment for each of the two"
        )
    files = {name: file.read_bytes() for one in chapters for name, file in one.definition_files.items()}
    settings = Settings(service, tuple(one.key for one in chapters), HOME_SEED, has_cap, challenge)
    if service == "github":
        return _for_github(files | {_SETTINGS: msgspec.json.encode(settings)}, chapters, out)
    settings = replace(settings, seed=seed or _earlier_seed(out, settings) or secret_seed())
    backups = _for_gradescope(files | {_SETTINGS: msgspec.json.encode(settings)}, out)
    leaderboard = " Turn on the leaderboard there too." if challenge else ""
    return (
        f'Upload {out / _ZIP} in the assignment\'s "Configure Autograder". Choose Ubuntu 22.04 there. In the '
        "assignment's settings, raise the timeout to 40 minutes: 10 may be too few for a slow file."
        f"{leaderboard}\n\nIt grades with seed {settings.seed}. {backup_note(backups)}"
    ).rstrip()


def _earlier_seed(out: Path, wanted: Settings) -> int | None:
    """Return the secret seed of the last autograder of the same exercises, so an update keeps grades."""
    zips = sorted(out.glob("autograder*.zip"), key=lambda path: (path.name == _ZIP, path.stat().st_mtime_ns))
    for path in reversed(zips):
        try:
            with zipfile.ZipFile(path) as packed:
                before = msgspec.json.decode(packed.read(_SETTINGS), type=Settings)
        except zipfile.BadZipFile, KeyError, msgspec.MsgspecError:
            continue  # it isn't from kvlab
        if before.chapters == wanted.chapters:
            return None if before.seed == HOME_SEED else before.seed
    return None


def _for_gradescope(files: Mapping[str, bytes], out: Path) -> list[Path]:
    """Write the zip. Return the backup of the one before it."""
    with tempfile.TemporaryDirectory() as folder:
        wheel = write_wheel(Path(folder))
        files = {wheel.name: wheel.read_bytes(), **files}
    out.mkdir(parents=True, exist_ok=True)  # so only the zip is ignored: GitHub's autograder may go there too
    make_private(out, ["autograder*.zip"])
    backups = back_up([out / _ZIP])
    (out / _ZIP).touch(mode=0o600)  # it has the seed, and others may be able to read the folder
    with zipfile.ZipFile(out / _ZIP, "w") as packed:
        for name, data in files.items():
            packed.writestr(name, data)
        for name, text in (("setup.sh", _SETUP), ("run_autograder", _RUN)):
            entry = zipfile.ZipInfo(name, (2000, 1, 1, 0, 0, 0))
            entry.create_system = 3  # Unix, also if this is Windows. Otherwise, unzip ignores the mode
            entry.external_attr = 0o755 << 16
            packed.writestr(entry, text)
    return backups


def _for_github(files: Mapping[str, bytes], chapters: Sequence[Exercise], out: Path) -> str:
    workflow = out / ".github" / "workflows" / "kvlab.yml"
    if workflow.exists() and "kvlab grade --autograder" not in workflow.read_text(encoding="utf-8"):
        raise UserError(f"{workflow} isn't from kvlab. Remove it, or choose another --out")
    (out / _PLACE).mkdir(parents=True, exist_ok=True)
    wheel = write_wheel(out / _PLACE)
    for old in set((out / _PLACE).glob("kvlab-*.whl")) - {wheel}:
        old.unlink()
    for name, data in files.items():
        (out / _PLACE / name).parent.mkdir(exist_ok=True)
        (out / _PLACE / name).write_bytes(data)
    workflow.parent.mkdir(parents=True, exist_ok=True)
    text = _WORKFLOW.format(place=_PLACE, wheel=wheel.name, python=_PYTHON)
    backups = []
    if workflow.exists() and not has_text(workflow, text):  # it may have the teacher's steps
        backups.append(workflow.rename(free_name(workflow)))  # GitHub would run a second .yml
    workflow.write_text(text, encoding="utf-8")
    return (
        f"At each push, {workflow} now checks only {listed([one.label for one in chapters])}. Commit "
        f"{workflow.parents[1]} to your students' template repository. To push it over HTTPS, your token "
        f"needs the scope `workflow`. {backup_note(backups)}"
    ).rstrip()


_KIND = "Wheel-Version: 1.0\nGenerator: kvlab\nRoot-Is-Purelib: true\nTag: py3-none-any\n"


def write_wheel(folder: Path) -> Path:
    """Write kvlab's wheel into this folder. Raises UserError if it isn't installed, or has private files."""
    package = Path(__file__).parents[1]
    if chapters_folder().parent != package:  # a clone
        require_no_stray_files(package.parent)
    try:
        installed = metadata.distribution("kvlab")
    except metadata.PackageNotFoundError:
        raise UserError("kvlab isn't installed here, so it can't be packed. Install it first") from None
    info = f"kvlab-{__version__}.dist-info"
    about = ("METADATA", "entry_points.txt")
    files = {f"{info}/{name}": (installed.read_text(name) or "").encode() for name in about}
    files[f"{info}/WHEEL"] = _KIND.encode()
    roots = {
        "kvlab": package,
        "kvlab/chapters": chapters_folder(),
        "kvlab/docs/designs": example("dynamo").parent,  # the starters of mydb
    }
    for inside, root in roots.items():
        for path in sorted(root.rglob("*")):
            if path.is_file() and is_packed(path.relative_to(root)):
                files[f"{inside}/{path.relative_to(root).as_posix()}"] = path.read_bytes()
    return pack_wheel(folder, __version__, files)


def pack_wheel(folder: Path, version: str, files: Mapping[str, bytes]) -> Path:
    """Write a wheel with these files, and with their RECORD."""
    wheel, record = folder / f"kvlab-{version}-py3-none-any.whl", f"kvlab-{version}.dist-info/RECORD"
    rows = ""
    with zipfile.ZipFile(wheel, "w", zipfile.ZIP_DEFLATED) as packed:
        for name, data in files.items():
            digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
            rows += f'"{name}",sha256={digest},{len(data)}\n'
            packed.writestr(name, data)
        packed.writestr(record, f"{rows}{record},,\n")
    return wheel
