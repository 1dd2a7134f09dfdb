"""No text overwrites another, in three sizes of window and with up to twelve servers.

Each commit draws a sample. The sweep draws each tour, scenario, demo, level and case.
"""

from itertools import chain
from pathlib import Path

import pytest
from msgspec.structs import replace

from kvlab import stages
from kvlab.course.catalog import our_cases
from kvlab.design.examples import DAYS, day_text, example
from kvlab.facts.stale_replicas import all_keys
from kvlab.lab.book.book import TEXT_MIN
from kvlab.lab.demo import replica_table
from kvlab.lab.demo.controller import narration_of
from kvlab.lab.demo.screen import compose
from kvlab.lab.demo.state_machine import Presenter, steps_of
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.picture.scene import scene_of
from kvlab.lab.screen.compose import DRAWN
from kvlab.lab.tabs.build_view import view_of
from kvlab.lab.tabs.source_lines import source_of
from kvlab.lab.tabs.view_model import Caption
from kvlab.script.commands import Check, Partition, StartCluster
from kvlab.script.find_demos import demo
from kvlab.script.noderef import Others
from kvlab.script.run import config_of, play
from kvlab.script.validate import read_scenario
from tests.helpers.seeds import FIRST
from tests.lab.filming import filmed
from tests.lab.game.layout import LEVELS, draw, guided
from tests.lab.headless_lab import Reader
from tests.lab.overdraw import no_overdraw
from tests.lab.scenes import SCENES, picture_of

ROOT = Path(__file__).parents[3]
WINDOWS = [(80, 24), (100, 28), (120, 40)]
NEXT_TO_A_LESSON = (120 - TEXT_MIN, 40)
SERVERS = (None, 6 + FIRST % 6, 12)
"""None: as many as the book has there. Each sweep tries another number in between."""
STAGES = [stage.number for stage in stages.STAGES]
SCENARIOS = sorted(
    str(path.relative_to(ROOT))
    for pattern in ("chapters/*/*.scenario", "docs/designs/*.scenario")
    for path in ROOT.glob(pattern)
    if path.name != "demo.scenario"
)
TITLE = "Chapter 8, step 1 of 4 · the lesson's run · chapter 7's store"


@pytest.fixture(autouse=True)
def _checked():
    with no_overdraw():
        yield


def each(name, everything, sample):
    """Give a test the sample for each commit, and everything in a sweep."""
    cases = pytest.mark.parametrize(name, everything if FIRST else sample)
    return lambda test: pytest.mark.long(pytest.mark.sweep(cases(test)))


def with_servers(runs, counts=SERVERS):
    return [(run, servers) for run in runs for servers in counts]


def nodes_for(stage, servers):
    return {} if servers is None else {"nodes": min(servers, stages.find(stage).nodes_max)}


class Watcher(Reader):
    """Draw the whole screen. The sizes take turns while the film runs. Its end gets all, and each tab."""

    narration, frames = None, 0

    def look(self, text):
        super().look(text)
        self.frames += 1
        scene, model = scene_of(self.film), self.film.model
        view = replace(view_of(model), caption=Caption(text), narration=self.narration)
        sizes = WINDOWS if self.narration else [*WINDOWS, NEXT_TO_A_LESSON]
        size = sizes[self.frames % len(sizes)]
        for one in [size] if self.film.busy else sizes:
            compose(view, one, Theme(), scene)
        if not self.film.busy:
            view = replace(view, keys=all_keys(model), source=source_of(view.stage))
            for tab in DRAWN:
                compose(replace(view, tab=tab), size, Theme(), scene)

    def begin(self, scenario, servers):
        config = config_of(scenario)
        self.start(replace(config, **nodes_for(config.stage, servers)))
        self.has_more = self.model.config.nodes > config.nodes

    def follow(self, groups):
        """Watch these lines. With more servers, some are refused, such as one that adds n5."""

        async def run():
            for group in groups:
                if not isinstance(group[0].command, StartCluster | Check):
                    async for played in play([group], self._do):
                        assert self.has_more or played.error is None, played.failure
            await self.run.world.sleep(0.05)

        self.run.world.run(run())
        self.watch()

    def _do(self, line):
        command = line.command
        if self.has_more and isinstance(command, Partition) and Others() not in chain(*command.groups):
            command = Partition((*command.groups[:-1], (Others(),)))
        return self.run.do(command)


def watch(scenario, servers):
    with Watcher(1) as watcher:
        watcher.begin(scenario, servers)
        for step in steps_of(scenario):
            watcher.follow(step.groups)


@each(("stage", "servers"), with_servers(STAGES), [(4, 12)])
def test_a_tour(stage, servers):
    with Watcher(stage, **nodes_for(stage, servers)) as watcher:
        watcher.offers()


@each(("file", "servers"), with_servers(SCENARIOS, (None, 12)), [("docs/designs/dynamo.scenario", None)])
def test_a_scenario(file, servers):
    watch(read_scenario(ROOT / file, trusted=True), servers)


@each(("day", "servers"), with_servers(DAYS), [(1, 12)])
def test_a_day_of_the_dynamo_page(day, servers, tmp_path):
    (file := tmp_path / "day.scenario").write_text(day_text(day, str(example("dynamo"))))
    watch(read_scenario(file, trusted=True), servers)


@each(("stage", "servers"), with_servers(STAGES), [(5, 12)])
def test_a_demo(stage, servers):
    scenario = read_scenario(demo(stage))
    presenter = Presenter(steps_of(scenario))
    with Watcher(1) as watcher:
        watcher.begin(scenario, servers)
        while True:
            watcher.narration, groups = narration_of(presenter), []
            while presenter.due:
                groups.append(presenter.due)
                presenter.played()
            watcher.follow(groups)
            if presenter.why_not_next():
                break
            presenter.next()


@each(("level", "second"), [*LEVELS, *((case, False) for case in our_cases())], [(3, False)])
def test_a_level_or_a_case(level, second):
    for view in guided(level, second):
        for size in WINDOWS:
            draw(view, size)


@pytest.mark.long
@pytest.mark.parametrize("name", ["written", "past-sim"])
def test_a_long_title_leaves_room_for_the_badge(name):
    view = replace(SCENES[name], title=TITLE)
    for width in range(60, 82):
        header = compose(view, (width, 24), Theme(), picture_of(view)).text()[0]
        assert "chapter 7's store  " in header
        assert header.endswith(f"  {view.moment.badge}")
    assert TITLE in compose(view, (100, 28), Theme(), picture_of(view)).text()[0]


@pytest.mark.parametrize(("x", "over"), [(2, "x"), (3, "─"), (8, " "), (0, "keep")])
def test_the_check_notices_what_covers_a_text_from_another_part(x, over):
    canvas = Canvas((20, 2), Theme())
    canvas.put(0, 1, "─" * 20)
    canvas.part(1, 1).put(0, 0, " ● hears ")
    canvas.put(9, 1, "─")
    with pytest.raises(AssertionError, match="covers ' ● hears '"):
        canvas.put(x, 1, over)


@pytest.mark.long
def test_each_of_twelve_servers_has_its_column_in_the_table_of_keys():
    model = filmed(4, "put cart:42 milk", nodes=12, n=12)[0].model
    view = replace(view_of(model), tab="data", keys=all_keys(model))
    for width, names in ((60, "n9 10 11 12"), (77, "n9 10 11 12"), (78, "n9  n10 n11 n12")):
        head, row = (
            row for row in compose(view, (width, 40), Theme()).text() if "VALUE" in row or "▶" in row
        )
        assert head.endswith(names)
        assert row.split() == ["▶", "cart:42", "milk", *"■" * 12]


@pytest.mark.long
def test_each_scene_of_the_tabs():
    for view in SCENES.values():
        for size in (*WINDOWS, NEXT_TO_A_LESSON):
            compose(view, size, Theme(), picture_of(view))


def test_a_narrow_window_cuts_no_digit_off_the_time_of_a_result():
    assert "1500 ms: unknown" in "".join(compose(SCENES["silent"], (60, 20), Theme()).text())


@pytest.mark.long
def test_a_full_board_leaves_out_healthy_servers_before_a_dead_one():
    view = view_of(filmed(4, "put cart:42 milk", "kill n10", nodes=12)[0].model)
    for width, healthy in ((80, 0), (120, 8)):
        replica_table.draw(canvas := Canvas((width, replica_table.ROWS), Theme()), view)
        [row] = [row for row in canvas.text() if "n10  ✗ dead" in row]
        assert row.count("● up") == healthy
