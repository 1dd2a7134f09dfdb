"""The site's build says which Node.js it needs."""

import subprocess

import pytest

from kvlab.web.publish.bundle import node_js


@pytest.fixture
def install(tmp_path, monkeypatch):
    """Let PATH have only these programs. Each says this version, and fails if it's asked to."""
    monkeypatch.setenv("PATH", str(tmp_path))

    def programs(version, *names):
        for name in names:
            (tmp_path / name).write_text(f'#!/bin/sh\necho {version}\n[ "$1" != fail ]\n')
            (tmp_path / name).chmod(0o755)

    return programs


@pytest.mark.processes(sometimes=True)
@pytest.mark.parametrize(
    ("version", "names", "cause"),
    [
        ("v26.0.0", ["npm"], "there is no `node` on your PATH"),
        ("v26.0.0", ["node"], "there is no `npm` on your PATH"),
        ("v25.9.1", ["node", "npm"], "you have v25.9.1"),
        ("v9.0.0", ["node", "npm"], "you have v9.0.0"),
    ],
)
def test_missing_or_old_node_is_named(install, tmp_path, version, names, cause):
    install(version, *names)
    with pytest.raises(SystemExit, match=f"needs Node.js 26 or newer, with npm, but {cause}. Install"):
        node_js.npm("pack", folder=tmp_path)


@pytest.mark.processes
def test_new_node_runs_and_its_failure_is_raised(install, tmp_path, capfd):
    install("v26.0.0", "node", "npm")
    node_js.node("draw.js")
    assert capfd.readouterr() == ("", "v26.0.0\n")
    with pytest.raises(subprocess.CalledProcessError):
        node_js.node("fail")
    with pytest.raises(subprocess.CalledProcessError):
        node_js.npm("fail", folder=tmp_path)
