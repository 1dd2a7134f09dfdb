"""Stage 1 replies with the same bytes as a real redis-server. Its errors begin with the same words."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from itertools import zip_longest
from pathlib import Path

import pytest
import redis as client

from tests.resp.port import Port, Raw, needs_redis, redis_server, request, serving

SENT = sorted((Path(__file__).parent / "sent").glob("*.txt"))
"""What client libraries send to a redis-server, one request per line."""


@pytest.fixture(scope="module")
def redis(tmp_path_factory: pytest.TempPathFactory) -> Iterator[int]:
    with redis_server(tmp_path_factory.mktemp("redis")) as port:
        yield port


@pytest.fixture(scope="module")
def ours() -> Iterator[Port]:
    with serving(1) as port:
        yield port


def words(line: str) -> list[bytes]:
    r"""Split a line into words: "SET a 'x\r\n'"."""
    return [word.encode().decode("unicode_escape").encode("latin-1") for word in shlex.split(line)]


def requests(lines: list[str]) -> Iterator[bytes]:
    """Yield the requests of these lines. A transaction comes as a whole."""
    pending: list[list[bytes]] = []
    for line in lines:
        pending.append(words(line))
        if pending[0][0].upper() != b"MULTI" or pending[-1][0].upper() == b"EXEC":
            yield b"".join(request(*sent) for sent in pending)
            pending = []


def like(mine: bytes, theirs: bytes) -> bytes:
    """Return our replies, without what our errors say after Redis' own words."""
    lines, redis = mine.split(b"\r\n"), theirs.split(b"\r\n")
    return b"\r\n".join(
        [
            theirs if theirs[:1] == b"-" and line.startswith(theirs.partition(b", with args")[0]) else line
            for line, theirs in zip_longest(lines, redis, fillvalue=b"")
        ]
    )


SESSIONS = {
    "read and write": "GET a|SET a 1|GET a|SET a 2|GET a|TYPE a|TYPE b|EXISTS a b a|DEL a a b|GET a|DBSIZE",
    "empty things": r"SET '' ''|GET ''|EXISTS ''|MGET '' nope|KEYS *|SET 'a b' 'x\r\ny\x00'|GET 'a b'",
    "several": "MSET a 1 b 2 a 3|MGET a b c|DBSIZE|DEL a b c|MSET a 1 b|MSET a",
    "set conditionally": (
        "SET a 1 NX|SET a 2 NX|GET a|SET b 1 XX|GET b|SET a 3 XX|GET a|SET a 4 GET|SET c 1 GET|"
        "SET a 5 NX GET|GET a|SET d 1 NX GET|GET d|SET e 1 XX GET|EXISTS e|set a 6 xx get"
    ),
    "set with expiry": (
        "SET a 1 EX 100|TTL a|SET a 1 PX 100000|TTL a|SET a 2|TTL a|SET a 1 EX 100|"
        "SET a 2 KEEPTTL|TTL a|GET a|SET a 1 EXAT 1|GET a|EXISTS a|SET a 1 PXAT 1|TTL a|PTTL a|"
        "SET a 1 PXAT 9000000000000|GET a"
    ),
    "set wrongly": (
        "SET a|SET|SET a 1 EX|SET a 1 EX 0|SET a 1 EX -1|SET a 1 EX x|SET a 1 EX 1.5|"
        "SET a 1 NX XX|SET a 1 EX 1 PX 1|SET a 1 KEEPTTL EX 1|SET a 1 EX 1 KEEPTTL|SET a 1 FOO|"
        "SET a 1 EX x FOO|SET a 1 EX 99999999999999999|SET a 1 PX 9223372036854775807|"
        "SET a 1 EX 01|SET a 1 EX +1|SET a 1 NX NX|GET a"
    ),
    "short forms": (
        "SETEX a 100 1|TTL a|GET a|PSETEX a 100000 2|TTL a|GET a|SETEX a 0 1|SETEX a x 1|SETEX a 1|SETNX a 3|"
        "GET a|SETNX b 3|GET b|GETSET b 4|GETSET c 5|GET c|GETDEL c|GETDEL c|EXISTS c|STRLEN b|STRLEN c|"
        "TOUCH a b c|"
        "UNLINK a b c|DBSIZE|SET a 1|FLUSHDB|DBSIZE|FLUSHDB ASYNC|FLUSHDB x|UNLINK|SETNX a"
    ),
    "counting": (
        "INCR a|INCR a|INCRBY a 40|DECR a|DECRBY a 2|GET a|INCRBY a -100|DECRBY a -7|SET b x|INCR b|"
        "SET b 1.0|"
        "INCR b|SET b ' 1'|INCR b|SET b 01|INCR b|SET b -0|INCR b|SET b 9223372036854775807|"
        "INCR b|DECR b|INCRBY b 2|SET b -9223372036854775808|DECR b|DECRBY b -9223372036854775808|"
        "INCRBY a 9223372036854775808|INCRBY a x|INCR|INCR a b|SET c 5 EX 100|INCR c|TTL c|"
        "DECRBY nope 3|DECRBY nope 0|DECRBY nope --5|SET b ''|INCR b"
    ),
    "expiry": (
        "EXPIRE nope 10|SET a 1|TTL a|PTTL a|TTL nope|PTTL nope|EXPIRE a 100|TTL a|PERSIST a|PERSIST a|TTL a|"
        "PEXPIRE a 100400|TTL a|EXPIRE a 0|EXISTS a|SET a 1|EXPIRE a -5|GET a|SET a 1|EXPIREAT a 9000000000|"
        "GET a|"
        "PEXPIREAT a 1|GET a|PERSIST nope|SET a 1|EXPIRE a|EXPIRE a x|EXPIRE a 9223372036854775807|"
        "PEXPIRE a 9223372036854775807|EXPIRE a -9223372036854775808|TTL a"
    ),
    "expiry at the ends of time": (
        "SET a 1|EXPIRE a -9223372036854776|EXISTS a|EXPIREAT a -9223372036854776|EXISTS a|"
        "EXPIRE a -9223372036854775|EXISTS a|SET a 1|PEXPIREAT a -9223372036854775808|EXISTS a|"
        "SET a 1|PEXPIRE a -9223372036854775808|EXISTS a|SET a 1|EXPIREAT a 9223372036854776|EXISTS a"
    ),
    "expiry with a condition": (
        "SET a 1|EXPIRE a 100 XX|EXPIRE a 100 nx|EXPIRE a 200 NX|TTL a|EXPIRE a 50 GT|EXPIRE a 300 GT|TTL a|"
        "PEXPIRE a 400000 LT|EXPIRE a 200 XX LT|TTL a|EXPIREAT a 9000000000 GT|PERSIST a|EXPIRE a 5 GT|"
        "EXPIRE a 100 LT|TTL a|EXPIRE nope 10 XX|EXPIRE a 10 foo|EXPIRE a 10 NX XX|EXPIRE a 10 GT LT|"
        "EXPIRE a 1 2 3|TTL a"
    ),
    "transactions": (
        "MULTI|SET a 1|INCR a|GET a|EXEC|GET a|MULTI|EXEC|EXEC|MULTI|SET b x|INCR b|SET c 7|EXEC|GET c|"
        "DISCARD|MULTI|SET c 8|DISCARD|EXEC|GET c|MULTI|SET c 9|SET c|FOO|EXEC|GET c|MULTI|MULTI|SET c 1|EXEC"
    ),
    "keys": (
        "MSET hello 1|KEYS h?llo|KEYS h[ae]llo|KEYS h[^e]llo|KEYS h[!a]llo|KEYS [!h]*|KEYS h[a-f]l*|"
        "KEYS h[f-a]llo|KEYS h[e|KEYS h[]llo|KEYS h[^]llo|KEYS 'h[\\\\e]llo'|KEYS 'h\\\\*'|KEYS '\\\\hello'|"
        "KEYS *l*o|KEYS hell|KEYS *z*|KEYS|KEYS a b|KEYS ''"
    ),
    "scan": (
        "SCAN 0|SET a 1|SCAN 0|SCAN 0 MATCH b*|SCAN 0 COUNT 100 MATCH a|SCAN 0 TYPE string|SCAN 0 TYPE hash|"
        "SCAN x|SCAN 0 COUNT 0|SCAN 0 COUNT x|SCAN 0 FOO|SCAN 0 FOO 1|SCAN 0 MATCH|SCAN"
    ),
    "talking": "PING|PING hi|PING a b|ECHO x|ECHO|ECHO a b|SELECT 0|SELECT 20|SELECT x|SELECT|ping|PiNg",
    "clients": (
        "CLIENT|CLIENT FOO|CLIENT GETNAME|CLIENT SETNAME 'a b'|CLIENT SETNAME bob|CLIENT GETNAME|"
        "CLIENT SETNAME|CLIENT SETNAME ''|CLIENT GETNAME|CLIENT ID 5|CLIENT LIST TYPE pubsub|"
        "CLIENT LIST TYPE foo|CLIENT LIST foo|CLIENT NO-EVICT on|CLIENT NO-EVICT x"
    ),
    "settings": (
        "CONFIG GET save|CONFIG GET appendonly|CONFIG GET maxmemory|CONFIG GET nope|CONFIG GET nope save|"
        "CONFIG GET|CONFIG|CONFIG FOO|CONFIG SET a|INFO nothere|INFO keyspace|SET a 1|INFO keyspace"
    ),
    "logging in": (
        "HELLO 4|HELLO 1|HELLO x|HELLO 2 FOO|HELLO 2 SETNAME|HELLO 2 AUTH ann x|AUTH x|AUTH default x|"
        "AUTH ann x|AUTH|AUTH a b c"
    ),
    "commands": (
        "FOO|FOO a b|'' a|FLUSHALL x|FLUSHALL ASYNC|FLUSHALL a b|'a\\nb' c|COMMAND FOO|COMMAND COUNT x|"
        "COMMAND GETKEYS GET a|COMMAND GETKEYS MSET a 1 b 2|COMMAND GETKEYS PING|COMMAND GETKEYS PING a|"
        "COMMAND GETKEYS FOO a|COMMAND GETKEYS SET a|COMMAND INFO foo"
    ),
}


@pytest.mark.processes
@needs_redis
@pytest.mark.parametrize("version", [2, 3])
@pytest.mark.parametrize("name", SESSIONS)
def test_stage_1_replies_as_redis_does(redis: int, ours: Port, name: str, version: int) -> None:
    with Raw(redis) as theirs, ours.connect() as mine:
        for raw in (theirs, mine):
            raw.ask(request(b"HELLO", b"%d" % version) + request(b"FLUSHALL"))
        for sent in requests(SESSIONS[name].split("|")):
            expected = theirs.ask(sent)
            assert like(mine.ask(sent), expected) == expected, sent
    assert ours.faults() == []


@pytest.mark.processes
@needs_redis
@pytest.mark.parametrize("path", SENT, ids=lambda path: path.stem)
def test_client_libraries_get_the_same_replies_as_from_redis(redis: int, ours: Port, path: Path) -> None:
    with Raw(redis) as theirs, ours.connect() as mine:
        for raw in (theirs, mine):
            raw.ask(request(b"FLUSHALL"))
        for sent in requests(path.read_text().splitlines()[1:]):
            reply, expected = mine.ask(sent), theirs.ask(sent)
            if sent.split(b"\r\n")[2].upper() not in (
                b"HELLO",
                b"INFO",
                b"CLIENT",
            ):  # these replies describe the server itself
                assert like(reply, expected) == expected, sent


@pytest.mark.parametrize("path", SENT, ids=lambda path: path.stem)
def test_client_libraries_get_no_errors(ours: Port, path: Path) -> None:
    with ours.connect() as raw:
        for sent in requests(path.read_text().splitlines()[1:]):
            # They ask for MAINT_NOTIFICATIONS, and go on without: Redis 7 doesn't have them either.
            assert (b"MAINT_NOTIFICATIONS" in sent) == (b"-ERR" in raw.ask(sent)), sent


@pytest.mark.processes
@needs_redis
def test_a_node_describes_redis_commands_as_redis_does(redis: int, ours: Port) -> None:
    with client.Redis(port=redis, protocol=2) as theirs, client.Redis(port=ours.port, protocol=2) as mine:
        known, table = theirs.command(), mine.command()
        assert mine.command_count() == len(table)
        for name in [name for name in table if name in known and table[name]["flags"]]:
            for field in ("arity", "first_key_pos", "last_key_pos", "step_count"):
                assert table[name][field] == known[name][field], (name, field)
            assert sorted(table[name]["flags"]) == sorted(known[name]["flags"]), name


BROKEN = [
    b'SET a "x\r\n',
    b"*x\r\n",
    b"*1\r\n:1\r\n",
    b"*1\r\n+PING\r\n",
    b"*1\r\n$-1\r\n",
    b"*1\r\n$x\r\n",
    b"*1\r\n\r\n",
    b"*1\r\n*1\r\n$4\r\nPING\r\n",
    b"*2\r\n$4\r\nECHO\r\n%1\r\n+a\r\n+b\r\n",
    b"a" * 70_000,
    b"*" + b"1" * 70_000,
    b"*1\r\n$" + b"1" * 70_000,
    b"*99999999999\r\n",
    b"*1\r\n$99999999999\r\n",
    b"PING 'a''b'\r\n",
    b"QUIT\r\nPING\r\n",
    b"SET a 1\r\n" + request(b"GET", b"a") + b"*1\r\n:1\r\nPING\r\n",
]


@pytest.mark.processes
@needs_redis
@pytest.mark.parametrize("data", BROKEN, ids=lambda data: repr(data[:30]))
def test_a_broken_request_ends_the_connection_after_the_replies_to_others(
    redis: int, ours: Port, data: bytes
) -> None:
    with Raw(redis) as theirs, ours.connect() as mine:
        theirs.send(data)
        mine.send(data)
        expected = theirs.rest()
        assert like(mine.rest(), expected) == expected


ODD = [
    b"\r\n\n  \r\nPING\r\n",
    b"  ECHO hi  \r\n",
    b"PING\n",
    b"*0\r\nPING\r\n*-1\r\n",
    request(b"PING") + b"\r\n" + request(b"PING"),
    request(b"SET", b"k", b"a\r\n*1\r\n$4\r\nPING\r\n") + request(b"GET", b"k") * 3,
    request(b"SET", b"k", b"*12345678") + request(b"GET", b"k"),
    b"*1\r\n$0\r\n\r\n",
    b'ECHO "\\x41\\n\\t\\"\\q"\r\n' + b"ECHO 'it\\'s \\n'\r\n" + b'ECHO a"b c"\r\n',
    b"*1\r\n$4\r\nPINGxx" + request(b"PING"),
    b"$4\r\nPING\r\n",
    b"QUIT now\r\n",
]


@pytest.mark.processes
@needs_redis
@pytest.mark.parametrize("data", ODD, ids=lambda data: repr(data[:30]))
def test_unusual_requests_are_understood(redis: int, ours: Port, data: bytes) -> None:
    with Raw(redis) as theirs, ours.connect() as mine:
        for raw in (theirs, mine):
            raw.send(data)
            raw.socket.shutdown(1)  # we send nothing more
        expected = theirs.rest()
        assert like(mine.rest(), expected) == expected
