"""What runs the tests: .ci/run on a mocked machine, and the signals that tests inherit."""

from __future__ import annotations

import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from tests.helpers.nohup import children_get_signals

pytestmark = pytest.mark.processes

RUN = Path(__file__).parents[2] / ".ci" / "run"

GITHUB_HAS = ["make", "git", "curl", "python3", "node", "chromium", "firefox", "Xvfb"]
UBUNTU = {
    "tmux": "tmux",
    "zsh": "zsh",
    "redis-tools": "redis-cli redis-benchmark",
    "redis-server": "redis-server",
    "webkit2gtk-driver": "WebKitWebDriver",
}
"""Each package, and the programs that it brings."""
DEBIAN = ("firefox-esr", "chromium-headless-shell")


def ci_run(
    folder: Path, programs: list[str], packages: dict[str, str], *targets: str
) -> subprocess.CompletedProcess[str]:
    """Run the script with only these programs. As the real one, apt-get fails on one unknown name."""
    for name in ("env", "dirname", "cp"):
        (folder / name).symlink_to(shutil.which(name))
    known = "".join(f'{package}) brings+=" {brings}";; ' for package, brings in packages.items())
    scripts = dict.fromkeys([*programs, "mock"], 'echo "${0##*/} $*"') | {
        "sudo": 'shift; exec "$@"',
        "apt-get": f"for word; do case $word in -*|update|install) ;; {known} *) exit 100;; esac; done\n"
        'for name in $brings; do cp "$PATH/mock" "$PATH/$name"; done',
    }
    for name, script in scripts.items():
        (folder / name).write_text(f"#!/bin/bash\n{script}\n")
        (folder / name).chmod(0o755)
    return subprocess.run(
        ["/bin/bash", RUN, *targets], env={"PATH": str(folder)}, capture_output=True, text=True
    )


@pytest.mark.parametrize(
    ("programs", "packages"),
    [
        (GITHUB_HAS, UBUNTU),
        (GITHUB_HAS, {name.replace("2gtk-", "gtk-web"): brings for name, brings in UBUNTU.items()}),
        ([name for name in GITHUB_HAS if name != "firefox"], UBUNTU | {name: name for name in DEBIAN}),
    ],
    ids=["Ubuntu 24.04", "Ubuntu 26.04", "Debian"],
)
def test_ci_installs_what_is_missing_and_runs_all_tests(tmp_path: Path, programs, packages) -> None:
    done = ci_run(tmp_path, programs, packages)
    assert done.returncode == 0, done.stderr
    assert done.stdout.splitlines()[-4:] == [
        "make test",
        "make test-rest",
        "make test-windows site test-oldest --jobs=2 --output-sync",
        "make test-site --assume-old=site",
    ]
    assert all((tmp_path / name).exists() for brings in packages.values() for name in brings.split())


@pytest.mark.parametrize(
    ("more", "installs", "skips"), [([], 0, 1), (["micromamba"], 1, 0), (["pwsh"], 0, 0)]
)
def test_ci_gets_powershell_or_says_that_it_has_none(tmp_path: Path, more, installs, skips) -> None:
    done = ci_run(tmp_path, [*GITHUB_HAS, *more], UBUNTU, "test-rest")
    assert (done.returncode, done.stdout.count("conda-forge powershell")) == (0, installs)
    assert done.stderr.count("SKIPPED: can't get PowerShell") == skips


def test_ci_runs_only_the_targets_that_it_gets_and_needs_browsers_only_for_the_site(tmp_path: Path) -> None:
    done = ci_run(tmp_path, ["make", "git", "curl", "python3"], UBUNTU, "test", "test-rest")
    assert done.returncode == 0, done.stderr
    assert done.stdout.endswith("installing redis-server\nmake test\nmake test-rest\n")


@pytest.mark.parametrize(
    ("targets", "samples"),
    [([], ["", *["c0ffee"] * 3]), (["test-everything"], [""]), (["sweep"], [""])],
)
def test_commit_chooses_the_sample_of_all_but_the_readmes_tests(tmp_path: Path, targets, samples) -> None:
    for name, script in {"make": 'echo "sample=$KVLAB_SAMPLE"', "git": "echo c0ffee"}.items():
        (tmp_path / name).write_text(f"#!/bin/bash\n{script}\n")
        (tmp_path / name).chmod(0o755)
    done = ci_run(tmp_path, [name for name in GITHUB_HAS if name not in ("make", "git")], UBUNTU, *targets)
    assert re.findall(r"sample=(.*)", done.stdout) == samples
    assert (tmp_path / "WebKitWebDriver").exists() == (targets != ["sweep"])


def test_ci_stops_at_the_first_target_that_fails(tmp_path: Path) -> None:
    (make := tmp_path / "make").write_text('#!/bin/bash\necho "make $1"; [ "$1" != test-rest ]\n')
    make.chmod(0o755)
    done = ci_run(tmp_path, [name for name in GITHUB_HAS if name != "make"], UBUNTU)
    assert done.returncode == 1
    assert done.stdout.endswith("make test\nmake test-rest\n")


def test_ci_fails_and_names_a_program_that_it_cannot_install(tmp_path: Path) -> None:
    done = ci_run(tmp_path, GITHUB_HAS, UBUNTU | {"tmux": ""})
    assert done.returncode == 1
    assert "Still missing: tmux." in done.stderr
    assert "make test" not in done.stdout


INSTALLS = 'cp -R "$PATH/package" "$PATH/conda"'


@pytest.mark.parametrize(
    ("programs", "chosen"),
    [
        ({"python3.14": "true", "micromamba": INSTALLS}, "python3.14"),
        ({"python3.14": "exit 127", "micromamba": INSTALLS}, "conda/bin/python3.14"),
        ({"python3.15": "true", "micromamba": "exit 1"}, None),
        ({"python3.15": "true"}, None),
    ],
)
def test_ci_finds_a_version_of_python_or_says_it_has_none(tmp_path: Path, programs, chosen) -> None:
    (tmp_path / "package/bin").mkdir(parents=True)
    (tmp_path / "cp").symlink_to(shutil.which("cp"))
    for name, script in (programs | {"package/bin/python3.14": "true"}).items():
        (tmp_path / name).write_text(f"#!/bin/bash\n{script}\n")
        (tmp_path / name).chmod(0o755)
    command = ["/bin/bash", RUN.with_name("find-python"), "3.14", tmp_path / "conda"]
    done = subprocess.run(command, env={"PATH": str(tmp_path)}, capture_output=True, text=True, check=True)
    assert done.stdout == (f"{tmp_path / chosen}\n" if chosen else "")
    assert ("SKIPPED" in done.stderr) == (chosen is None)


@pytest.mark.parametrize("number", [signal.SIGHUP, signal.SIGINT], ids=["nohup make test", "make test &"])
def test_a_program_under_test_gets_a_signal_that_the_tests_ignore(number: signal.Signals) -> None:
    before = signal.signal(number, signal.SIG_IGN)
    try:
        children_get_signals()
        signal.raise_signal(number)  # the tests go on
        code = f"import signal; signal.raise_signal({number})"
        assert subprocess.run([sys.executable, "-c", code], capture_output=True).returncode == -number
    finally:
        signal.signal(number, before)
