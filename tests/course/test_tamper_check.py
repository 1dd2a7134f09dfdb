"""The tamper check names the code that was replaced, and lets data change."""

import sys
from types import ModuleType

import pytest

from kvlab.course.runner.tampering import TamperCheck

CHECKS = """
from collections import UserDict

runs = 0

def same(): ...

class Base:
    def run(self): ...

class Result(Base):
    @property
    def passed(self): ...
"""


@pytest.fixture
def checks(monkeypatch):
    module = ModuleType("fake_checks")
    exec(CHECKS, vars(module))
    monkeypatch.setitem(sys.modules, module.__name__, module)
    return module


@pytest.fixture
def tamper_check(checks):
    snapshot = TamperCheck()
    snapshot.note((checks.__name__,))
    return snapshot


@pytest.mark.parametrize("name", ["same", "Result", "Base.run", "Result.run", "Result.passed"])
def test_replaced_function_class_method_or_property_is_named(name, checks, tamper_check):
    exec(f"{name} = True", vars(checks))
    assert tamper_check.replaced() == f"fake_checks.{name}"


def test_replaced_module_is_named(tamper_check, monkeypatch):
    monkeypatch.setitem(sys.modules, "fake_checks", ModuleType("fake_checks"))
    assert tamper_check.replaced() == "fake_checks"


def test_data_and_imported_classes_may_change(checks, tamper_check, monkeypatch):
    checks.runs, checks.Result.note = 1, "new"
    monkeypatch.setattr(checks.UserDict, "copy", lambda self: self)
    assert tamper_check.replaced() == ""
