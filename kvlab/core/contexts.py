"""Contexts as clients see them: a string to send back with the next write. They don't have to understand it.

Source: DeCandia et al. 2007, section 4.4: a write carries the context of the read that came before it.
"""

from __future__ import annotations

from base64 import b64decode, b64encode

import msgspec

from kvlab.copies import NOTHING, Context, Siblings
from kvlab.core.clocks import sound
from kvlab.errors import BadContext

_decoder = msgspec.msgpack.Decoder(Context)


def seen_in(found: object) -> Context | None:
    """Return the context in what an operation returned. None if it has none."""
    context = found.context if isinstance(found, Siblings) else found
    return context if isinstance(context, Context) else None


def context_in(found: object) -> bytes:
    """Encode the context in what an operation returned. Empty if it has none."""
    context = seen_in(found)
    return b"" if context is None else b64encode(msgspec.msgpack.encode(context))


def context_of(opaque: bytes) -> Context:
    """Decode what `context_in` made. Empty means that the client has seen nothing. Raises BadContext."""
    if not opaque:
        return NOTHING
    try:
        context = _decoder.decode(b64decode(opaque, validate=True))
    except ValueError, RecursionError, msgspec.MsgspecError:
        context = None
    if context is None or not sound(context):
        raise BadContext(
            f"expected a context as KV.GET and KV.PUT return it, but got {opaque[:40]!r}. "
            "Read the key again, and send back the context that you get"
        )
    return context
