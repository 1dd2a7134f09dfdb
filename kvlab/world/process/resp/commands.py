"""Every command of the Redis port.

Redis has many names for a few things. Only these few have code of their own. SHORT_FORMS says what the other
names stand for.
"""

from __future__ import annotations

from kvlab.env import Work
from kvlab.world.process.resp import admin_commands as admin
from kvlab.world.process.resp import data_commands as data
from kvlab.world.process.resp import help as help_
from kvlab.world.process.resp import kv_commands as kv
from kvlab.world.process.resp import transactions
from kvlab.world.process.resp.argument_parsing import integer_of
from kvlab.world.process.resp.dispatch import COMMANDS, Command, find, subcommand
from kvlab.world.process.resp.parser import Request
from kvlab.world.process.resp.replies import OK, ErrorReply, integer
from kvlab.world.process.resp.session import RedisSession

# fmt: off
_ROWS = {
    "string": (
        Command("GET key", "Read a key.", data.get),
        Command("SET key value [NX|XX|IFEQ old|IFNE old] [GET] [EX s|PX ms|EXAT s|PXAT ms|KEEPTTL]",
                "Write a key.", data.set_),
        Command("MGET key ...", "Read several keys.", data.mget),
        Command("MSET key value ...", "Write several keys.", data.mset),
        Command("GETDEL key", "Read a key and delete it.", data.getdel),
        Command("INCRBY key amount", "Add to a number.", data.incrby),
        Command("STRLEN key", "Return the length of a value.", data.strlen),
    ),
    "generic": (
        Command("DEL key ...", "Delete keys.", data.delete),
        Command("EXISTS key ...", "Count the keys that exist.", data.exists),
        Command("EXPIRE key seconds [NX|XX|GT|LT]", "Delete a key in so many seconds.", data.expire),
        Command("PEXPIRE key ms [NX|XX|GT|LT]", "Delete a key in so many milliseconds.", data.expire),
        Command("EXPIREAT key s [NX|XX|GT|LT]", "Delete a key at a time, in s since 1970.", data.expire),
        Command("PEXPIREAT key ms [NX|XX|GT|LT]", "Delete a key at a time, in ms since 1970.", data.expire),
        Command("PERSIST key", "Keep a key that would expire.", data.persist),
        Command("TTL key", "Return how many seconds a key will live. -1: forever, -2: no key.", data.ttl),
        Command("PTTL key", "Return how many milliseconds a key will live.", data.pttl),
        Command("TYPE key", "Return string, or none if there is no key.", data.type_),
        Command("KEYS pattern", "List this node's keys that match.", data.keys),
        Command("SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]",
                "List this node's keys, some at a time.", data.scan),
    ),
    "transactions": (
        Command("MULTI", "Begin a transaction. Only in stage 1.", transactions.multi),
        Command("EXEC", "Carry out the transaction.", transactions.exec_),
        Command("DISCARD", "Forget the transaction.", transactions.discard),
    ),
    "connection": (
        Command("PING [message]", "Check that the node answers.", admin.ping),
        Command("ECHO message", "Return the message.", admin.echo),
        Command("SELECT 0", "Choose a database. There is only 0.", admin.select),
        Command("AUTH [user] password", "Log in, if the cluster has a password.", admin.auth),
        Command("HELLO [version] ...", "Agree on the version of the protocol, 2 or 3.", admin.hello),
        Command("QUIT ...", "Close the connection.", admin.quit_),
        Command("CLIENT subcommand ...", "Describe or name connections.", subcommand),
        Command("CLIENT ID", "Return this connection's number.", admin.client_id),
        Command("CLIENT GETNAME", "Return this connection's name.", admin.client_getname),
        Command("CLIENT SETNAME name", "Name this connection.", admin.client_setname),
        Command("CLIENT SETINFO attribute value", "Say which library you use.", admin.client_setinfo),
        Command("CLIENT INFO", "Describe this connection.", admin.client_info),
        Command("CLIENT LIST [TYPE type]", "Describe all connections.", admin.client_list),
        Command("CLIENT NO-EVICT on|off", "Accepted, without an effect.", admin.client_on_off),
        Command("CLIENT NO-TOUCH on|off", "Accepted, without an effect.", admin.client_on_off),
    ),
    "server": (
        Command("DBSIZE", "Count this node's keys.", data.dbsize),
        Command("FLUSHALL [ASYNC|SYNC]", "Delete all keys. Only in stage 1.", data.flushall),
        Command("INFO [section] ...", "Describe this node.", admin.info),
        Command("CONFIG subcommand ...", "Return settings.", subcommand),
        Command("CONFIG GET pattern ...", "Return the settings that match.", admin.config_get),
        Command("CONFIG SET name value ...", "Refused: a node's settings never change.", admin.config_set),
        Command("COMMAND [subcommand] ...", "Describe commands.", help_.command),
        Command("COMMAND COUNT", "Count the commands.", help_.command_count),
        Command("COMMAND LIST", "Return the names of all commands.", help_.command_list),
        Command("COMMAND INFO [name] ...", "Say which words commands take.", help_.command_info),
        Command("COMMAND DOCS [name] ...", "Say what commands do.", help_.command_docs),
        Command("COMMAND GETKEYS command argument ...", "Return the keys.", help_.command_getkeys),
    ),
    "kv": (
        Command("KV.GET key [R replicas]", "Return the context and the value, or all siblings.", kv.kv_get),
        Command("KV.PUT key value [W replicas] [CONTEXT context]",
                "Write. W replicas must confirm.", kv.kv_put),
        Command("KV.DEL key [W replicas] [CONTEXT context]", "Delete. W replicas must confirm.", kv.kv_del),
        Command("KV.WHERE key", "List the nodes that store a key, the first choice first.", kv.kv_where),
        Command("KV.RING",
                "Show the ring: its epoch, and each node's tokens and share of the keys.", kv.kv_ring),
        Command("KV.MEMBERS", "Show the members, and what this node believes of them.", kv.kv_members),
        Command("KV.HINTS", "Count the hints that this node keeps, by owner.", kv.kv_hints),
        Command("KV.STATE",
                "Show this node's name, stage, keys, bytes and clock. Stage 10 adds its role.", kv.kv_state),
        Command("KV.HELP", "Show this.", help_.kv_help),
    ),
}
# fmt: on
"""The commands with code of their own, in Redis' groups."""
for group, rows in _ROWS.items():
    for row in rows:
        row.group = group
        COMMANDS[row.name.encode()] = row

SHORT_FORMS = {
    "SETEX key seconds value": "SET key value EX seconds",
    "PSETEX key ms value": "SET key value PX ms",
    "SETNX key value": "SET key value NX",
    "GETSET key value": "SET key value GET",
    "INCR key": "INCRBY key 1",
    "DECR key": "INCRBY key -1",
    "DECRBY key amount": "INCRBY key -amount",
    "UNLINK key ...": "DEL key ...",
    "TOUCH key ...": "EXISTS key ...",
    "FLUSHDB ...": "FLUSHALL ...",
}
"""Other names, with what they take, and the command that each stands for."""


def _short_form(usage: str, meaning: str) -> Command:
    takes, (stands_for, *words) = usage.split()[1:], meaning.split()
    known = COMMANDS[stands_for.encode()]

    async def handle(session: RedisSession, args: Request) -> bytes:
        given = dict(zip(takes, args[1:], strict=False))
        request = args[:1]  # errors name the command that was sent
        for word in words:
            if word == "...":
                request += args[len(takes) :]
            elif word == "-amount":
                amount = b"%d" % -integer_of(given["amount"])
                request.append(b"%d" % integer_of(amount, "ERR decrement would overflow"))
            else:
                request.append(given.get(word, word.encode()))
        reply = await known.handler(session, request)
        return integer(reply == OK) if usage.startswith("SETNX") else reply

    return Command(usage, f"Short for {meaning}.", handle, known.group)


for usage, meaning in SHORT_FORMS.items():
    short = _short_form(usage, meaning)
    COMMANDS[short.name.encode()] = short

FOR_STRANGERS = {b"AUTH", b"HELLO", b"QUIT"}
"""What a client can send before the password."""
NOT_QUEUED = {b"MULTI", b"EXEC", b"DISCARD", b"QUIT"}
"""What a client can do at once during a transaction."""


def start(session: RedisSession, request: Request) -> Work[bytes]:
    """Return the work that a request asks for. Its result is the reply. Raises ErrorReply."""
    if session.locked and request[0].upper() not in FOR_STRANGERS:
        raise ErrorReply(admin.LOCKED)
    if session.transaction is not None and request[0].upper() not in NOT_QUEUED:
        return transactions.queue(session.transaction, request)
    return find(request).handler(session, request)
