"""Camera: run a scenario timer by timer, and take a picture whenever something happens to one key."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from kvlab.check.history import Operation
from kvlab.facts.message_words import shown
from kvlab.game.changes import on_the_cards
from kvlab.game.moves import words_on
from kvlab.game.picture import picture_of
from kvlab.game.view import Picture, Ran
from kvlab.game.yours.narrating import Customers, is_same, told_of_line
from kvlab.game.yours.run_board import RunBoard
from kvlab.script.commands import Restart
from kvlab.script.parse import Scenario
from kvlab.script.run import run_scenario
from kvlab.script.step import Step
from kvlab.trace import events as e
from kvlab.why import times
from kvlab.why.contradiction import Contradiction

QUIET_MAX = 6
"""Pictures in a row in which only a variable changes. A counter can change a thousand times in one `wait`."""


class Camera:
    def __init__(self, board: RunBoard, customers: Customers, about: Contradiction) -> None:
        self._board, self._customers, self._about = board, customers, about
        self._ended: list[Operation] = []  # of the key
        self._running: list[Operation] = []
        self._looked_at = 0  # operations of the history
        self._waiting: set[str] = set()  # the messages in the inboxes of the last picture
        self._untold: list[e.AnyEvent] = []  # since the last picture
        self._last: Picture | None = None  # as the board has made it
        self._quiet = 0
        self._told_ms = 0
        self.pictures: list[Picture] = []

    def film(self, scenario: Scenario) -> None:
        board, world = self._board, self._board.attempt.world
        self._take([f"All servers start. The cards show {shown(board.key)}."])
        run = run_scenario(scenario, world, watch=self._after_line, session=board.attempt.session)
        with world.watchdog, board.line_watch.watching():
            task = world.submit(lambda _: run)
            self._look()
            while not task.done() and world.step():
                self._look()
        task.result()

    def mark(self, broken: str) -> None:
        """Add the last picture, with the wrong answer."""
        about, last = self._about, self.pictures[-1]
        customers = self._customers.listed(self._ended, self._running, about.ops, about.wrong)
        if about.wrong is not None and self._ended and is_same(about.wrong, self._ended[-1]):
            self.pictures.pop()  # that answer must never look like a success
        else:
            self._take(["The check looks at the result."])
            last = self.pictures.pop()
        self.pictures.append(replace(last, customers=customers, broken=broken))

    def _after_line(self, step: Step) -> None:
        started = str(step.command.node) if isinstance(step.command, Restart) else ""
        self._look("" if step.skipped else told_of_line(step.command), started)
        if self._have_variables_changed():
            self._take(["More has changed by now.", *self._changes()])
        self._board.line_watch.begin()

    def _look(self, of_a_line: str = "", started: str = "") -> None:
        """Take a picture, if something has happened to the key since the last look."""
        board = self._board
        ran = board.line_watch.ran()  # a variable may be a property, so a look at the cards can run lines too
        happened = board.look()
        self._untold += happened
        begun, ended = self._news_of_customers()
        of_messages = list(self._told_of_messages(happened))
        is_stored = any(isinstance(one, e.Stored | e.Removed) and one.key == board.key for one in happened)
        if of_a_line or begun or ended or of_messages or is_stored:
            self._quiet = 0
            self._take([of_a_line, *begun, *of_messages, *self._changes(started), *ended], ran)
        elif self._quiet < QUIET_MAX and self._have_variables_changed():
            self._quiet += 1
            self._take(self._changes(), ran)
        board.line_watch.begin()

    def _have_variables_changed(self) -> bool:
        before = self._board.variables_before
        return any(before.get(place, words) != words for place, words in self._board.variables().items())

    def _changes(self, started: str = "") -> list[str]:
        untold, self._untold = self._untold, []
        return on_the_cards(self._board, untold, started)

    def _news_of_customers(self) -> tuple[list[str], list[str]]:
        session, key, customers = self._board.attempt.session, self._board.key, self._customers
        ended = [one for one in session.history[self._looked_at :] if one.key == key]
        self._looked_at = len(session.history)
        running = [one for one in session.all_begun()[self._looked_at :] if one.key == key]
        begun = [one for one in (*ended, *running) if not any(is_same(one, old) for old in self._running)]
        self._ended, self._running = [*self._ended, *ended], running
        return list(map(customers.told_of_start, begun)), list(map(customers.told_of_end, ended))

    def _told_of_messages(self, happened: Sequence[e.AnyEvent]) -> Iterator[str]:
        board = self._board
        for event in happened:
            if not isinstance(event, e.Delivered | e.MessageDropped):
                continue
            sent = board.attempt.sent(event.msg)
            is_a_customers = sent.op in board.model.operations and board.is_about_the_key(sent)
            is_news = is_a_customers and (not sent.answers or sent.shown not in ("", "None"))
            if isinstance(event, e.MessageDropped) and (is_a_customers or sent.msg in self._waiting):
                yield f'{sent.to} never gets "{words_on(sent, board)}" from {sent.node}.'
            elif is_news or sent.msg in self._waiting:
                yield f'{sent.to} gets "{words_on(sent, board)}" from {sent.node}.'
        for sent in board.waiting():
            if sent.msg not in self._waiting and sent.op in board.model.operations:
                yield f'"{words_on(sent, board)}" from {sent.node} waits at {sent.to}.'

    def _take(self, sentences: Sequence[str], ran: Ran | None = None) -> None:
        board, ms = self._board, round(self._board.attempt.world.at_ms())
        said = " ".join(filter(None, sentences))
        if ms != self._told_ms:
            said, self._told_ms = f"{times.at(ms, self._told_ms).capitalize()}: {said}", ms
        waiting = {sent.msg for sent in board.waiting()}
        picture = self._last = picture_of(board, said, self._last, waiting - self._waiting)
        customers = self._customers.listed(self._ended, self._running, self._about.ops)
        servers = tuple(map(board.with_trouble, picture.servers))
        self.pictures.append(replace(picture, servers=servers, customers=customers, ran=ran))
        self._waiting = waiting
