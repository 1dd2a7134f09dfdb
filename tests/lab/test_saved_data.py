"""The lab writes to a data folder only what you tell it to write."""

import pytest
from click.testing import CliRunner

from kvlab import Cluster
from kvlab.cli import main
from kvlab.cli.lab import driver_for
from tests.lab.pilot import ended, lab, shows
from tests.lab.sample_events import config

pytestmark = pytest.mark.processes


def test_opening_the_lab_and_pressing_enter_keep_the_saved_cart(tmp_path):
    with Cluster(1, world="process", data_dir=tmp_path) as cluster:
        cluster.put("cart:42", "saffron")

    async def look(pilot, app):
        await shows(pilot, app, "open the lab without --data-dir")
        await pilot.press("enter", "enter", "t")
        await shows(pilot, app, "no tour follows")
        await pilot.press("g")
        await ended(pilot, app, "get", "saffron")
        assert [op.kind for op in app.driver.model.operations.values()] == ["get"]

    lab(look, driver_for(config(1, 1), "process", data_dir=tmp_path))


def test_plain_lab_offers_no_tour_and_next_keeps_the_cart(tmp_path):
    typed = "put cart:42 saffron\nnext\nnext\n"
    said = CliRunner().invoke(main, ["lab", "1", "--plain", "--data-dir", str(tmp_path)], input=typed).output
    assert "type: next" not in said
    assert said.count("open the lab without --data-dir") == 2
    with Cluster(1, world="process", data_dir=tmp_path) as cluster:
        assert cluster.get("cart:42").value == "saffron"
