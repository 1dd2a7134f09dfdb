"""The benchmarks that compare with the last release can still run that release's code."""

import os
import subprocess
import sys

import pytest

from bench import load, site_waits
from bench.cases import TIMING
from bench.simulator import ROOT, unpack_release

SCRIPTS = {
    "simulator": (ROOT / "bench" / "replay.py").read_text(encoding="utf-8"),
    "cases": TIMING,
    "load": load.FUZZING + load.LOADING,
}


@pytest.mark.processes
@pytest.mark.parametrize("benchmark", SCRIPTS)
def test_script_imports_only_what_the_release_has(tmp_path, benchmark):
    if problem := unpack_release(tmp_path):
        pytest.skip(problem)
    imports = [line for line in SCRIPTS[benchmark].splitlines() if line.startswith("from kvlab")]
    assert imports
    command = [sys.executable, "-P", "-c", "\n".join(imports)]
    env = os.environ | {"PYTHONPATH": str(tmp_path)}
    done = subprocess.run(command, env=env, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (0, "")


@pytest.fixture
def small_release(tmp_path, monkeypatch):
    """A release whose whole site is one file, which its own `kvlab` writes."""

    def unpack(folder, parts, commit):
        for name in "docs", "chapters", "kvlab":
            (folder / name).mkdir(exist_ok=True)
        (folder / "docs" / "chapters").write_text("../chapters")
        (folder / "kvlab" / "__init__.py").touch()
        (folder / "kvlab" / "__main__.py").write_text("open('site', 'w').write('of the release')")
        return ""

    monkeypatch.setattr(site_waits, "ROOT", tmp_path)
    monkeypatch.setattr(site_waits, "unpack_release", unpack)
    monkeypatch.setattr(site_waits, "BUILD", ("kvlab",))


@pytest.mark.processes
def test_release_builds_its_own_site_after_the_fuzzer_has_set_the_import_path(small_release, monkeypatch):
    monkeypatch.setenv("PYTHONPATH", str(ROOT))
    monkeypatch.setenv("PYTHONSAFEPATH", "1")
    assert site_waits.site_of_the_release().read_text() == "of the release"


@pytest.mark.processes
def test_site_of_the_release_is_built_again_after_a_failure(small_release, monkeypatch):
    with monkeypatch.context() as broken:
        broken.setattr(site_waits, "BUILD", ("no_such_module",))
        with pytest.raises(subprocess.CalledProcessError):
            site_waits.site_of_the_release()
    assert site_waits.site_of_the_release().read_text() == "of the release"
