"""The tabs after the picture show the same facts as the picture, at every stage."""

import pytest
from msgspec.structs import replace

from kvlab import stages
from kvlab.config import OwnCode
from kvlab.facts.stale_replicas import all_keys
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.screen.compose import compose
from kvlab.lab.tabs.build_view import view_of
from kvlab.lab.tabs.source_lines import source_of
from tests.lab.headless_lab import Reader
from tests.lab.sample_events import births, model_of


def after(stage, *lines, **settings):
    with Reader(stage, **settings) as reader:
        for line in lines:
            reader.do(line)
        return reader.model.copy()


def text(model, tab, size=(80, 24), **more):
    view = replace(view_of(model), tab=tab, keys=all_keys(model), **more)
    return " ".join(" ".join(compose(view, size, Theme()).text()).split())


@pytest.mark.parametrize("stage", [1, 2])
def test_the_data_tab_knows_whether_a_dead_server_has_a_disk(stage):
    lines = "put cart:42 milk", "kill n1"
    assert "n1 ✗ is dead. Its disk has milk" in text(after(stage, *lines, durable=True), "data")
    assert "n1 ✗ is dead, and its memory is gone" in text(after(stage, *lines), "data")


def test_the_tabs_show_roles_terms_and_logs():
    lines = "elect n2", "put cart:42 milk", "wait 1s", "partition n1 | n2 n3", "put cart:42 bread via n2"
    model = after(10, *lines, nodes=3)
    data, operation = text(model, "data"), text(model, "operation", (80, 40))
    assert "n2 leader bread term 1, 3 of 3 entries committed" in data
    assert "n1 is behind: at entry 2 of the log, while n2 has committed entry 3." in data
    assert "n1 follower 1 n2 2 2 n2 leader 1 n2 3 3" in text(model, "servers")
    for words in ("logs entry 3, term 1", "commits up to entry 3", "carries out entry 3: done"):
        assert words in operation


@pytest.mark.parametrize(
    ("files", "header"),
    [
        ({3: "/a b/my ring.py"}, "your my ring.py"),
        ({3: "my ring.py", 4: "b.py"}, "yours: my ring, b. kvlab's"),
    ],
)
def test_the_header_names_a_file_with_a_space_in_one_piece(files, header):
    model = model_of(births())
    model.config = replace(model.config, own_code=OwnCode(files=files, host=""))
    assert header in text(model, "data", (120, 40))


@pytest.mark.parametrize("tab", ["operation", "code"])
def test_a_tab_offers_w_only_where_you_can_write(tab):
    model = model_of(births())
    source = source_of(stages.find(4))
    assert "ress w to write" in text(model, tab, source=source)
    assert "ress w to write" not in text(model, tab, source=source, why_not_do="this is a recording")
