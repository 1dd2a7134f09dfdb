"""What a release offered is still there, and no stored format changes without a new number.

More may be offered at any time. The lists are in offered/ and stored/, and README.md says how they grow.
"""

from __future__ import annotations

import ast
import contextlib
import inspect
import re
from pathlib import Path

import click
import msgspec
import pytest

from kvlab.course.pieces import loader
from kvlab.course.released_files import released
from tests.released import offers
from tests.released.freeze import HERE, LISTS, digest, frozen, promised, released_formats, write_shapes
from tests.released.shapes import fields, shapes


@pytest.fixture(autouse=True)
def in_the_repository():
    with contextlib.chdir(HERE.parents[1]):
        yield


def accepts(thing, old):
    """Return whether each call that fitted the arguments `old` still fits, and means the same."""
    for call in (thing, type(thing).__call__, thing.__new__):
        for keyword, today in getattr(call, "renamed", {}).items():  # see moved.also_takes
            old = re.sub(rf"\b{keyword}\b", today, old)
    was = ast.parse(f"def _{old}: ...").body[0].args
    now = inspect.signature(thing)
    in_order = [one.arg for one in was.posonlyargs + was.args]
    by_name = {one.arg: None for one in was.kwonlyargs}
    needed = in_order[: len(in_order) - len(was.defaults)]
    needed_by_name = {
        name: None for name, default in zip(by_name, was.kw_defaults, strict=True) if not default
    }
    try:
        now.bind(*needed, **needed_by_name)
        now.bind(
            *in_order, *["more"] * 20 * bool(was.vararg), **by_name, **{"more": None} if was.kwarg else {}
        )
        now.bind(*was.posonlyargs, **{one.arg: None for one in was.args}, **by_name)
    except TypeError:
        return False
    places = list(zip(in_order, now.parameters.values(), strict=False))[len(was.posonlyargs) :]
    return all(name == one.name or one.kind is one.VAR_POSITIONAL for name, one in places)


def broken(line):
    """Say what has become of a Python name, or return "" if it works as it did."""
    name, bracket, rest = line.partition("(")
    try:
        thing = offers.find(name)
    except LookupError:
        owner, _, member = name.rpartition(".")
        with contextlib.suppress(LookupError):
            if not bracket and member in offers.members(offers.find(owner)):
                return ""
        return f"{line} is gone"
    if bracket and not (callable(thing) and accepts(thing, bracket + rest)):
        return f"{line} now takes {offers.arguments(thing) or 'no call'}"
    return ""


@pytest.mark.long
@pytest.mark.parametrize("name", ["python_in_pages", "python_in_packages", "python_in_recordings"])
def test_python_names_take_the_arguments_that_they_took(name):
    problems = list(filter(None, map(broken, promised(name))))
    assert not problems, "\n".join(problems)


@pytest.mark.processes
@pytest.mark.parametrize("name", ["commands", "redis", "output"])
def test_commands_take_and_print_what_they_did(name):
    gone = sorted(set(promised(name)) - set(getattr(offers, name)()))
    assert not gone, "These are gone:\n" + "\n".join(gone)


@pytest.mark.long
def test_init_writes_the_files_that_it_wrote():
    assert set(promised("workspace")) <= set(offers.workspace())


@pytest.mark.long
def test_checks_keep_their_names():
    today = set(offers.checks())
    for number, chapter in loader.chapters().items():
        today |= {
            f"{number} {old}" for old, new in released(chapter).checks.items() if f"{number} {new}" in today
        }
    gone = sorted(set(promised("checks")) - today)
    assert not gone, "Add these to [checks] in their chapter's released.toml:\n" + "\n".join(gone)


def test_lists_are_there_for_each_release():
    assert {release for name in LISTS for release in frozen(name).values()} >= {
        "2070343",
        "fcd6082",
        "53ca71a",
        "61bfbb8",
        "ac4810b7",
        "0df62988",
        "05cd8c52",
        "41dd21f1",
        "bb8ca54e",
        "04043527",
        "6b2333b8",
        "f7638ab5",
    }
    assert all(promised(name) for name in LISTS)
    assert set(frozen("withdrawn")) <= {line for name in LISTS for line in frozen(name)}


def test_stored_formats_have_the_fields_of_their_numbers():
    for name, shape in shapes().items():
        path = HERE / "stored" / f"{name}.txt"
        advice = (
            "Raise its FORMAT"
            if name in released_formats()
            else "Run python -m tests.released.freeze formats"
        )
        assert shape == (path.read_text(encoding="utf-8") if path.exists() else ""), (
            f"{name} has changed. {advice}"
        )


def test_released_formats_are_as_they_were_released():
    for name, was in released_formats().items():
        assert digest((HERE / "stored" / f"{name}.txt").read_text(encoding="utf-8")) == was, name


def test_a_released_format_cannot_be_renewed(tmp_path: Path):
    with pytest.raises(click.ClickException, match="disk-1 is released"):
        write_shapes({"recording-99": "new", "disk-1": "changed"}, tmp_path)
    assert not list(tmp_path.iterdir())


def test_a_shape_shows_a_renamed_field_but_not_a_renamed_class():
    def shape(name, field):
        outer = msgspec.defstruct("Header", [("own", msgspec.defstruct(name, [(field, str)]) | None)])
        return set(fields(msgspec.inspect.type_info(outer), "header"))

    assert shape("Own", "file") == shape("Yours", "file") != shape("Own", "files")


@pytest.mark.parametrize(
    ("now", "fits"),
    [
        (lambda key, r=2, *, via=None: None, True),
        (lambda key, r=3, w=2, via=None, *, more=0: None, True),
        (lambda key, r, *, via=None: None, False),
        (lambda name, r=2, *, via=None: None, False),
        (lambda key, w=2, r=2, *, via=None: None, False),
        (lambda key, *, r=2, via=None: None, False),
        (lambda key, r=2: None, False),
        (lambda key, r=2, *, via=None, client: None, False),
    ],
)
def test_a_function_may_only_gain_optional_arguments(now, fits):
    assert accepts(now, "(key, r=..., *, via=...)") == fits
