"""Give the context of a design the shape that the rest of kvlab knows from stage 6, and open it again."""

from __future__ import annotations

from base64 import b64decode, b64encode
from zlib import crc32

from kvlab.copies import NOTHING, Actor, Context, Key
from kvlab.design.contexts.validate import require_data
from kvlab.design.disk.serialize import Packer
from kvlab.errors import BadContext
from kvlab.text.script_words import quoted


def sealed(own: object, key: Key, packer: Packer) -> Context:
    """Return what a client gets for this context of a design. Raises TypeError if it can't travel.

    It's a clock with one name: the packed context, after a checksum that ties it to its key.
    """
    packed = packer.pack(own)
    return Context(((Actor(f"{_checksum(key, packed)}:{b64encode(packed).decode()}"), 1),))


def opened(context: Context, key: Key, packer: Packer) -> object:
    """Return what `sealed` was given, or None if the client has seen nothing. Raises BadContext."""
    if context == NOTHING:
        return None
    name = context.clock[0][0] if context.clock else ""
    checksum, _, text = name.partition(":")
    try:
        packed = b64decode(text, validate=True)
        if checksum != _checksum(key, packed):
            raise ValueError("it's of another key, or it was changed")
        require_data(packed, packer)
        return packer.unpack(packed)
    except Exception as error:  # after an edit, the design's own classes can raise anything
        raise BadContext(
            f"this context doesn't fit {quoted(key)}: {error}. Nothing was written. "
            "Read the key again, and send back the context that you get"
        ) from None


def _checksum(key: Key, packed: bytes) -> str:
    return f"{crc32(packed, crc32(key)):08x}"
