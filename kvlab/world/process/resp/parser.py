"""Turn the bytes of a Redis client into requests, however the network cuts them up.

A request is a list of words, the command's name first. Clients send it as an array of strings
(`*2\\r\\n$3\\r\\nGET\\r\\n$1\\r\\nk\\r\\n`). A person with `nc` types a plain line (`GET k`). `redis-cli
--pipe` sends both on one connection.

A web page can make the browser send lines, too, to any port of this machine. None of them may become a
command.

Source: the Redis serialization protocol specification. Errors begin with Redis' own words.
Deviation: Redis takes words of 512 MiB. Here, REQUEST_BYTES_MAX limits the whole request.
"""

from __future__ import annotations

import re
from typing import TypeAlias

from kvlab.errors import BadFrame

Request: TypeAlias = list[bytes]

REQUEST_BYTES_MAX = 64 * 1024 * 1024
"""The most bytes that the words of one request may have together."""
WORDS_MAX = 1024 * 1024
"""The most words in one request."""
LINE_BYTES_MAX = 64 * 1024
"""The most bytes in a plain line."""

_STAR, _DOLLAR = b"*$"
_COUNTS = {b"*%d" % count: count for count in range(1, 1024)}
_SIZES = {size: b"$%d" % size for size in range(1024)}
"""How a request of the usual length begins, and a word of the usual size."""
_FOREIGN = re.compile(rb"[\0-\x08\x0e-\x1f]|post\b|host:|\S+ \S+ HTTP/", re.IGNORECASE).match
"""Match how a line of another protocol begins: HTTP, a WebSocket's handshake, TLS and other binary ones."""
_WORD = re.compile(
    rb"""\s*+([^\s"']*+)              # plain text, and then maybe
         (?>"((?:\\.|[^"\\])*+)"      # "a part with \x41 \n \"", or
           |'((?:\\'|[^'])*+)'|)      # 'one that only knows \''
         (?!\S)""",
    re.VERBOSE | re.DOTALL,
).match
_ESCAPE = re.compile(rb"\\(?:x([0-9a-fA-F]{2})|(.))", re.DOTALL)
_ESCAPES = {b"n": b"\n", b"r": b"\r", b"t": b"\t", b"b": b"\b", b"a": b"\a"}


class Parser:
    """One connection's stream. Once `error` is set, nothing in the rest of it can be trusted."""

    def __init__(self) -> None:
        self.error: str | None = None
        """What is wrong with the stream. "" for another protocol: its sender gets no answer."""
        self._chunks: list[bytes] = []  # not understood yet
        self._awaited = 0  # bytes that must come before another look is worth it
        self._request: Request = []
        self._missing = 0  # words that the request still lacks
        self._room = 0  # bytes that these may have

    def feed(self, data: bytes) -> list[Request]:
        """Return the requests that these bytes complete."""
        if self.error is not None:
            return []
        if self._missing or self._chunks:
            self._chunks.append(data)
            self._awaited -= len(data)
            if self._awaited > 0:
                return []
            data = b"".join(self._chunks)
            self._chunks.clear()  # they may have as many bytes as the longest word
            return self._read(data, [])
        sizes = _SIZES.get
        match data.split(b"\r\n", 8):  # nearly every chunk is one short request
            case [b"*2", a, one, b, two, b""] if a == sizes(len(one)) and b == sizes(len(two)):
                return [[one, two]]
            case [b"*3", a, one, b, two, c, three, b""] if (
                a == sizes(len(one)) and b == sizes(len(two)) and c == sizes(len(three))
            ):
                return [[one, two, three]]
        # Or it has several requests. Few have line breaks in their words.
        requests: list[Request] = []
        lines, at = data.split(b"\r\n"), 0
        while (count := _COUNTS.get(lines[at])) and (end := at + 2 * count + 1) < len(lines):
            words = lines[at + 2 : end : 2]
            if lines[at + 1 : end : 2] != [sizes(len(word)) for word in words]:
                break
            requests.append(words)
            at = end
        rest = b"\r\n".join(lines[at:])
        return self._read(rest, requests) if rest else requests

    def _read(self, data: bytes, requests: list[Request]) -> list[Request]:
        """Add the requests that these bytes complete, and keep the rest of the bytes."""
        request, missing, room = self._request, self._missing, self._room
        at, awaited = 0, 1
        try:
            while (end := data.find(b"\n", at, at + LINE_BYTES_MAX)) >= 0:
                if missing:
                    if data[at] != _DOLLAR:
                        raise BadFrame(f"expected '$', got '{chr(data[at])}'")
                    start, size = end + 1, int(data[at + 1 : end])
                    if not 0 <= size <= room:
                        raise BadFrame(f"invalid bulk length: a request may have {REQUEST_BYTES_MAX} bytes")
                    end = start + size
                    if end + 2 > len(data):
                        awaited = end + 2 - len(data)
                        break
                    request.append(data[start:end])
                    at, room, missing = end + 2, room - size, missing - 1
                    if not missing:
                        requests.append(request)
                elif data[at] == _STAR:
                    request, missing, room = [], int(data[at + 1 : end]), REQUEST_BYTES_MAX
                    if missing > WORDS_MAX:
                        raise BadFrame(f"invalid multibulk length: a request may have {WORDS_MAX} words")
                    at, missing = end + 1, max(missing, 0)
                else:
                    if words := split_words(data[at:end]):
                        requests.append(words)
                    at = end + 1
            if end < 0 and len(data) - at >= LINE_BYTES_MAX:
                line = "mbulk count string" if data[at] == _STAR else "inline request"
                line = "bulk count string" if missing else line
                raise BadFrame(f"too big {line}: a line may have {LINE_BYTES_MAX} bytes")
        except BadFrame as error:
            self.error = str(error)
        except ValueError:
            self.error = f"invalid {'bulk' if missing else 'multibulk'} length: expected a number"
        self._request, self._missing, self._room = request, missing, room
        self._chunks, self._awaited = ([data[at:]], awaited) if at < len(data) else ([], 0)
        return requests


def split_words(line: bytes) -> Request:
    """Return the words of a plain line. Quotes work as in redis-cli. Raises BadFrame."""
    if _FOREIGN(line):
        raise BadFrame("")
    if b'"' not in line and b"'" not in line:
        return line.split()
    words: Request = []
    line, at = line.strip(), 0
    while at < len(line):
        word = _WORD(line, at)
        if word is None:
            raise BadFrame("unbalanced quotes in request")
        plain, double, single = word.groups(b"")
        words.append(plain + _ESCAPE.sub(_unescaped, double) + single.replace(b"\\'", b"'"))
        at = word.end()
    return words


def _unescaped(escape: re.Match[bytes]) -> bytes:
    code, letter = escape.groups()
    return bytes([int(code, 16)]) if code else _ESCAPES.get(letter, letter)
