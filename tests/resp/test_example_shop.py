"""The shop of docs/examples keeps its carts when a server is dead, and when two writers miss each other."""

from __future__ import annotations

import runpy
import socket
from pathlib import Path

import pytest

from tests.resp.port import serving

pytest.importorskip("redis")
SHOP = runpy.run_path(str(Path(__file__).parents[2] / "docs" / "examples" / "shop.py"))


def test_shop_asks_the_next_server_and_puts_two_carts_together(capsys: pytest.CaptureFixture[str]) -> None:
    with serving(6, nodes=3, n=1) as port, socket.socket() as dead:
        dead.bind(("127.0.0.1", 0))  # it doesn't listen
        carts = SHOP["Carts"]([dead.getsockname()[1], port.port])
        cart = next(key for i in range(99) if carts.ask("KV.WHERE", key := f"cart:{i}") == ["n1"])
        carts.add(cart, "milk")
        carts.ask("KV.PUT", cart, "bread", "CONTEXT", "")  # a writer that saw no milk
        carts.add(cart, "eggs")
        assert carts.read(cart)[0] == {"milk", "bread", "eggs"}
        assert SHOP["missing"](carts, {cart: {"milk", "butter"}}, tries=1) == {cart: {"butter"}}
    assert capsys.readouterr().out.count("can't help") == 1
