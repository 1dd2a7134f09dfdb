"""The commands about keys and values.

There are two kinds. Any node of any stage can coordinate a plain read or a plain write. INCR, SET with NX,
EXPIRE and their like read first and write what follows from it. That's only honest where no other write can
come between the two: in stage 1, where one process has all data and never waits. In stage 10, they are one
entry of the log. `require_atomic` refuses them elsewhere.

KEYS, SCAN, DBSIZE and FLUSHALL are about the keys that this node stores. No node of a Dynamo-style store has
a list of all keys.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from math import inf
from typing import TypeVar, cast
from zlib import crc32

from kvlab.copies import Copy, Item, Key
from kvlab.errors import KvlabError, OperationError, Outcome, ValueDiffers
from kvlab.messages import Write
from kvlab.world.process.resp.argument_parsing import EXPIRY, glob, integer_of, moment
from kvlab.world.process.resp.parser import REQUEST_BYTES_MAX, Request
from kvlab.world.process.resp.replies import OK, ErrorReply, array, bulk, integer, text_of, wrong_number
from kvlab.world.process.resp.session import RedisSession

T = TypeVar("T")

REPLY_BYTES_MAX = REQUEST_BYTES_MAX
"""The most bytes of values in one reply: an MGET can name the largest value a million times."""
HASHES = 2**32
"""How many hashes crc32 has. A SCAN goes through them in order."""
SCANS = 50
"""How many calls of SCAN it takes at most to see all keys, more or less."""


def require_atomic(session: RedisSession, doing: str, *, expiry: bool = False) -> None:
    """Raise ErrorReply where another write can come between a read and the write that follows from it.

    `expiry`: the command is about a time to live, which stage 10 doesn't have.
    """
    stage = session.host.stage
    if stage.conditions:  # only the commands about expiry come here
        stage.require_expiry()
    if stage.calls:
        if expiry:
            stage.require_expiry()
        raise ErrorReply(
            f"ERR nothing was done: {stage.title}, can't do {doing}. If your node has a method `cas`, then "
            "SET works with IFEQ or NX"
        )
    if not stage.atomic:
        instead = "" if expiry else ". Stage 10 has consensus"
        raise ErrorReply(
            f"ERR nothing was done: {doing} reads first and then writes. In {stage.title}, another node may "
            "write between the two, and only consensus could prevent that. Stage 1 can do it, because one "
            f"process has all data{instead}"
        )


class PartlyDone(OperationError):
    """A command on several keys failed after it had written some of them."""

    outcome = Outcome.UNKNOWN


async def write_each(
    session: RedisSession, keys: Sequence[T], write: Callable[[T], Awaitable[object]]
) -> int:
    """Write one key after the other. Return how many writes returned something true."""
    count = 0
    for done, key in enumerate(keys):
        try:
            count += bool(await write(key))
        except KvlabError as error:
            if done == 0:
                raise
            raise PartlyDone(f"{done} of {len(keys)} keys are written. The next one: {error}") from error
        await session.give_way()
    return count


# -- read and write ------------------------------------------------------------------------------


def only(copy: Copy | None) -> bytes | None:
    """Return the one value of this copy, or None. Raises ErrorReply for siblings."""
    values = () if copy is None else copy.values
    if len(values) > 1:
        raise ErrorReply(
            f"SIBLINGS this key has {len(values)} values: their writers hadn't seen each other's. "
            "KV.GET shows them all. After that, your next SET on the same connection replaces them"
        )
    return values[0] if values else None


async def get(session: RedisSession, args: Request) -> bytes:
    found = await session.get(args[1])
    value = only(found)  # raises ErrorReply, and then the client hasn't seen anything
    session.shown(args[1], found)
    return session.nil if value is None else bulk(value)


async def mget(session: RedisSession, args: Request) -> bytes:
    replies, room = [], REPLY_BYTES_MAX
    copies: dict[Key, Copy | None] = {}
    for key in args[1:]:
        copies[key] = await session.get(key)
        value = only(copies[key])
        room -= len(value or b"")
        if room < 0:
            raise ErrorReply(f"ERR these values have more than {REPLY_BYTES_MAX} bytes. Ask for fewer keys")
        replies.append(session.nil if value is None else bulk(value))
        await session.give_way()
    for key, copy in copies.items():
        session.shown(key, copy)
    return array(replies)


async def exists(session: RedisSession, args: Request) -> bytes:
    """Count the keys that have a value. A key named twice counts twice."""
    found = 0
    for key in args[1:]:
        found += await _left_ms(session, key) != MISSING
        await session.give_way()
    return integer(found)


async def strlen(session: RedisSession, args: Request) -> bytes:
    return integer(len(only(await session.get(args[1])) or b""))


async def type_(session: RedisSession, args: Request) -> bytes:
    return b"+none\r\n" if await _left_ms(session, args[1]) == MISSING else b"+string\r\n"


async def set_(session: RedisSession, args: Request) -> bytes:
    key, value = args[1], args[2]
    if len(args) == 3:
        await session.put(key, Item(value))
        return OK
    options, expires_ms = set_options(args[0], args[3:], session.host.now_ms())
    if not options or (expires_ms is not None and not session.host.stage.expiry):  # `put` refuses that
        await session.put(key, Item(value, expires_ms))
        return OK
    only_if = options.get(b"IFEQ", options.get(b"NX"))
    unless = options.get(b"IFNE", options.get(b"XX"))
    write = Write(key, value, only_if, unless, returns_old=b"GET" in options)
    if session.host.stage.conditions:
        try:
            done, old = True, (await session.write(write)).value
        except ValueDiffers as differs:
            done, old = False, differs.found
    else:
        require_atomic(session, f"SET with {next(iter(options)).decode()}", expiry=expires_ms is not None)
        item = await _item(session, key)
        old = None if item is None else item.value
        if b"KEEPTTL" in options and item is not None:
            expires_ms = item.expires_ms
        if done := write.allows(old):
            await session.put(key, Item(value, expires_ms))
    if write.returns_old:
        return session.nil if old is None else bulk(old)
    return OK if done else session.nil


def set_options(
    command: bytes, words: Sequence[bytes], now_ms: int
) -> tuple[dict[bytes, tuple[bytes, ...]], int | None]:
    """Return those options of SET that need the old value, each with the value that it names, if any. Also
    return when the key expires, in ms since 1970."""
    options: dict[bytes, tuple[bytes, ...]] = {}
    expiry = None
    rest = iter(words)
    for word in rest:
        option = word.upper()
        if option in EXPIRY and expiry is None and (amount := next(rest, None)) is not None:
            expiry = option, amount
        elif option in (b"IFEQ", b"IFNE") and option not in options and (old := next(rest, None)) is not None:
            options[option] = (old,)
        elif option in (b"NX", b"XX", b"GET", b"KEEPTTL"):
            options[option] = ()
        else:
            raise ErrorReply(
                "ERR syntax error: SET takes NX, XX, GET, KEEPTTL, IFEQ or IFNE with a value, and EX or PX "
                "with a number"
            )
    conditions = options.keys() & {b"NX", b"XX", b"IFEQ", b"IFNE"}
    if len(conditions) > 1 or (b"KEEPTTL" in options and expiry is not None):
        raise ErrorReply("ERR syntax error: these options of SET contradict each other")
    if expiry is None:
        return options, None
    if integer_of(expiry[1]) <= 0:
        raise ErrorReply(f"ERR invalid expire time in '{text_of(command).lower()}' command: must be above 0")
    return options, moment(command, *expiry, now_ms)


async def mset(session: RedisSession, args: Request) -> bytes:
    """Write several keys. Another client can see some of them written and others not yet."""
    if len(args) % 2 == 0:
        raise wrong_number("MSET", "the last key has no value")
    pairs = list(zip(args[1::2], args[2::2], strict=True))
    await write_each(session, pairs, lambda pair: session.put(pair[0], Item(pair[1])))
    return OK


async def delete(session: RedisSession, args: Request) -> bytes:
    return integer(await write_each(session, args[1:], session.delete))


# -- read, then write ----------------------------------------------------------------------------


async def _item(session: RedisSession, key: Key) -> Item | None:
    """Return a key's item. Call this only in atomic stages, because the others store more than an Item."""
    return cast("Item | None", await session.get(key))


async def getdel(session: RedisSession, args: Request) -> bytes:
    if session.host.stage.conditions:
        old = (await session.write(Write(args[1], None, returns_old=True))).value
        return session.nil if old is None else bulk(old)
    require_atomic(session, "GETDEL")
    reply = await get(session, args)
    await session.delete(args[1])
    return reply


async def incrby(session: RedisSession, args: Request) -> bytes:
    if session.host.stage.conditions:
        return integer(int((await session.write(Write(args[1], None, add=integer_of(args[2])))).value or 0))
    require_atomic(session, "INCR")
    old = await _item(session, args[1])
    total = integer_of(old.value if old else b"0") + integer_of(args[2])
    integer_of(b"%d" % total, "ERR increment or decrement would overflow")
    await session.put(args[1], Item(b"%d" % total, old.expires_ms if old else None))
    return integer(total)


CONDITIONS: dict[bytes, Callable[[float, float], bool]] = {
    b"NX": lambda old, new: old == inf,
    b"XX": lambda old, new: old < inf,
    b"GT": lambda old, new: old < new,
    b"LT": lambda old, new: new < old,
}
"""When EXPIRE may replace the time at which a key expires. A key that lives forever expires at `inf`."""


async def expire(session: RedisSession, args: Request) -> bytes:
    """EXPIRE, PEXPIRE, EXPIREAT and PEXPIREAT: 1 if the key now expires then, else 0."""
    name, conditions = args[0].upper(), {word.upper() for word in args[3:]}
    require_atomic(session, name.decode(), expiry=True)
    for word in args[3:]:
        if word.upper() not in CONDITIONS:
            raise ErrorReply(
                f"ERR Unsupported option {text_of(word)}: {name.decode()} takes NX, XX, GT or LT"
            )
    if b"NX" in conditions and len(conditions) > 1:
        raise ErrorReply("ERR NX and XX, GT or LT options at the same time are not compatible")
    if {b"GT", b"LT"} <= conditions:
        raise ErrorReply("ERR GT and LT options at the same time are not compatible")
    option = (b"PX" if name.startswith(b"P") else b"EX") + (b"AT" if name.endswith(b"AT") else b"")
    expires_ms = moment(name, option, args[2], session.host.now_ms())
    item = await _item(session, args[1])
    if item is None or not all([CONDITIONS[word](item.expires_ms or inf, expires_ms) for word in conditions]):
        return integer(0)
    await session.put(args[1], Item(item.value, expires_ms))
    return integer(1)


async def persist(session: RedisSession, args: Request) -> bytes:
    require_atomic(session, "PERSIST", expiry=True)
    item = await _item(session, args[1])
    if item is None or item.expires_ms is None:
        return integer(0)
    await session.put(args[1], Item(item.value))
    return integer(1)


# -- expiry --------------------------------------------------------------------------------------

MISSING, FOREVER = -2, -1


async def _left_ms(session: RedisSession, key: Key) -> int:
    """Return how long the key will live: FOREVER without an expiry, MISSING without a value."""
    copy = await session.get(key)
    if copy is None or not copy.alive:
        return MISSING
    return FOREVER if copy.expires_ms is None else max(copy.expires_ms - session.host.now_ms(), 0)


async def ttl(session: RedisSession, args: Request) -> bytes:
    left_ms = await _left_ms(session, args[1])
    return integer(left_ms if left_ms < 0 else (left_ms + 500) // 1000)


async def pttl(session: RedisSession, args: Request) -> bytes:
    return integer(await _left_ms(session, args[1]))


# -- the keys of this node -----------------------------------------------------------------------


def _own_keys(session: RedisSession) -> list[Key]:
    return session.host.node.store.living(session.host.now_ms())


async def _matching(session: RedisSession, keys: Sequence[Key], pattern: bytes) -> bytes:
    matches, found = glob(pattern), []
    for key in keys:
        if matches(key):
            found.append(bulk(key))
        await session.give_way()
    return array(found)


async def keys(session: RedisSession, args: Request) -> bytes:
    return await _matching(session, _own_keys(session), args[1])


async def scan(session: RedisSession, args: Request) -> bytes:
    """Return the keys whose hashes come next after the cursor.

    A key's hash never changes. So a scan finds every key that is there from its first call to its last,
    whatever other clients write, and the node remembers nothing about it. Each call looks at all keys: if
    there are many, it returns more of them than COUNT says.
    """
    options = dict(zip([word.upper() for word in args[2::2]], args[3::2], strict=False))
    count = integer_of(options.get(b"COUNT", b"10"))
    if len(args) % 2 or not options.keys() <= {b"MATCH", b"COUNT", b"TYPE"} or count < 1:
        raise ErrorReply("ERR syntax error: SCAN takes a cursor, MATCH pattern, COUNT number, TYPE type")
    if not args[1].isdigit():
        raise ErrorReply("ERR invalid cursor")
    start, stored = integer_of(args[1]), _own_keys(session)
    end = start + HASHES * max(count, len(stored) // SCANS, 1) // max(len(stored), 1)
    is_string = options.get(b"TYPE", b"string").lower() == b"string"  # all values are
    found = [key for key in stored if start <= crc32(key) < end] if is_string else []
    cursor = bulk(str(end if end < HASHES else 0))
    return array([cursor, await _matching(session, found, options.get(b"MATCH", b"*"))])


async def dbsize(session: RedisSession, args: Request) -> bytes:
    return integer(len(session.host.node.store))


async def flushall(session: RedisSession, args: Request) -> bytes:
    if [word.upper() for word in args[1:]] not in ([], [b"ASYNC"], [b"SYNC"]):
        raise ErrorReply("ERR syntax error: FLUSHALL takes ASYNC or SYNC")
    host = session.host
    if host.stage.journal:
        raise ErrorReply(
            f"ERR nothing was deleted: in {host.stage.title}, each entry of the log changes one key. Delete "
            "the keys with DEL"
        )
    if not host.stage.atomic:
        instead = "start a cluster with a new folder" if host.config.durable else "restart the cluster"
        raise ErrorReply(
            f"ERR nothing was deleted: in {host.stage.title}, other nodes store keys too, and a node can "
            f"only empty itself. Delete the keys with DEL, or {instead}"
        )
    for key in host.node.store.keys(host.now_ms()):
        host.node.store.remove(key, "flushed")
        await session.give_way()
    return OK
