"""A design under debugpy, the debugger of VS Code."""

import pytest

from kvlab.usercode.loop_guard import TICKS_MAX
from tests.helpers.ide import debugging

pytestmark = pytest.mark.processes

DESIGN = """import kvlab, signal

class Mine(kvlab.Node):
    async def put(self, key, value):
        self.store[key] = value
        await self.sleep(1)

    async def get(self, key):
        while key == "endless":
            signal.raise_signal(signal.SIGALRM)
        return self.store.get(key)
"""
TEST = """import kvlab, pytest

def test_cart():
    with kvlab.Cluster("mydb_1.py", nodes=1) as cluster:
        assert cluster.put("cart", "milk").ok
        assert cluster.get("cart").value == "milk"
        with pytest.raises(Exception, match="this never returns"):
            cluster.get("endless")
"""
LONG_PAUSE = f"any(signal.raise_signal(signal.SIGALRM) for _ in range({10 * TICKS_MAX}))"
"""Gives the guard the ticks of a long pause."""


def test_a_breakpoint_stops_a_cluster_and_only_a_real_loop_is_endless(tmp_path):
    (design := tmp_path / "mydb_1.py").write_text(DESIGN)
    (tmp_path / "test_mine.py").write_text(TEST)
    with debugging(design, [5], "-m", "pytest", "--disable-plugin-autoload") as ide:
        assert ide.next_stop() == ("put", 5)
        assert ide.evaluate(LONG_PAUSE)["result"] == "False"
        ide.ask("next", threadId=ide.thread)
        assert ide.next_stop() == ("put", 6)
        node = ide.ask("variables", variablesReference=ide.evaluate("self")["variablesReference"])
        shown = {variable["name"]: variable["value"] for variable in node["variables"]}
        assert (shown["me"], shown["store"]) == ("'n1'", "{'cart': 'milk'}")
        ide.ask("continue", threadId=ide.thread)
        assert "1 passed" in ide.output()


CHECK = """from kvlab.course.as_test import check
try:
    check("mydb-1", "finds_a_cart", __file__)
except BaseException as failure:
    print(failure)
"""


def test_a_failed_check_shows_its_lines_and_leaves_the_debugger_working(tmp_path):
    (tmp_path / "mydb_1.py").write_text(DESIGN.replace("self.store.get(key)", "'eggs'"))
    (script := tmp_path / "work.py").write_text(CHECK)
    with debugging(script, [5], "work.py") as ide:
        assert ide.next_stop() == ("<module>", 5)
        ide.ask("continue", threadId=ide.thread)
        assert "return 'eggs'" in ide.output()
