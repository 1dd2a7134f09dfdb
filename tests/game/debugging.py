"""A small design, and ways to step through its runs."""

from kvlab.game.own_code.check_playback import FailureController
from kvlab.script.parse import parse

DESIGN = """import kvlab


class Copies(kvlab.Node):
    def __init__(self):
        self.writes = {"all": 0, "none": 0}

    async def put(self, key, value):
        self.count = self.counted()
        await self.each(self.peers, self.keep, key, value)

    def counted(self):
        self.writes["all"] += 1
        return self.writes["all"]

    async def keep(self, key, value):
        self.store[key] = value

    async def get(self, key):
        found = None
        for node in ("n1", "n2", "n3"):
            if node == self.me:
                found = self.store.get(key)
        return found

    async def unused(self):
        pass
"""
"""It never writes to the store of the node that takes the write."""
STALE = "put cart milk via n2\nkill n3\nput cart bread via n1\nexpect get cart via n1 = bread\n"
COUNTS = "self.count = self.counted()"


def text_of(view, number):
    return "".join(word.text for word in view.code.lines[number - 1]).strip()


def can(play, command):
    return any(offer.id == command and offer.enabled for offer in play.view().debugging.commands)


def events_of(play):
    """Go to the first event, and return the view of each."""
    rows, views = play.view().debugging.diagram.rows, []
    for _ in rows:
        play.choose("previous event")
    for _ in rows:
        play.choose("next event" if views else "")  # any choice clears the notice
        views.append(play.view())
    return views


def wrong_replies(view):
    return [row for row in view.debugging.diagram.rows if row.is_wrong and row.kind == "reply"]


def copies(view):
    return [server.copy for server in view.debugging.frame.servers]


class Session:
    def __init__(self, folder, edits=None, lines=STALE):
        text = DESIGN
        for old, new in (edits or {}).items():
            assert old in text, old
            text = text.replace(old, new)
        self.file = folder / "copies.py"
        self.file.write_text(text, encoding="utf-8")
        scenario = parse(f"cluster stage=copies.py nodes=3\n{lines}")
        self.play = FailureController(self.file, scenario, "My run")

    @property
    def view(self):
        return self.play.view()

    def do(self, *commands):
        for command in commands:
            self.play.choose(command)
        return self

    def pick(self, words, index=0):
        """Choose the entry of the open menu that has these words."""
        return self.do([one.id for one in self.view.debugging.menu.offers if words in one.label][index])

    def call(self, method, index=0):
        return self.do("methods").pick(f"{method} ").pick(f" {method}(", index)

    @property
    def at(self):
        """The node, and the code of its line."""
        view = self.view
        return view.debugging.frame.node, text_of(view, view.debugging.frame.line)

    @property
    def entries(self):
        return [" ".join(offer.label.split()) for offer in self.view.debugging.menu.offers]

    @property
    def values(self):
        view = self.view
        return {text_of(view, one.line): one for one in view.debugging.frame.values}

    def variables(self, node):
        """Return the rows of each group."""
        self.do("variables")
        shown = [self.do("next server").view.debugging.frame.variables for _ in range(3)]
        (variables,) = [one for one in shown if one.node == node]
        self.do("close")
        return {group.title: group.rows for group in variables.groups}

    def events(self):
        return events_of(self.play)

    def event(self, words=""):
        """Go to the last event whose sentence has these words."""
        matches = [words in view.debugging.frame.said for view in reversed(self.events())]
        return self.do(*["previous event"] * matches.index(True))

    def can(self, command):
        return can(self.play, command)
