"""Read a TOML file that a person has written, and name the line of each mistake in it."""

from __future__ import annotations

import re
import tomllib
from collections.abc import Callable, Mapping, Sequence
from difflib import get_close_matches
from pathlib import Path
from typing import Annotated, Any, TypeVar

import msgspec
from msgspec import inspect

from kvlab.errors import UserError
from kvlab.text.cells import without_controls
from kvlab.text.textfile import read_text

T = TypeVar("T")
R = TypeVar("R")

Text = Annotated[str, msgspec.Meta(min_length=1)]

Place = Sequence[str | int]
"""The way to a value, such as ("checks", 2, "rule")."""

_WORDS = {
    "`int`": "a whole number", "`int | null`": "a whole number", "`float`": "a number with a point",
    "`str`": "a text", "`bool`": "true or false", "`array`": "a list", "`object`": "a table",
}  # fmt: skip


class Mistake(Exception):
    """A value in the file is wrong. In a text of several lines, `inner_line` counts from 1."""

    def __init__(self, place: Place, what: str, inner_line: int = 0) -> None:
        self.place, self.what, self.inner_line = place, what, inner_line


def read_file(
    path: Path,
    kind: type[T],
    finish: Callable[[T], R],
    *,
    newest: int,
    given: Mapping[str, object] = {},
    usual: Mapping[str, object] = {},
) -> R:
    """Read the file as a `kind`, and return what `finish` makes of it. Raises UserError.

    `newest` is the last format that we can read. What is `given` stands in place of the file's own settings.
    What is `usual` counts where the file says nothing.
    """
    try:
        text = read_text(path)
        table = _as_text(tomllib.loads(text))
    except OSError as error:
        raise UserError(f"can't read {path}: {error.strerror}") from None
    except (tomllib.TOMLDecodeError, RecursionError) as error:
        raise UserError(f"{path} isn't valid TOML: {error}") from None
    try:
        _check_format(table.pop("format", 1), newest)
        return finish(_converted({**usual, **table, **given}, kind))
    except Mistake as mistake:
        line = _line(text, mistake.place)
        if mistake.inner_line and (opening := re.search("(?:'''|\"\"\")(.*)", text.split("\n")[line - 1])):
            line += mistake.inner_line - (1 if opening[1].strip() else 0)  # TOML drops a first line break
        where = f"{path}, line {line}" if line else str(path)
        names = [part for part in mistake.place if isinstance(part, str)]
        raise UserError(": ".join([where, *names[-1:], mistake.what])) from None


def _as_text(value: Any) -> Any:
    """Return a value of TOML without control characters, because any text in it may reach a terminal."""
    match value:
        case str():
            return without_controls(value)
        case list():
            return [_as_text(item) for item in value]
        case dict():
            return {_as_text(name): _as_text(inner) for name, inner in value.items()}
    return value


def _check_format(number: object, newest: int) -> None:
    if type(number) is not int or number < 1:
        raise Mistake(("format",), f"expected {newest}, without quotes. You can also leave this line out")
    if number > newest:
        raise Mistake(
            ("format",), "this file is from a newer kvlab, and stays as it is. Update kvlab to use it"
        )


def _converted(table: dict[str, Any], kind: type[T]) -> T:
    _check_words(table, inspect.type_info(kind), ())
    try:
        return msgspec.convert(table, kind)
    except msgspec.ValidationError as error:
        what, _, way = str(error).partition(" - at ")
        for theirs, ours in _WORDS.items():
            what = what.replace(theirs, ours)
        place = [int(part) if part.isdigit() else part for part in re.findall(r"\w+", way)]
        raise Mistake(place, what[0].lower() + what[1:]) from None


def _check_words(value: object, kind: inspect.Type, place: Place) -> None:
    """Raise Mistake at the first name or word that is unknown or missing, with those that would fit."""
    match kind, value:
        case inspect.StructType(fields=fields), dict(table):
            known = {field.name: field.type for field in fields}
            for name, inner in table.items():
                if name not in known:
                    raise Mistake((*place, name), _unknown(name, [*known], place))
                _check_words(inner, known[name], (*place, name))
            for field in fields:
                if field.required and field.name not in table:
                    raise Mistake(place, f"`{field.name}` is missing")
        case inspect.VarTupleType(item_type=item_type), list(items):
            for index, item in enumerate(items):
                _check_words(item, item_type, (*place, index))
        case inspect.UnionType(types=types), dict() | list():
            for one in types:
                if isinstance(one, inspect.StructType | inspect.VarTupleType):
                    _check_words(value, one, place)
        case inspect.EnumType(cls=words), _ if value not in list(words):
            raise Mistake(place, f"expected one of {', '.join(map(str, words))}, not {value!r}")
        case inspect.LiteralType(values=values), _ if value not in values:
            raise Mistake(place, f"expected one of {', '.join(map(str, values))}, not {value!r}")


def _unknown(name: str, known: list[str], place: Place) -> str:
    if close := get_close_matches(name, known, n=1, cutoff=0.75):
        return f"there is no such setting. Did you mean `{close[0]}`?"
    above = ". A setting of the whole file stands above the first [[...]]" if place else ""
    return f"there is no such setting here, only {', '.join(known)}{above}"


def _line(text: str, place: Place) -> int:
    """Return the line of this place, or else of the table that it's in. 0 if the file has neither."""
    starts = 0
    found: re.Match[str] | None = None
    match place:
        case [str(outer), str(inner), int(index), *rest] if f"[[{outer}.{inner}]]" in text:
            return _line(text, (f"{outer}.{inner}", index, *rest))
        case [str(table), int(index), *rest]:
            headings = list(re.finditer(rf"^[ \t]*\[\[ *{re.escape(table)} *\]\]", text, re.MULTILINE))
            if index < len(headings):
                found, place = headings[index], rest
                starts = found.end()
                ends = headings[index + 1].start() if index + 1 < len(headings) else len(text)
                if rest and f"[[{table}.{rest[0]}]]" in text[starts:ends]:  # it has a list of tables itself
                    return text.count("\n", 0, starts) + (_line(text[starts:ends], (table, *rest)) or 1)
    if place:
        section = re.split(r"^[ \t]*\[\[", text[starts:], maxsplit=1, flags=re.MULTILINE)[0]
        setting = re.compile(rf"^[ \t]*{re.escape(str(place[0]))} *=", re.MULTILINE)
        found = setting.search(text, starts, starts + len(section)) or found
        found = found or re.search(rf"^[ \t]*\[{re.escape(str(place[0]))}\]", text, re.MULTILINE)
    return text.count("\n", 0, found.start()) + 1 if found else 0
