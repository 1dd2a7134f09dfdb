"""The commands about the connection and the node."""

from __future__ import annotations

import hmac
import os
import re
from time import monotonic

import kvlab
from kvlab.world.process.resp.argument_parsing import glob, integer_of
from kvlab.world.process.resp.parser import Request
from kvlab.world.process.resp.replies import OK, ErrorReply, array, bulk, integer, text_of, wrong_number
from kvlab.world.process.resp.session import RedisSession
from kvlab.world.process.wire import LOOPBACK

REDIS_VERSION = "7.0.15"
"""The Redis that these commands behave like."""
PATTERNS_MAX = 32
"""The most patterns in one CONFIG GET."""
LOCKED = "NOAUTH Authentication required. Send AUTH and the password that this cluster was started with"

NAME_BYTES_MAX = 1024
"""The most bytes in the name of a connection, or of the client's library."""

_visible = re.compile(rb"[!-~]*").fullmatch


async def ping(session: RedisSession, args: Request) -> bytes:
    if len(args) > 2:
        raise wrong_number("PING")
    return b"+PONG\r\n" if len(args) == 1 else bulk(args[1])


async def echo(session: RedisSession, args: Request) -> bytes:
    return bulk(args[1])


async def quit_(session: RedisSession, args: Request) -> bytes:
    session.leaving = True
    return OK


async def select(session: RedisSession, args: Request) -> bytes:
    if integer_of(args[1]) != 0:
        raise ErrorReply("ERR DB index is out of range: a node has only database 0")
    return OK


async def auth(session: RedisSession, args: Request) -> bytes:
    """Accept the password, alone or for Redis' user "default"."""
    match args[1:]:
        case [password] if session.serving.password:
            unlock(session, b"default", password)
        case [_]:  # client libraries compare these words
            raise ErrorReply(
                "ERR AUTH <password> called without any password configured for the default user. "
                "Are you sure your configuration is correct?"
            )
        case [user, password]:
            unlock(session, user, password)
        case _:
            raise ErrorReply("ERR syntax error: AUTH takes a user and a password")
    return OK


def unlock(session: RedisSession, user: bytes, password: bytes) -> None:
    """Serve this client from now on. Like Redis, a node without a password accepts any. Raises ErrorReply."""
    expected = session.serving.password
    if user != b"default" or (expected and not hmac.compare_digest(password, expected)):
        raise ErrorReply("WRONGPASS invalid username-password pair or user is disabled. The user is default")
    session.locked = False


async def hello(session: RedisSession, args: Request) -> bytes:
    """Agree on the version of the protocol. Both versions get a map of the node's properties."""
    version = session.version
    if len(args) > 1:
        version = integer_of(args[1], "ERR Protocol version is not an integer or out of range")
        if version not in (2, 3):
            raise ErrorReply("NOPROTO unsupported protocol version: this node speaks 2 and 3")
        _introduce(session, args[2:])
    if session.locked:
        raise ErrorReply(LOCKED)
    session.speak(version)
    properties = {
        "server": bulk("kvlab"),
        "version": bulk(kvlab.__version__),
        "proto": integer(session.version),
        "id": integer(session.id),
        "mode": bulk("standalone"),  # with "cluster", a client would expect Redis Cluster
        "role": bulk("master"),
        "modules": array([]),
    }
    return session.map(properties)


def _introduce(session: RedisSession, options: Request) -> None:
    """Carry out AUTH user password and SETNAME name, in any order."""
    if len(options) > 5:
        raise ErrorReply("ERR Syntax error in HELLO: it takes AUTH and SETNAME once")
    while options:
        match [options[0].upper(), *options[1:]]:
            case [b"AUTH", user, password, *options]:
                unlock(session, user, password)
            case [b"SETNAME", name, *options]:
                session.name = visible("Client names", name)
            case [option, *_]:
                raise ErrorReply(f"ERR Syntax error in HELLO option '{text_of(option)}'")


# -- CLIENT --------------------------------------------------------------------------------------


def visible(what: str, word: bytes) -> bytes:
    """Return a word that CLIENT LIST can show. Raises ErrorReply."""
    if not _visible(word):
        raise ErrorReply(f"ERR {what} cannot contain spaces, newlines or special characters.")
    if len(word) > NAME_BYTES_MAX:
        raise ErrorReply(f"ERR {what} cannot have more than {NAME_BYTES_MAX} bytes")
    return word


async def client_id(session: RedisSession, args: Request) -> bytes:
    return integer(session.id)


async def client_getname(session: RedisSession, args: Request) -> bytes:
    return bulk(session.name) if session.name else session.nil


async def client_setname(session: RedisSession, args: Request) -> bytes:
    session.name = visible("Client names", args[2])
    return OK


async def client_setinfo(session: RedisSession, args: Request) -> bytes:
    attribute = text_of(args[2]).lower()
    if attribute not in session.library:
        raise ErrorReply(f"ERR Unrecognized option '{text_of(args[2])}': it takes lib-name and lib-ver")
    session.library[attribute] = visible(attribute, args[3])
    return OK


async def client_info(session: RedisSession, args: Request) -> bytes:
    return session.text(session.describe())


async def client_list(session: RedisSession, args: Request) -> bytes:
    match [word.lower() for word in args[2:]]:
        case [] | [b"type", b"normal"]:
            return session.text("".join([each.describe() for each in session.serving.clients.values()]))
        case [b"type", b"master" | b"replica" | b"pubsub"]:
            return session.text("")
        case [b"type", _]:
            raise ErrorReply(f"ERR Unknown client type '{text_of(args[3])}'")
    raise ErrorReply("ERR syntax error: CLIENT LIST takes TYPE and a type")


async def client_on_off(session: RedisSession, args: Request) -> bytes:
    """NO-EVICT and NO-TOUCH: accepted without an effect, because a node evicts no clients."""
    if args[2].upper() not in (b"ON", b"OFF"):
        raise ErrorReply("ERR syntax error: say ON or OFF")
    return OK


# -- CONFIG and INFO -----------------------------------------------------------------------------


async def config_get(session: RedisSession, args: Request) -> bytes:
    if len(args) > 2 + PATTERNS_MAX:
        raise wrong_number("CONFIG|GET", f"it takes {PATTERNS_MAX} patterns")
    budget_bytes, matches = session.host.config.memory_bytes, [glob(word.lower()) for word in args[2:]]
    settings = {
        "save": "",
        "appendonly": "no",
        "databases": "1",
        "maxmemory": str(budget_bytes or 0),
        "maxmemory-policy": "allkeys-lru" if budget_bytes else "noeviction",
        "bind": LOOPBACK,
        "port": str(session.serving.port),
    }
    asked = [name for name in settings if any([test(name.encode()) for test in matches])]
    return session.map({name: bulk(settings[name]) for name in asked})


async def config_set(session: RedisSession, args: Request) -> bytes:
    raise ErrorReply("ERR CONFIG SET failed: a node's settings never change. Start a new cluster with others")


async def info(session: RedisSession, args: Request) -> bytes:
    """INFO [section]: the lines that redis-cli and client libraries look for."""
    host, serving, store = session.host, session.serving, session.host.node.store
    up_s, now_ms = int(monotonic() - serving.started), host.now_ms()
    copies = store.items(now_ms) if store.next_expiry() is not None else []
    left_ms = [copy.expires_ms - now_ms for _, copy in copies if copy.expires_ms is not None]
    sections: dict[str, dict[str, object]] = {
        "server": {
            "redis_version": REDIS_VERSION,
            "redis_mode": "standalone",
            "kvlab_version": kvlab.__version__,
            "process_id": os.getpid(),
            "tcp_port": serving.port,
            "uptime_in_seconds": up_s,
            "uptime_in_days": up_s // 86400,
        },
        "clients": {"connected_clients": len(serving.clients), "blocked_clients": 0},
        "memory": {
            "used_memory": store.bytes,
            "used_memory_human": f"{store.bytes / 1024:.2f}K",
            "maxmemory": host.config.memory_bytes or 0,
        },
        "stats": {
            "total_connections_received": serving.accepted,
            "total_commands_processed": serving.commands,
        },
        "replication": {"role": "master", "connected_slaves": 0},
        "kvlab": {
            "node": host.me,
            "stage": host.stage.number,
            "stage_name": host.stage.name,
            "ring_epoch": host.ring.epoch,
            "members": ",".join(member.node for member in host.ring.members),
        },
        "keyspace": {
            "db0": f"keys={len(store)},expires={len(left_ms)},avg_ttl={sum(left_ms) // max(len(left_ms), 1)}"
        }
        if len(store)
        else {},
    }
    wanted = {text_of(word).lower() for word in args[1:]}
    if not wanted or wanted & {"all", "default", "everything"}:
        wanted = set(sections)
    return session.text(
        "\r\n".join(
            f"# {name.capitalize()}\r\n" + "".join(f"{field}:{value}\r\n" for field, value in fields.items())
            for name, fields in sections.items()
            if name in wanted
        )
    )
