"""Ask the debugger as a page does."""

import json

from kvlab.web import json_api
from tests.game.debugging import DESIGN, STALE


def ask(method, /, **details):
    return json.loads(json_api.ask("debugger", method, json.dumps(details)))


def edited(edits):
    text = DESIGN
    for old, new in (edits or {}).items():
        assert old in text, old
        text = text.replace(old, new)
    return text


class Run:
    """A view of this text, and its frames."""

    def __init__(self, view, text):
        self.view, self.text = view, text

    @classmethod
    def of(cls, lines=STALE, edits=None, nodes=3):
        text, scenario = edited(edits), f"cluster stage=1 nodes={nodes}\n{lines}"
        return cls(ask("replay", file="copies.py", text=text, scenario=scenario)["run"], text)

    @property
    def rows(self):
        return self.view["diagram"]["rows"]

    @property
    def sentences(self):
        return [row["sentence"] for row in self.rows]

    def row(self, words):
        """Return the last row whose sentence has these words."""
        return [row for row in self.rows if words in row["sentence"]][-1]

    def frame(self, step, **details):
        return ask("frame", run=self.view["id"], step=step, **details)

    def frames(self):
        return [self.frame(step) for step in range(self.view["steps"])]

    def code(self, line):
        return self.text.splitlines()[line - 1].strip()

    def line(self, code):
        return next(at for at, one in enumerate(self.text.splitlines(), start=1) if code in one)


def cells(row):
    return {cell["node"]: (cell["text"], cell["is_change"]) for cell in row["cells"]}


def fates(row):
    return {end["node"]: end["fate"] for end in row["receivers"]}


def copies(frame):
    return {server["node"]: server["copy"] for server in frame["servers"]}


def variables(frame):
    return {group["title"]: group["rows"] for group in frame["variables"]["groups"]}


def put(value, node="n1", key="cart", client="Ann"):
    return {"do": "put", "node": node, "key": key, "value": value, "client": client}


def get(node, key="cart", client="Ben"):
    return {"do": "get", "node": node, "key": key, "client": client}


def on(node, do):
    return {"do": do, "node": node}


def act(action):
    return ask("act", action=action)
