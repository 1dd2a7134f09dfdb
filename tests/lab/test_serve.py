"""The lab in a browser: only for its own pages, and without processes that stay behind."""

from __future__ import annotations

import asyncio
import os
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import aiohttp
import psutil
import pytest
from click.testing import CliRunner

from kvlab.cli import main
from tests.helpers.nohup import nohup
from tests.helpers.other_user import needs_stranger, stranger

pytestmark = pytest.mark.processes

ROOT = Path(__file__).parents[2]
LIMIT_S = 30.0


class Served(psutil.Popen):
    """`kvlab serve`, running."""

    def __init__(self, state: Path, *arguments: str, **environment: str) -> None:
        super().__init__(
            [sys.executable, "-P", "-m", "kvlab", "serve", *arguments, "--world", "sim"],
            stdout=subprocess.PIPE,
            text=True,
            cwd=state,
            env={
                **os.environ,
                "PYTHONPATH": str(ROOT),
                "XDG_STATE_HOME": str(state),
                "LC_ALL": "C.UTF-8",
                **environment,
            },
        )
        self.said = [self.stdout.readline()]
        while self.said[-1] and "Ctrl-C ends the lab" not in self.said[-1]:
            self.said.append(self.stdout.readline())
        self.token = re.search(r"/([0-9a-f]{32})/ ", "".join(self.said))[1]
        self.port = int(re.findall(r"\d{4,}", "".join(self.said))[0])

    @property
    def page(self) -> str:
        return f"http://127.0.0.1:{self.port}/{self.token}"

    @property
    def origin(self) -> str:
        return f"http://127.0.0.1:{self.port}"


@contextmanager
def serving(state: Path, *arguments: str, **environment: str) -> Iterator[Served]:
    server = Served(state, *arguments, **environment)
    try:
        yield server
    finally:
        if server.is_running():
            server.kill()
        server.wait(LIMIT_S)
        server.stdout.close()


@pytest.fixture
def served(tmp_path: Path) -> Iterator[Served]:
    """A server in a folder with another `kvlab.py`. Neither the server nor its labs may import that."""
    (tmp_path / "kvlab.py").write_text("raise SystemExit")
    with serving(tmp_path) as server:
        yield server


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    """One server for the tests that neither end it nor count its labs."""
    with serving(tmp_path_factory.mktemp("shared")) as server:
        yield server


async def sees(tab: aiohttp.ClientWebSocketResponse, *words: str) -> None:
    """Wait until all these words have been drawn. Ignore codes that move the cursor."""
    drawn = ""
    async with asyncio.timeout(LIMIT_S):
        async for message in tab:
            drawn += re.sub(r"\x1b\[[^a-zA-Z]*[a-zA-Z]", "", message.data.decode(errors="replace"))
            if all(word in drawn for word in words):
                return
    raise AssertionError(f"the tab was closed. It had drawn {drawn}")


async def open_the_cluster(tab: aiohttp.ClientWebSocketResponse) -> None:
    """Go from the list of chapters through the first lesson to its cluster."""
    await sees(tab, "bad day")
    await tab.send_json(["stdin", "\r"])
    await sees(tab, "1. Hash map")
    await tab.send_json(["stdin", "\x1b[Z"])  # Shift+Tab
    await sees(tab, "Chapter 1, step 1 of 4", "1/1 up", "milk")


def ended(processes: list[psutil.Process]) -> bool:
    return not psutil.wait_procs(processes, timeout=LIMIT_S)[1]


def test_a_browser_tab_has_its_own_lab_and_ends_it(served: Served) -> None:
    assert "The book." in served.said[0]
    assert f"http://localhost:{served.port}/{served.token}/ " in served.said[1]

    async def browse() -> list[psutil.Process]:
        async with aiohttp.ClientSession() as browser:
            async with browser.get(served.page) as page:
                assert page.status == 200
            async with browser.ws_connect(f"{served.page}/ws", origin=served.origin) as tab:
                await open_the_cluster(tab)
                await tab.send_json(["stdin", "k1"])
                await sees(tab, "0/1 up")
                running: list[psutil.Process] = served.children(recursive=True)
                assert running
                return running

    assert ended(asyncio.run(browse()))


def test_a_server_that_nohup_started_and_its_tabs_go_on_after_a_hang_up(tmp_path):
    async def browse(served):
        address = f"{served.page}/ws"
        async with (
            aiohttp.ClientSession() as browser,
            browser.ws_connect(address, origin=served.origin) as tab,
        ):
            await open_the_cluster(tab)
            for process in (served, *served.children(recursive=True)):  # as a shell does to its job
                process.send_signal(signal.SIGHUP)
            async with browser.ws_connect(address, origin=served.origin) as another:
                await sees(another, "1/1 up")  # where the first tab is
            await tab.send_json(["stdin", "k1"])
            await sees(tab, "0/1 up")

    with nohup(), serving(tmp_path) as served:
        asyncio.run(browse(served))


@pytest.mark.parametrize("how", ["SIGTERM", "SIGKILL"])
def test_a_server_that_ends_also_ends_its_labs(served: Served, how: str) -> None:
    async def browse() -> list[psutil.Process]:
        async with (
            aiohttp.ClientSession() as browser,
            browser.ws_connect(f"{served.page}/ws", origin=served.origin) as tab,
        ):
            await open_the_cluster(tab)
            running: list[psutil.Process] = served.children(recursive=True)
            served.send_signal(signal.Signals[how])
            return running

    assert ended(asyncio.run(browse()))


def status(server: Served, host: str, origin: str | None = None) -> int:
    """Return the status of the connection that a page opens. `host` is in the browser's address bar."""

    async def connect() -> int:
        async with aiohttp.ClientSession() as browser:
            try:
                async with browser.ws_connect(f"{server.page}/ws", headers={"Host": host}, origin=origin):
                    return 101
            except aiohttp.WSServerHandshakeError as refused:
                return refused.status

    return asyncio.run(connect())


def text(server: Served, path: str = "/", **headers: str) -> str:
    async def get() -> str:
        async with (
            aiohttp.ClientSession() as browser,
            browser.get(server.page + path, headers=headers) as page,
        ):
            return await page.text(errors="replace")

    return asyncio.run(get())


def test_other_pages_and_host_names_are_refused(served: Served) -> None:
    own = f"localhost:{served.port}"
    for host, origin in (
        (own, "http://example.org"),
        (own, "http://localhost:1"),  # another server on this machine
        (own, "null"),
        ("example.org", "http://example.org"),  # its name leads here now
        (f"localhost.example.org:{served.port}", None),
    ):
        assert status(served, host, origin) == 403, (host, origin)
    assert "start kvlab serve with --host-name example.org" in text(served, Host="example.org:80")
    assert not served.children()
    listening = {connection.laddr.ip for connection in served.net_connections("tcp") if not connection.raddr}
    assert listening == {"127.0.0.1"}


def test_caller_that_knows_only_the_port_gets_nothing(shared: Served) -> None:
    async def get(path):
        async with aiohttp.ClientSession() as browser, browser.get(shared.origin + path) as page:
            return page.status, shared.token in f"{page.headers}{await page.text()}"

    for path in ("/", "/ws", "/static/", f"/{'0' * 32}/ws", f"/{shared.token[:-1]}/ws"):
        assert asyncio.run(get(path)) == (403, False), path
    assert text(shared, "") == text(shared, "/")


def test_localhost_works_through_a_tunnel_from_any_port(shared: Served) -> None:
    for host in ("localhost:9000", "127.0.0.1:80", "[::1]:9000", "LOCALHOST"):
        assert status(shared, host, f"http://{host}") == 101, host


def test_second_server_takes_another_port(shared: Served, tmp_path: Path) -> None:
    with serving(tmp_path) as second:
        assert second.port != shared.port
        assert second.token != shared.token
        assert status(second, f"localhost:{second.port}") == 101


def test_port_that_is_taken_is_an_error(shared: Served) -> None:
    done = CliRunner().invoke(main, ["serve", "--port", str(shared.port)])
    assert done.exit_code == 1
    assert f"port {shared.port} is taken by python" in done.output
    assert "leave it out to get a free one" in done.output


def test_server_on_a_jupyterhub_prints_its_address_there(tmp_path: Path) -> None:
    with serving(
        tmp_path, "--host-name", "hub.example.org", JUPYTERHUB_SERVICE_PREFIX="/user/ann/"
    ) as server:
        assert f"Open hub.example.org/user/ann/proxy/{server.port}/{server.token}/ in" in server.said[1]


def test_server_on_the_other_side_of_ssh_says_how_to_open_a_tunnel(tmp_path: Path) -> None:
    with serving(tmp_path, SSH_CONNECTION="192.0.2.1 50000 192.0.2.2 22") as server:
        assert f"    -L {server.port}:localhost:{server.port}\n" in server.said, (
            "on a line of its own, to copy"
        )


def test_named_proxy_may_show_the_page(tmp_path: Path) -> None:
    with serving(tmp_path, "--host-name", "Hub.example.org") as server:
        assert status(server, "hub.example.org", "https://hub.example.org") == 101
        assert status(server, f"localhost:{server.port}", "https://hub.example.org") == 101
        assert status(server, "hub.example.org", "https://example.org") == 403


def test_codespace_needs_no_option(tmp_path: Path) -> None:
    codespace = {"CODESPACE_NAME": "odd-pear", "GITHUB_CODESPACES_PORT_FORWARDING_DOMAIN": "app.github.dev"}
    with serving(tmp_path, **codespace) as server:
        shown = f"odd-pear-{server.port}.app.github.dev"
        assert f"https://{shown}/{server.token}/ " in server.said[1]
        assert status(server, shown, f"https://{shown}") == 101
        assert status(server, shown, f"http://localhost:{server.port}") == 101
        assert status(server, "odd-plum-80.app.github.dev") == 403


def test_page_works_at_any_path(shared: Served) -> None:
    """A proxy may show it at /user/ann/proxy/8000/."""
    addresses = re.findall(r"""(?:href|src)="(?!data:)(.*?)"|url\("(.*?)"\)""", text(shared))
    assert len(addresses) == 3
    for address in map("".join, addresses):
        assert not address.startswith(("/", "http"))
        assert "404: Not Found" not in text(shared, f"/{address}")


@needs_stranger
def test_browser_of_another_user_is_refused(shared: Served) -> None:
    reply = stranger(shared.port, b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
    assert reply.startswith(b"HTTP/1.1 403 Forbidden\r\n")
    assert b"This lab serves only the user who started it" in reply
