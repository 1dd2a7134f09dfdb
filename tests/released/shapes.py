"""Describe the fields of each stored format that has a number, one per line."""

from __future__ import annotations

import sqlite3
import tempfile
from contextlib import closing
from pathlib import Path

import msgspec
from msgspec import inspect as types

from kvlab.copies import Copy
from kvlab.core.raft_state_machine import Session
from kvlab.messages import RingSpec
from kvlab.services import raft_storage_rows as journal
from kvlab.services.handoff import _Row
from kvlab.trace import recording
from kvlab.trace.events import AnyEvent
from kvlab.world.machine_interfaces import Past
from kvlab.world.process import disk
from kvlab.world.process.disk_identity import Label


def fields(kind, path):
    """Yield a line for each value in this type. Leave out the names of classes, which aren't stored."""
    match kind:
        case types.StructType():
            path += f"<{kind.tag}>" if kind.tag is not None else ""
            for place, field in enumerate(kind.fields):
                # In an array, only the name shows that two numbers have changed places.
                inner = f"{path}[{place} {field.name}]" if kind.array_like else f"{path}.{field.encode_name}"
                yield from fields(field.type, inner)
                if not field.required:
                    implied = (
                        kind.cls.__struct_config__.omit_defaults and field.default is not msgspec.NODEFAULT
                    )
                    yield f"{inner}: if missing, {field.default!r}" if implied else f"{inner}: may be missing"
        case types.NamedTupleType():
            for place, field in enumerate(kind.fields):
                yield from fields(field.type, f"{path}[{place} {field.name}]")
        case types.UnionType():
            for one in kind.types:
                yield from fields(one, path)
        case types.TupleType():
            for place, one in enumerate(kind.item_types):
                yield from fields(one, f"{path}[{place}]")
        case types.CollectionType():
            yield from fields(kind.item_type, f"{path}[]")
        case types.DictType():
            yield from fields(kind.key_type, f"{path}{{key}}")
            yield from fields(kind.value_type, f"{path}{{value}}")
        case types.LiteralType():
            yield from (f"{path}: {value!r}" for value in kind.values)
        case types.EnumType():
            yield from (f"{path}: {member.value!r}" for member in kind.cls)
        case _:
            yield f"{path}: {type(kind).__name__.removesuffix('Type').lower()}"


def _lines(**parts):
    return [line for name, kind in parts.items() for line in fields(types.type_info(kind), name)]


def _columns():
    """Return the columns of the tables in a node's file."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "n1.sqlite")
        with closing(disk.SqliteDisk(path)) as file:
            file.keep("store", b"cart", b"milk")
        with closing(sqlite3.connect(path)) as file:
            columns = "SELECT t.name, c.name, c.type FROM sqlite_master t, pragma_table_info(t.name) c"
            return [f"table {table}.{column}: {kind}" for table, column, kind in file.execute(columns)]


def shapes():
    """Return the lines of each format, by its name and today's number: `recording-2`."""
    found = {
        f"recording-{recording.FORMAT}": _lines(header=recording.Header, event=AnyEvent),
        f"disk-{disk.FORMAT}": _columns()
        + _lines(store=Copy, hints=_Row, ring=RingSpec, past=Past, label=Label),
        f"journal-{journal.FORMAT}": _lines(
            promises=journal.Promises, head=journal.Head, batch=journal.Batch, session=Session
        ),
    }
    return {name: "".join(f"{line}\n" for line in sorted(set(lines))) for name, lines in found.items()}
