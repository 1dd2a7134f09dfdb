"""Serve the site over a slow line, and count its bytes.

A browser's own throttle works page by page. Here its pages, workers and offline copy all share one line.
"""

from __future__ import annotations

import gzip
import time
from contextlib import AbstractContextManager
from functools import cache, partial
from pathlib import Path
from threading import Lock
from typing import Any

from kvlab.web.publish.serve import Files, SiteServer, running

TEXT = (".css", ".html", ".js", ".json", ".mjs", ".svg")
"""The files that a web host compresses."""

PIECE_BYTES = 8192
"""What one download sends before the next has its turn."""


class Line:
    """The line between one reader and the site."""

    def __init__(self, bits_per_second: float) -> None:
        self.carried = 0
        self._bytes_per_second = bits_per_second / 8
        self._free_at = 0.0
        self._lock = Lock()

    def carry(self, size: int) -> None:
        """Wait until so many bytes have crossed the line, after those that are on it already."""
        with self._lock:
            self._free_at = arrives_at = max(self._free_at, time.monotonic()) + size / self._bytes_per_second
        time.sleep(max(0, arrives_at - time.monotonic()))
        with self._lock:
            self.carried += size


@cache
def body_of(file: Path) -> bytes:
    return gzip.compress(file.read_bytes()) if file.suffix in TEXT else file.read_bytes()


class SlowFiles(Files):
    def __init__(self, *request: Any, line: Line, directory: str) -> None:
        self.line = line
        super().__init__(*request, directory=directory)

    def do_GET(self) -> None:
        path = Path(self.translate_path(self.path))
        file = path / "index.html" if path.is_dir() else path
        if not file.is_file():
            self.send_error(404)
            return
        body = body_of(file)
        self.send_response(200)
        self.send_header("Content-Type", self.guess_type(file))
        self.send_header("Content-Length", str(len(body)))
        if file.suffix in TEXT:
            self.send_header("Content-Encoding", "gzip")
        self.end_headers()
        for start in range(0, len(body), PIECE_BYTES):
            piece = body[start : start + PIECE_BYTES]
            self.line.carry(len(piece))
            self.wfile.write(piece)


def serving_over(line: Line, site: Path) -> AbstractContextManager[str]:
    """Serve a folder on a free port, and yield its address."""
    return running(SiteServer(("127.0.0.1", 0), partial(SlowFiles, line=line, directory=str(site))))
