"""redis-py, redis-cli and redis-benchmark work. test_like_redis.py has what other clients send."""

from __future__ import annotations

import asyncio
import subprocess
from collections.abc import Iterator

import pytest
import redis
import redis.asyncio

from tests.resp.port import LIMIT_S, Port, needs_benchmark, needs_cli, request, serving


@pytest.fixture(params=["asyncio", "uvloop"])
def port(request: pytest.FixtureRequest) -> Iterator[Port]:
    with serving(1, loop=request.param) as port:
        yield port


@pytest.mark.filterwarnings("ignore:Call to deprecated")  # old programs still use setex
@pytest.mark.parametrize("protocol", [2, 3])
def test_redis_py_works(port: Port, protocol: int) -> None:
    with redis.Redis(port=port.port, protocol=protocol) as client:
        assert client.ping()
        assert client.set("a", "1", ex=100)
        assert client.get("a") == b"1"
        assert client.get("nope") is None
        assert client.ttl("a") == 100
        assert client.incr("a", 41) == 42
        assert client.mget("a", "b") == [b"42", None]
        assert client.set("a", "x", nx=True) is None
        assert client.config_get("save") == {"save": ""}
        assert client.info()["kvlab_version"]
        assert client.setex("s", 100, "1")
        assert not client.setnx("s", "2")
        assert client.getset("s", "3") == b"1"
        assert client.unlink("s") == 1
        assert sorted(client.scan_iter()) == [b"a"]
        assert client.delete("a", "b") == 1
        assert client.flushdb()
        assert client.dbsize() == 0


@pytest.mark.parametrize("protocol", [2, 3])
@pytest.mark.long
def test_the_asyncio_client_works_with_a_pipeline_of_thousands(port: Port, protocol: int) -> None:
    async def main() -> None:
        async with redis.asyncio.Redis(port=port.port, protocol=protocol) as client:
            pipe = client.pipeline(transaction=False)
            for i in range(5000):
                pipe.set(f"k{i}", f"v\r\n{i}")
                pipe.get(f"k{i}")
            replies = await pipe.execute()
            assert replies[1::2] == [f"v\r\n{i}".encode() for i in range(5000)]

    asyncio.run(main())


def test_a_client_with_default_settings_works(port: Port) -> None:
    with redis.Redis(port=port.port) as client:
        assert client.set("a", b"\x00\r\n\xff")
        assert client.get("a") == b"\x00\r\n\xff"


def test_a_transaction_works_in_stage_1(port: Port) -> None:
    with redis.Redis(port=port.port) as client:
        assert client.pipeline().set("a", 1).incr("a").get("a").execute() == [True, 2, b"2"]
        with pytest.raises(redis.ResponseError, match="unknown command 'HSET'"):
            client.pipeline().set("a", 5).hset("h", "a", 1).execute()
        assert client.get("a") == b"2"  # one wrong command stops the whole transaction


def test_later_stages_refuse_a_transaction_and_run_none_of_its_commands() -> None:
    with serving(3) as port, redis.Redis(port=port.port) as client:
        with pytest.raises(redis.ResponseError, match=r"nothing was done.*pipeline\(transaction=False\)"):
            client.pipeline().set("a", 1).execute()
        assert client.dbsize() == 0


def run(*command: str, stdin: bytes = b"") -> str:
    done = subprocess.run(command, input=stdin, capture_output=True, timeout=LIMIT_S * 3, check=False)
    assert done.returncode == 0, done
    return done.stdout.decode()


@pytest.mark.processes
@needs_cli
def test_redis_cli_works(port: Port) -> None:
    cli = ["redis-cli", "-p", str(port.port)]
    assert run(*cli, "SET", "a", "1") == "OK\n"
    assert run(*cli, "-3", "GET", "a") == "1\n"
    assert run(*cli, "--scan") == "a\n"
    assert "kv.where" in run(*cli, "COMMAND", "DOCS")
    assert "redis_version" in run(*cli, "INFO")
    assert "KV.WHERE" in run(*cli, "KV.HELP")


@pytest.mark.processes
@needs_cli
def test_redis_cli_can_pipe_arrays_and_lines(port: Port) -> None:
    sent = b"".join(request(b"SET", b"k%d" % i, b"v") for i in range(20_000)) + b"SET last 1\r\n"
    assert "errors: 0, replies: 20001" in run("redis-cli", "-p", str(port.port), "--pipe", stdin=sent)


@pytest.mark.processes
@needs_benchmark
@pytest.mark.parametrize("pipeline", ["1", "16"])
def test_redis_benchmark_works(port: Port, pipeline: str) -> None:
    command = ["redis-benchmark", "-p", str(port.port), "-t", "ping,set,get,incr,mset", "-n", "2000"]
    told = run(*command, "-P", pipeline, "--csv", "-c", "10")
    for name in ("PING_INLINE", "PING_MBULK", "SET", "GET", "INCR", "MSET (10 keys)"):
        assert f'"{name}",' in told
