"""Drive debugpy as VS Code does, through the Debug Adapter Protocol."""

import json
import socket
import subprocess
import sys
from contextlib import contextmanager
from itertools import count

WAIT_MAX_S = 120


class Ide:
    def __init__(self, stream, process):
        self._stream, self.process = stream, process
        self._numbers, self._unread = count(1), []
        self.thread = self.frame = None

    def ask(self, command, **arguments):
        number = next(self._numbers)
        body = json.dumps({"seq": number, "type": "request", "command": command, "arguments": arguments})
        self._stream.write(f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
        self._stream.flush()
        response = self._message_with("request_seq", number)
        assert response["success"], response
        return response.get("body")

    def _message_with(self, field, value):
        while not (found := [message for message in self._unread if message.get(field) == value]):
            header = self._stream.readline()
            assert header, self.output()
            self._stream.readline()
            self._unread.append(json.loads(self._stream.read(int(header.split()[1]))))
        self._unread.remove(found[0])
        return found[0]

    def next_stop(self):
        """Wait until the program stops. Return the function and the line."""
        self.thread = self._message_with("event", "stopped")["body"]["threadId"]
        top = self.ask("stackTrace", threadId=self.thread)["stackFrames"][0]
        self.frame = top["id"]
        return top["name"].rpartition(".")[2], top["line"]

    def evaluate(self, expression):
        return self.ask("evaluate", expression=expression, frameId=self.frame, context="watch")

    def output(self):
        """Wait until the program ends. Return what it has printed."""
        return self.process.communicate(timeout=WAIT_MAX_S)[0]


@contextmanager
def debugging(file, lines, *arguments):
    """Run Python with these arguments in the file's folder, with breakpoints at these lines of the file."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(WAIT_MAX_S)
        debugpy = ["-m", "debugpy", "--connect", f"127.0.0.1:{server.getsockname()[1]}", "--wait-for-client"]
        command = [sys.executable, "-Xfrozen_modules=off", *debugpy, *arguments]
        with subprocess.Popen(
            command, cwd=file.parent, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        ) as process:
            try:
                with server.accept()[0] as link, link.makefile("rwb") as stream:
                    link.settimeout(WAIT_MAX_S)
                    ide, breakpoints = Ide(stream, process), [{"line": line} for line in lines]
                    ide.ask("initialize", adapterID="test")
                    ide.ask("attach", justMyCode=True)
                    ide.ask("setBreakpoints", source={"path": str(file)}, breakpoints=breakpoints)
                    ide.ask("configurationDone")
                    yield ide
            finally:
                process.kill()
