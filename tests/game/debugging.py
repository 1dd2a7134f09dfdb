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
    while can(play, "previous event"):
        play.choose("previous event")
    views = [play.view()]
    while can(play, "next event"):
        play.choose("next event")
        views.append(play.view())
    return views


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
        return view.picture.ran.node, text_of(view, view.picture.ran.line)

    @property
    def entries(self):
        return [" ".join(offer.label.split()) for offer in self.view.debugging.menu.offers]

    @property
    def values(self):
        view = self.view
        return {text_of(view, one.line): one for one in view.debugging.values}

    def variables(self, node):
        """Return the rows of each group."""
        self.do("variables")
        while (variables := self.view.debugging.variables).node != node:
            self.do("next server")
        self.do("close")
        return {group.title: group.rows for group in variables.groups}

    def events(self):
        return events_of(self.play)

    def can(self, command):
        return can(self.play, command)
