"""The benchmarks can run the last release's code, and fail if this code is slower."""

import os
import subprocess
import sys
from contextlib import nullcontext

import pytest

from bench import fuzz, release, simulator, site_waits
from bench.release import ROOT, no_slower, side_by_side, unpack_release, with_release

SCRIPTS = (ROOT / "bench" / "replay.py").read_text(encoding="utf-8"), fuzz.FUZZING


@pytest.mark.processes
def test_scripts_import_only_what_the_release_has(tmp_path):
    if not unpack_release(tmp_path):
        pytest.skip("git can't supply the last release")
    imports = [line for script in SCRIPTS for line in script.splitlines() if line.startswith("from kvlab")]
    assert imports
    command = [sys.executable, "-P", "-c", "\n".join(imports)]
    env = os.environ | {"PYTHONPATH": str(tmp_path)}
    done = subprocess.run(command, env=env, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (0, "")


@pytest.mark.parametrize(
    ("our_times", "verdict"),
    [([1], "ok"), ([2.2], "ok"), ([2.3, 2.3, 2], "too close to call"), ([2.3, 2.3, 2.3], "MISSED")],
)
def test_comparison_repeats_until_a_round_is_within_the_tolerance(our_times, verdict):
    times = iter(our_times)
    ratio, ours = no_slower("a check", lambda: (next(times), 2))
    assert (ratio.verdict, ours.runs) == (verdict, our_times)


@pytest.mark.parametrize(("took_s", "verdict"), [(0.9, "ok"), (1.0, "ok"), (1.15, "MISSED")])
def test_simulator_fails_if_it_is_slower_than_the_release(took_s, verdict, tmp_path, monkeypatch):
    monkeypatch.setattr(simulator, "_replayer", nullcontext)
    monkeypatch.setattr(simulator, "_replay", lambda code, _: (took_s if code == ROOT else 1.0, ""))
    ratio, *_ = simulator.against_release(tmp_path)
    assert ratio.verdict == verdict


@pytest.mark.processes
@pytest.mark.parametrize(("path", "why"), [(None, "a clone with the whole history"), ("", "isn't installed")])
def test_without_the_release_a_benchmark_says_why_it_has_no_ratio(path, why, monkeypatch, capsys):
    monkeypatch.setattr(release, "RELEASE", "no-such-commit")
    if path is not None:
        monkeypatch.setenv("PATH", path)
    assert list(with_release(simulator.against_release)) == []
    assert why in capsys.readouterr().err


@pytest.mark.processes
def test_each_side_imports_its_own_kvlab(tmp_path):
    (tmp_path / "kvlab.py").touch()
    runs = side_by_side(tmp_path, ["-c", "import kvlab; print(kvlab.__file__, end='')"])
    assert [run.output for run in runs] == [str(ROOT / "kvlab" / "__init__.py"), str(tmp_path / "kvlab.py")]


@pytest.mark.processes
def test_program_that_fails_with_the_release_gets_no_time(tmp_path):
    (tmp_path / "kvlab.py").write_text("raise SystemExit(1)")
    with pytest.raises(subprocess.CalledProcessError):
        side_by_side(tmp_path, ["-c", "import kvlab"])


@pytest.fixture
def small_release(tmp_path, monkeypatch):
    """A release whose whole site is one file, which its own `kvlab` writes."""

    def unpack(folder):
        for name in "docs", "chapters", "kvlab":
            (folder / name).mkdir(exist_ok=True)
        (folder / "docs" / "chapters").write_text("../chapters")
        (folder / "kvlab" / "__init__.py").touch()
        (folder / "kvlab" / "__main__.py").write_text("open('site', 'w').write('of the release')")
        return True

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
