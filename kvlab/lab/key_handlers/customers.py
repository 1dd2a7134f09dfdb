"""CustomerKeys: what the keys and clicks do that choose a customer or a server."""

from __future__ import annotations

from collections.abc import Callable

from kvlab.lab.cluster_lifecycle import Runner
from kvlab.lab.dialogs import Dialog
from kvlab.lab.drivers.customers import ANN, BEN, Customers
from kvlab.lab.prompts import NumberPrompt
from kvlab.lab.tabs.view_model import View
from kvlab.messages import NodeId


class CustomerKeys:
    """A key names no customer, and a click does."""

    def __init__(
        self,
        runner: Runner,
        customers: Callable[[], Customers],
        see: Callable[[], View],
        ask: Callable[[Dialog], None],
    ) -> None:
        self._runner, self._customers, self._see, self._ask = runner, customers, see, ask
        self.handlers: dict[str, Callable[..., object]] = {
            "customer": self._choose,
            "connect": self._connect,
            "opposite": self._separate,
        }

    def _choose(self, name: str = "") -> None:
        customers = self._customers()
        if name == customers.active and customers.are_chosen:
            self._connect(name)
            return
        customers.choose(name or customers.other)
        server = customers.server(self._runner.driver.model)
        at = "" if server is None else f", at {server}"
        self._say(f"Now {customers.active} writes and reads{at}. V chooses another server.")

    def _connect(self, name: str = "", node: str = "") -> None:
        customers = self._customers()
        customers.choose(name or customers.active)
        if node:
            customers.connect(customers.active, NodeId(node))
            self._say(f"{customers.active} now talks to {node}.")
        else:
            self._ask(self._which_server(customers.active))

    def _which_server(self, name: str) -> Dialog:
        node = yield NumberPrompt(f"connect {name} to", self._see().in_state("up"))
        return f"connect {name} {node}"

    def _separate(self) -> None:
        view, customers = self._see(), self._customers()
        servers = customers.opposite_servers(view.model, view.key)
        for name, server in servers.items():
            customers.connect(name, server)
        self._say(
            f"Ann is at {servers[ANN]}, and Ben at {servers[BEN]}, across the cut. c chooses who writes."
        )

    def _say(self, notice: str) -> None:
        self._runner.player.skip()
        self._runner.say(notice)
