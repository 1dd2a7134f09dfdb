"""The commands about commands: COMMAND, which client libraries and redis-cli ask, and KV.HELP for people."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.world.process.resp.dispatch import COMMANDS, Command, described, subcommand
from kvlab.world.process.resp.parser import Request
from kvlab.world.process.resp.replies import ErrorReply, array, bulk, bulks, integer, wrong_number
from kvlab.world.process.resp.session import RedisSession

FLAGS = {
    "readonly": "KEYS SCAN",
    "readonly fast": "GET MGET EXISTS TOUCH STRLEN TYPE TTL PTTL DBSIZE KV.GET KV.WHERE",
    "write": "DEL FLUSHALL FLUSHDB KV.DEL",
    "write fast": "GETDEL UNLINK EXPIRE PEXPIRE EXPIREAT PEXPIREAT PERSIST",
    "write denyoom": "SET SETEX PSETEX MSET KV.PUT",
    "write denyoom fast": "SETNX GETSET INCR DECR INCRBY DECRBY",
}
"""What Redis says of commands that read or write."""


def _all() -> list[Command]:
    return [row for row in COMMANDS.values() if "|" not in row.name]


def _asked(names: Request) -> Sequence[Command | None]:
    """Return the commands with these names, or all. Raises ErrorReply."""
    if len(names) > len(COMMANDS):
        raise wrong_number("COMMAND", f"there are only {len(COMMANDS)} commands")
    return [COMMANDS.get(name.upper()) for name in names] or _all()


def _keys(row: Command) -> tuple[int, int, int]:
    """Return which word is the first key, which is the last (-1: to the end), and the step between keys."""
    if " key" not in row.usage:
        return 0, 0, 0
    return (1, -1, 1 + ("value" in row.usage)) if "..." in row.usage else (1, 1, 1)


async def command(session: RedisSession, args: Request) -> bytes:
    return await (command_info if len(args) == 1 else subcommand)(session, args)


async def command_count(session: RedisSession, args: Request) -> bytes:
    return integer(len(_all()))


async def command_list(session: RedisSession, args: Request) -> bytes:
    return bulks([row.name.lower() for row in COMMANDS.values()])


async def command_info(session: RedisSession, args: Request) -> bytes:
    """Return what programs need to know of each command. The empty arrays are hints for Redis Cluster."""
    return array([session.nil if row is None else _info(row) for row in _asked(args[2:])])


def _info(row: Command) -> bytes:
    arity = row.least if row.least == row.most else -row.least
    flags = " ".join([flags for flags, names in FLAGS.items() if row.name in names.split()]).split()
    fields = [bulk(row.name.lower()), integer(arity), bulks(flags), *map(integer, _keys(row))]
    return array([*fields, bulks([f"@{row.group}"]), array([]), array([]), array([])])


async def command_docs(session: RedisSession, args: Request) -> bytes:
    """Return what redis-cli shows while a person types."""
    return session.map({row.name.lower(): _docs(session, row) for row in _asked(args[2:]) if row is not None})


def _docs(session: RedisSession, row: Command) -> bytes:
    takes = session.map({"name": bulk(row.usage.partition(" ")[2]), "type": bulk("string")})
    fields = {"summary": bulk(row.summary), "group": bulk(row.group), "arguments": array([takes])}
    return session.map(fields)


async def command_getkeys(session: RedisSession, args: Request) -> bytes:
    """Return those words of a request that are keys."""
    request = args[2:]
    row = COMMANDS.get(request[0].upper())
    if row is None:
        raise ErrorReply("ERR Invalid command specified")
    first, last, step = _keys(row)
    if not first:
        raise ErrorReply("ERR The command has no key arguments")
    if not row.takes(request):
        raise ErrorReply(f"ERR Invalid number of arguments specified for command: {row.usage}")
    return bulks(request[first : len(request) if last < 0 else last + 1 : step])


def _of_a_design(session: RedisSession) -> list[str]:
    stage = session.host.stage
    more = ["KV.WHERE calls the method that you have marked with @kvlab.replicas."] if stage.places else []
    if stage.contexts:
        more.append("KV.GET returns your context and all siblings. KV.PUT ... CONTEXT hands it back.")
        more.append("Otherwise, your `put` gets the last context that this connection has seen.")
    return [
        f"This is {session.host.me}, a node of {stage.title}.",
        "SET and MSET call your `put`. GET, MGET and EXISTS call your `get`.",
        "DEL calls your `delete`" + ("." if stage.deletes else ", once you have written it."),
        "SET with IFEQ or NX calls your `cas`" + ("." if stage.conditions else ", once you have written it."),
        *more,
        "KEYS, SCAN and DBSIZE are about the `store` of this node, not the whole cluster.",
        "INFO and KV.STATE describe this node, and KV.MEMBERS lists all nodes.",
        "FAILED: your node says that nothing was written. UNKNOWN: maybe written.",
    ]


async def kv_help(session: RedisSession, args: Request) -> bytes:
    """List all commands, and say where they differ from Redis."""
    if session.host.stage.calls:
        return bulks(_of_a_design(session))
    redis = ", ".join(sorted([row.name for row in _all() if row.group != "kv"]))
    lines = [
        f"This is {session.host.me}, a node of {session.host.stage.title}.",
        f"Redis' commands: {redis}",
        "",
        *described("KV."),
        "",
        "KEYS, SCAN and DBSIZE are about the keys that this node stores, not the whole cluster.",
        "FAILED: certainly not written. UNKNOWN: maybe written. It can still happen after your next read.",
    ]
    if session.host.stage.conditions:
        lines.append(
            "After UNKNOWN, send the same SET with IFEQ again: only one of the two finds the old value."
        )
        lines.append("INCR and SET with IFEQ, NX or XX work at any node. Only stage 1 has EXPIRE and MULTI.")
    elif not session.host.stage.atomic:
        lines.append("Only stage 1 has INCR, EXPIRE, SET NX, MULTI and their like. Stage 10 has some again.")
    return bulks(lines)
