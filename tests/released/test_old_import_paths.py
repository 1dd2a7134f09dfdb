"""A file that has moved can still be imported by its old name."""

import runpy
import sys
from importlib import import_module
from importlib.util import find_spec

import pytest

from kvlab.moved import MOVED
from tests.released.freeze import promised


@pytest.mark.long
def test_each_released_path_still_imports():
    """The list is the release's, so a lost row of `MOVED` fails. test_api_and_formats.py has the names."""
    assert [path for path in promised("modules") if not (path in sys.modules or find_spec(path))] == []
    for path in MOVED:
        import_module(path)


def test_old_path_is_the_module_of_today_and_no_copy():
    assert import_module("kvlab.check.linear") is import_module("kvlab.check.linearizability")


def test_folder_in_which_git_has_left_only_compiled_files_hides_no_old_path(tmp_path, monkeypatch):
    (tmp_path / "view" / "__pycache__").mkdir(parents=True)
    lab = import_module("kvlab.lab")
    monkeypatch.setattr(lab, "__path__", [*lab.__path__, str(tmp_path)])
    monkeypatch.delitem(sys.modules, "kvlab.lab.view", raising=False)
    assert import_module("kvlab.lab.view").View is import_module("kvlab.lab.tabs.view_model").View


def test_path_that_never_existed_is_still_an_error():
    with pytest.raises(ModuleNotFoundError):
        import_module("kvlab.lab.never")


def test_old_path_still_runs_as_a_program(monkeypatch, capsys):
    monkeypatch.setattr("sys.argv", ["serve", "--help"])
    monkeypatch.delitem(sys.modules, "kvlab.web.serve", raising=False)
    monkeypatch.delitem(sys.modules, "kvlab.web.publish.serve", raising=False)
    with pytest.raises(SystemExit) as end:
        runpy.run_module("kvlab.web.serve", run_name="__main__")
    assert not end.value.code
    assert "Serve the built SITE" in capsys.readouterr().out
