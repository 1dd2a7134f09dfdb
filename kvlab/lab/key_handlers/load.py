"""LoadKeys: what the keys of the load tab do that change the load, or start a fresh cluster for it."""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace

from kvlab.config import NODES_MAX
from kvlab.config_check import checked
from kvlab.lab.cluster_lifecycle import Runner
from kvlab.lab.dialogs import Dialog
from kvlab.lab.experiment import knobs
from kvlab.lab.experiment.settings import Demand, setting_of
from kvlab.lab.prompts import CountPrompt
from kvlab.lab.screen_state import ScreenState
from kvlab.lab.typed_commands import explained, failure_of
from kvlab.script.parse import changed_config

ENDS_CLUSTER = "This ends the cluster and its data."


class LoadKeys:
    """A key changes the load that runs, or else the one that `l` starts."""

    def __init__(
        self, screen: ScreenState, act: Callable[[str], None], ask: Callable[[Dialog], None]
    ) -> None:
        self._screen, self._act = screen, act
        self.handlers: dict[str, Callable[..., object]] = {
            "hot_key": self._next_hot_key,
            "retries": self._next_retries,
            "cluster_size": lambda: ask(self._how_many_servers()),
            "zones": lambda: ask(self._how_many_zones()),
            "fresh_cluster": lambda *settings: screen.begin(self._start_over(screen.runner, *settings)),
        }

    def change_rate(self, by: int) -> None:
        demand = self._screen.view().demand
        rate = knobs.stepped_rate(demand.rate, by)
        if rate == demand.rate:
            self._screen.say(f"The keys go from {knobs.RATES[0]} to {knobs.RATES[-1]:,} requests a second.")
        else:
            self._change(replace(demand, rate=rate), f"rate={rate}/s")

    def _next_hot_key(self) -> None:
        demand = self._screen.view().demand
        hot = knobs.following(demand.hot, knobs.HOT_PERCENTS)
        self._change(replace(demand, hot=hot), f"hot={hot:g}%")

    def _next_retries(self) -> None:
        demand = self._screen.view().demand
        retries = knobs.following(demand.retries, knobs.RETRIES)
        self._change(replace(demand, retries=retries), f"retries={retries}")

    def _change(self, demand: Demand, option: str) -> None:
        is_running = self._screen.view().setting.demand is not None
        self._screen.next_demand = demand
        if is_running:
            self._act(f"!load set {option}")

    # -- a fresh cluster -----------------------------------------------------------------------------

    def _how_many_servers(self) -> Dialog:
        view = self._screen.view()
        least, most = view.stage.nodes_min, view.stage.nodes_max
        twice = min(2 * len(view.nodes), most)
        count = yield CountPrompt(f"{ENDS_CLUSTER} How many servers?", twice)
        while not least <= int(count) <= most:
            count = yield CountPrompt(f"This store needs {least} to {most} servers. How many?", twice)
        return f"fresh_cluster nodes={count}"

    def _how_many_zones(self) -> Dialog:
        view = self._screen.view()
        count = yield CountPrompt(
            f"{ENDS_CLUSTER} How many zones?", min(3, len(view.nodes)) if view.zones == 1 else 1
        )
        delay_ms = view.model.config.zone_delay_ms or knobs.ZONE_DELAY_MS
        return f"fresh_cluster zones={count} zone-delay={delay_ms}ms"

    async def _start_over(self, runner: Runner, *settings: str) -> None:
        """Replace the cluster, and go on with the same load. If the settings are impossible, it stays."""
        old, line = self._screen.view().setting, " ".join(("cluster", *settings))
        with explained(line, runner.say):
            config = checked(changed_config(runner.driver.config, line))
            if config.nodes > NODES_MAX and runner.driver.kind != "sim":
                await runner.move_to_simulator(config)
            else:
                await runner.renew(config)
            fresh = setting_of(runner.driver.model, runner.driver.shown_ms())
            await runner.do_lines(knobs.lines_to_restore(old, fresh), failure_of)
