"""The lab in a browser. Each browser tab gets its own lab process, and so its own cluster.

textual-serve does the work. We check the caller, because a page can type commands and save files. Only this
server's own pages may connect, at an address with a secret token. To listen only on loopback isn't enough:
every page in your browser can reach loopback, and so can other users of the machine.

The token is in the path. A browser would send a cookie to each port of localhost, also to another user's.
"""

from __future__ import annotations

import asyncio
import errno
import os
import re
import secrets
import sys
from collections.abc import Awaitable, Callable, Sequence
from pathlib import Path
from typing import Any

from aiohttp import web
from textual_serve.server import Server

from kvlab.errors import KvlabError
from kvlab.system import OS
from kvlab.system.signals import call_on_ending
from kvlab.world.process.access_control import listen
from kvlab.world.process.ports import owner

FIRST_PORT = 8000
"""The first port to try."""

SHUTDOWN_S = 0.1
"""Seconds until the labs of all tabs are ended. By default, aiohttp would wait a minute for them."""

OWN_NAMES = {"localhost", "127.0.0.1", "[::1]"}
"""Host names that lead to this machine, or through a tunnel to it. No other web site can have them."""

NO_TOKEN = "This lab needs the whole address that `kvlab serve` has printed. Each start has a new one.\n"


class LabServer(Server):
    """Serve `kvlab lab` with these arguments until Ctrl-C or SIGTERM.

    Without a port, take a free one. `host_names` are those under which a proxy shows the page.
    """

    def __init__(self, arguments: Sequence[str], port: int | None, host_names: Sequence[str] = ()) -> None:
        command = OS.shell_command([sys.executable, "-m", "kvlab", "lab", *arguments])
        super().__init__(command, port=port or 0, title="kvlab")
        self._host_names = [name.lower() for name in host_names]
        self._token = secrets.token_hex(16)

    async def _make_app(self) -> web.Application:
        lab = await super()._make_app()
        lab.router.add_get("", self.handle_index)  # the page adds the missing slash
        application = web.Application(middlewares=[self._only_own_pages])
        application.add_subapp(f"/{self._token}", lab)
        return application

    @web.middleware
    async def _only_own_pages(
        self, request: web.Request, handler: Callable[[web.Request], Awaitable[web.StreamResponse]]
    ) -> web.StreamResponse:
        """Refuse requests for another host name, from another page, or without the token.

        Without the first, a web site could send its readers here by changing the address of its own name (DNS
        rebinding). Its page would then count as ours.
        """
        proxies = codespace(self.port).union(self._host_names)
        if (name := name_of(request.host)) not in OWN_NAMES | proxies:
            self._refuse(f"a browser asked for the host name {name}", name)
        if "Origin" in request.headers:
            origin = request.headers["Origin"].partition("://")[2].lower()
            own = {
                request.host.lower(),
                f"localhost:{self.port}",
            }  # GitHub's proxy replaces it with the second
            if origin not in own and (name := name_of(origin)) not in proxies:
                self._refuse(f"a page of {name or 'an unknown site'} tried to connect", name)
        if not request.path.startswith(f"/{self._token}"):
            raise web.HTTPForbidden(text=NO_TOKEN)
        return await handler(request)

    def _refuse(self, what: str, name: str) -> None:
        """Say it in the browser and, as pages hide failed connections, in the terminal."""
        why = f"kvlab serve refused this: {what}."
        if re.fullmatch(r"[a-z0-9.-]+", name):
            why += f" If that's how you reach this machine, start kvlab serve with --host-name {name}"
        print(why, file=sys.stderr, flush=True)
        raise web.HTTPForbidden(text=f"{why}\n")

    async def handle_index(self, request: web.Request) -> web.FileResponse:
        """Send our page. textual-serve's own works at one address only."""
        return web.FileResponse(Path(__file__).with_name("page.html"))

    async def on_startup(self, app: web.Application) -> None:
        """Print nothing: `run` prints the address once the port is open."""

    async def _listen(self, make: Callable[[], asyncio.Protocol]) -> asyncio.Server:
        """Open the port, or the first free one if none was chosen."""
        for port in [self.port] if self.port else range(FIRST_PORT, 65536):
            self.port = port
            try:
                return await listen(make, port, refusal=other_user(), has_own_auth=True)
            except OSError as error:
                if error.errno != errno.EADDRINUSE:
                    raise
        raise KvlabError(
            f"port {self.port} is taken by {await asyncio.to_thread(owner, self.port)}. "
            "Choose another --port, or leave it out to get a free one"
        )

    def _invitation(self) -> str:
        """Say how to open the page in a browser."""
        page = f"http://localhost:{self.port}/{self._token}/"
        user = os.environ.get("JUPYTERHUB_SERVICE_PREFIX")
        if user and self._host_names:
            return f"Open {self._host_names[0]}{user}proxy/{self.port}/{self._token}/ in your browser."
        if names := codespace(self.port):
            return f"Open https://{names.pop()}/{self._token}/ in your browser."
        if "SSH_CONNECTION" in os.environ:
            return (
                "In a new terminal on your own computer, log in here again, with this after `ssh`:\n\n"
                f"    -L {self.port}:localhost:{self.port}\n\nThen open {page} in its browser."
            )
        return f"Open {page} in a browser on this machine."

    async def run(self) -> None:
        """Serve until Ctrl-C or SIGTERM. Raises KvlabError if the port is taken."""
        stop = asyncio.Event()
        call_on_ending(stop.set)
        OS.tie_descendants()
        asyncio.get_running_loop().set_exception_handler(_unless_reset)
        runner = web.AppRunner(await self._make_app(), shutdown_timeout=SHUTDOWN_S)
        await runner.setup()
        assert runner.server is not None
        try:
            server = await self._listen(runner.server)
            print(f"{self._invitation()} Ctrl-C ends the lab.", flush=True)
            await stop.wait()
            server.close()
        finally:
            await runner.cleanup()


def _unless_reset(loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
    """Report an error of the loop, but not that a browser has reset its connection, as Windows would."""
    if not isinstance(context.get("exception"), ConnectionResetError):
        loop.default_exception_handler(context)


def name_of(host: str) -> str:
    """Return the name in a Host header, without the port."""
    return re.sub(r":\d*$", "", host).lower()


def codespace(port: int) -> set[str]:
    """Return the host name under which GitHub shows this port, if this is a codespace."""
    name, domain = map(os.environ.get, ("CODESPACE_NAME", "GITHUB_CODESPACES_PORT_FORWARDING_DOMAIN"))
    return {f"{name}-{port}.{domain}".lower()} if name and domain else set()


def other_user() -> bytes:
    """Return the response to a browser of another user."""
    name = OS.user_name()
    text = f"This lab serves only the user who started it: {name}. Start your own with `kvlab serve`.\n"
    head = "HTTP/1.1 403 Forbidden\r\nContent-Type: text/plain\r\nConnection: close\r\n"
    return f"{head}Content-Length: {len(text.encode())}\r\n\r\n{text}".encode()
