"""The code tab: the line of each event, and how the tab shows it."""

from __future__ import annotations

import re
from pathlib import Path

import msgspec
import pytest

from kvlab import stages
from kvlab.config import ClusterConfig, OwnCode
from kvlab.config_check import checked
from kvlab.course.pieces import loader
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.screen.compose import compose
from kvlab.lab.tabs.build_view import view_of
from kvlab.lab.tabs.source_lines import CodeLine, Source, parsed, place, read, source_of
from kvlab.lab.tabs.view_model import ShownOperation, View
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import AnyEvent, Delivered, MessageDropped, OpEnded, OpStarted, Sent, Stored
from kvlab.world.world import World
from tests.helpers.editors import saved
from tests.helpers.worlds import run_in
from tests.lab.sample_events import CODE, births, late_put, put, view

TINY = parsed("student/tiny.py", CODE)


def shot(*stories: list[AnyEvent]) -> ShownOperation:
    seen = view(births(), *stories, stage=5)
    assert seen.op is not None
    return seen.op


def places(source: Source, op: ShownOperation) -> dict[tuple[str, str], CodeLine | None]:
    """Return the line of each event, by (type of event, type of message)."""
    return {
        (type(event).__name__, str(getattr(event, "kind", ""))): place(source, op.events, event)
        for event in op.events
    }


def test_each_event_of_a_write_belongs_to_a_line() -> None:
    found = places(TINY, shot(late_put()))
    text = CODE.splitlines()
    lines = {what: text[where.line - 1].strip() for what, where in found.items() if where is not None}
    assert lines == {
        ("OpStarted", "put"): "async def put(self, key, item, w=None):",
        ("Sent", "Keep"): text[5].strip(),
        ("Delivered", "Keep"): "async def on_keep(self, sender, request):",
        ("Stored", ""): "self.store.put(request.key, request.copy, self.env.now_ms())",
        ("Sent", "Kept"): "return Kept()",
        ("Delivered", "Kept"): text[5].strip(),
        ("OpEnded", "put"): text[5].strip(),
    }
    assert lines["Sent", "Keep"].startswith("async for replica, answer in")


def test_a_lost_message_belongs_to_the_line_that_sent_it() -> None:
    asked = [event for event in late_put() if isinstance(event, OpStarted | Sent) and event.node == "n1"]
    lost = MessageDropped(301, asked[0].node, "n1.0.1.0", HOME, "Keep", "no connection", OP)
    assert places(TINY, shot([*asked, lost]))["MessageDropped", "Keep"] == CodeLine(
        TINY, 6, "was sent from here"
    )


HOME, OP = late_put()[2].node, late_put()[0].op  # type: ignore[union-attr]


@pytest.mark.long
def test_your_file_has_the_same_lines_however_an_editor_saves_it(tmp_path: Path) -> None:
    solution = loader.chapter(1).file("solution.py").read_text(encoding="utf-8")
    text = solution.replace('"""', '"""Müller\'s. ', 1)
    for name, path in saved(tmp_path, text).items():
        source = source_of(stages.find(1), OwnCode("", {1: str(path)}))
        assert source is not None, name
        lines = ["".join(part for part, _ in line).strip() for line in source.lines]
        get = next(method for method in source.methods if method.name == "get")
        assert lines[get.first - 1].startswith("def get("), name
        assert "Müller" in "".join(lines[:2]), name


@pytest.mark.long
@pytest.mark.parametrize("number", loader.chapters())
def test_each_event_has_a_line_and_yours_come_first(number: int, tmp_path: Path) -> None:
    """Some pieces only compute, so they are never running when something happens."""
    chapter = loader.chapter(number)
    path = tmp_path / chapter.piece
    path.write_bytes(chapter.file("solution.py").read_bytes())
    config = checked(ClusterConfig(stage=number, own_code=loader.own_code(number, path)))
    events: list[AnyEvent] = []

    async def body(world: World) -> None:
        world.watch(events.append)
        await world.put(b"cart", b"milk")
        await world.get(b"cart")

    run_in("sim", config, body)
    source = source_of(stages.find(number), config.own_code)
    assert source is not None
    found = []
    for op in {event.op for event in events if isinstance(event, OpStarted)}:
        of_op = [event for event in events if getattr(event, "op", None) == op]
        found += [place(source, of_op, event) for event in of_op]
    if number == 10:  # what a log does in the background has no line in the stage's file
        found = list(filter(None, found))
    assert None not in found
    yours = {line.source.method_at(line.line).name for line in found if line.source.yours}
    assert yours <= {*re.findall(r"def (\w+)", chapter.starter.read_text(encoding="utf-8"))}
    assert yours or number == 7, "gossip has no part in a write"


@pytest.mark.long
def test_your_class_is_not_shown_as_running_while_kvlabs_stands_in_for_it(tmp_path: Path) -> None:
    path, solution = tmp_path / "store.py", loader.chapter(1).file("solution.py").read_text(encoding="utf-8")
    path.write_text(re.sub(r"(def collect.*\n)", r"\1        raise NotImplementedError\n", solution))
    own = loader.all_own_code(1, {1: path}, completed=True)
    began = OpStarted(0.0, "n1", "n1.0.1", "get", b"k", None)
    assert not place(source_of(stages.find(1), own), [began], began).source.yours
    seen = view_of(Model(checked(ClusterConfig(stage=1, own_code=own))))
    assert "a part of your store.py" in compose(seen, (80, 24), Theme()).text()[0]


def test_an_error_belongs_to_the_line_that_raised_it() -> None:
    events = [
        msgspec.structs.replace(event, line=9) if isinstance(event, OpEnded) else event
        for event in late_put()
    ]
    assert places(TINY, shot(events))["OpEnded", "put"] == CodeLine(TINY, 9, "is raised here")


def test_an_event_without_code_belongs_to_no_line() -> None:
    unasked: list[AnyEvent] = [event for event in put() if isinstance(event, Delivered)]
    assert places(TINY, shot(unasked)) == {("Delivered", "Keep"): None, ("Delivered", "Kept"): None}


def test_a_message_that_a_service_answers_shows_the_method_of_that_service() -> None:
    mirrored = source_of(stages.find(2))
    assert mirrored is not None
    found = mirrored.handler("Pull")
    assert found is not None
    source, method = found
    assert "def on_pull(" in "".join(text for text, _ in source.lines[method.first - 1])


@pytest.mark.parametrize("stage", [1, 4, 5, 6, 8, 9])
def test_in_a_real_run_every_event_belongs_to_a_line_in_a_method(stage: int) -> None:
    events: list[AnyEvent] = []

    async def body(world: World) -> None:
        via = world.members()[0]
        await world.put(b"k", b"v", via=via)
        await world.get(b"k", via=via)

    config = checked(ClusterConfig(stage=stage))
    run_in("sim", config, body, events)
    model = Model(config)
    for event in events:
        model.apply(event)
    source = source_of(stages.find(stage))
    assert source is not None
    for name in model.operations:
        op = view_of(model, name).op
        assert op is not None
        for event in op.events:
            found = place(source, op.events, event)
            assert found is not None, event
            assert found.source.method_at(found.line) is not None, event


def test_an_inherited_line_is_shown_in_its_own_file() -> None:
    merkle = source_of(stages.find(9))
    assert merkle is not None
    (event, *_) = [event for event in put() if isinstance(event, Sent)]
    event = msgspec.structs.replace(event, line=1, file="s06_clocks.py")
    found = place(merkle, [event], event)
    assert found is not None
    assert found.source.path == "kvlab/stages/s06_clocks.py"


# -- the file ------------------------------------------------------------------------------------


def test_a_parsed_file_keeps_every_character() -> None:
    assert ["".join(text for text, _ in line) for line in TINY.lines] == CODE.splitlines()
    assert ("put", "name") in TINY.lines[3]
    assert ("return", "keyword") in TINY.lines[7]
    assert ("# enough", "comment") in TINY.lines[7]
    assert ('"the write"', "string") in TINY.lines[8]


@pytest.mark.parametrize("stage", [stage.number for stage in stages.STAGES])
def test_the_code_of_every_stage_can_be_shown(stage: int) -> None:
    source = source_of(stages.find(stage))
    assert source is not None
    assert source.path == f"kvlab/stages/{Path(source.path).name}"
    assert all(source.named(name) for name in ("put", "get", "delete"))
    assert bool(source.handler("Keep")) == ("Keep" in stages.find(stage).messages)


def test_a_broken_or_missing_file_gives_no_source(tmp_path: Path) -> None:
    half_done = tmp_path / "half.py"
    half_done.write_text("def put(:\n", encoding="utf-8")
    assert read(half_done) is None
    assert read(tmp_path / "gone.py") is None


# -- the picture ---------------------------------------------------------------------------------


def drawn(seen: View, size: tuple[int, int] = (120, 40), theme: Theme | None = None) -> list[str]:
    return compose(msgspec.structs.replace(seen, tab="code"), size, theme or Theme()).text()


@pytest.mark.parametrize("size", [(60, 20), (80, 24), (120, 40), (200, 60)])
def test_an_event_without_a_line_shows_the_whole_file(size: tuple[int, int]) -> None:
    pure = parsed(
        "chapters/04_replication/placement.py", "import kvlab\n\n\ndef preference_list(ring):\n    ...\n"
    )
    screen = drawn(view(births(), put(), stage=4, source=pure), size)
    words = " ".join(" ".join(line.split("│")[0] for line in screen).split())
    assert "It comes from another part of kvlab." in words
    assert any(line.startswith("    4  def preference_list(ring):") for line in screen)


@pytest.mark.parametrize("size", [(60, 20), (80, 24), (120, 40), (200, 60)])
def test_the_line_of_the_chosen_event_is_always_on_the_screen(size: tuple[int, int]) -> None:
    seen = view(births(), late_put(), stage=5, source=TINY)
    assert seen.op is not None
    for at, event in enumerate(seen.op.events):
        lines = drawn(msgspec.structs.replace(seen, chosen=at), size)
        found = place(TINY, seen.op.events, event)
        assert found is not None
        method = TINY.method_at(found.line)
        assert method is not None
        assert len([line for line in lines if line.startswith(f"▶{found.line:>4} ")]) == 1
        assert f"line {found.line}, {method.title}" in lines[2]
        assert any(line.startswith((f" {method.first:>4}", f"▶{method.first:>4}")) for line in lines)


def test_a_long_method_keeps_its_first_line_on_the_screen() -> None:
    source = parsed("long.py", "def put():\n" + "    x = 1\n" * 100)
    story = late_put()
    at = next(i for i, event in enumerate(story) if isinstance(event, Sent))
    story[at] = msgspec.structs.replace(story[at], line=80)
    lines = drawn(view(births(), story, stage=5, source=source, chosen=at), (80, 24))
    assert lines[4].startswith("    1  def put():")
    assert any(line.startswith("▶  80 ") for line in lines)


def test_the_marked_line_is_never_cut() -> None:
    seen = view(births(), late_put(), stage=5, source=TINY, chosen=1)
    lines = drawn(seen, (80, 24))
    at = next(i for i, line in enumerate(lines) if line.startswith("▶   6"))
    assert (lines[at][7:].strip() + lines[at + 1].strip()).replace(" ", "") == CODE.splitlines()[5].replace(
        " ", ""
    )


def test_before_the_first_operation_you_can_read_the_file() -> None:
    lines = drawn(view(births(), stage=5, source=TINY))
    assert "press w to write" in lines[3]
    assert any("class TinyNode:" in line for line in lines)
    header = '"""Stage 5, quorum: W replicas accept a write, R answer a read, and what else there is."""'
    lines = drawn(view(births(), stage=5, source=parsed("long.py", header + "\n")), (80, 24))
    assert header in " ".join(" ".join(lines).split())


def test_without_a_file_the_code_tab_says_so() -> None:
    assert "can't read it" in " ".join(drawn(view(births(), late_put(), stage=5)))


def test_without_color_the_marked_line_is_reversed() -> None:
    seen = view(births(), late_put(), stage=5, source=TINY, tab="code", chosen=1)
    canvas = compose(seen, (80, 24), Theme(color=False))
    y = next(i for i, line in enumerate(canvas.text()) if line.startswith("▶   6"))
    assert all(style.reverse for style in canvas.styles[y])


def test_a_stored_value_is_shown_with_its_line() -> None:
    seen = view(births(), late_put(), stage=5, source=TINY)
    assert seen.op is not None
    at = next(i for i, event in enumerate(seen.op.events) if isinstance(event, Stored))
    lines = drawn(msgspec.structs.replace(seen, chosen=at))
    assert "stores milk · is stored here" in lines[3]
