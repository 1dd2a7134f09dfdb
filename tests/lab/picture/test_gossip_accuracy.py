"""Every mark in the picture of gossip is true: read it off each frame, and compare it with the real nodes."""

import contextlib
import re
from collections import Counter, defaultdict
from random import Random

import pytest
from msgspec.structs import replace

from kvlab.core.membership import Membership
from kvlab.errors import UserError
from kvlab.script.parse import parse_line
from kvlab.trace import events as e
from tests.helpers.seeds import each_seed
from tests.lab.filming import drawn
from tests.lab.headless_lab import Reader

NODES = ["n1", "n2", "n3", "n4", "n5"]
OTHERS = ["n1", "n2", "n4", "n5"]
CARD, CELLS, LANES = 20, 16, 4
LABEL = re.compile(r"n3: (\d+)(?:, life (\d+))?(?:, accused by ((?:n\d ?)+)|, (\d) accusers?)?")
VERDICTS = {"is alive": "alive", "suspects": "suspect", "waits for": "suspect", "failed": "failed"}


class Witness(Reader):
    """Looks into the nodes at each moment, and notes each table that one of them merges."""

    def __init__(self, monkeypatch, stage, **settings):
        self.merged, self.brought = defaultdict(list), {}
        self.truths, self.checked = {}, Counter()
        merge = Membership.merge

        def noting(table, rows, now_ms):
            changes = merge(table, rows, now_ms)
            for row in (row for row in rows if row.node == "n3"):
                self.merged[rows[0].node, table.me].append(row)
                self.brought.setdefault(
                    (table.me, table.generation, row.generation, row.heartbeat), rows[0].node
                )
            return changes

        monkeypatch.setattr(Membership, "merge", noting)
        super().__init__(stage, **settings)
        self.spoken = set()
        self.run.watchers.append(self.note)

    def note(self, event):
        if isinstance(event, e.Sent) and event.rows:
            self.spoken.add(event.node)
        elif isinstance(event, e.ClockSkewed | e.NodeResumed | e.NodeStarting):  # it speaks within a period
            self.spoken.discard(event.node)

    def begin(self, line, ms):
        async def do(_):
            with contextlib.suppress(UserError):  # such as a restart of a node that is up
                await self.run.do(parse_line(line))

        world = self.run.world
        world.submit(do)
        end_ms = world.at_ms() + ms
        while world.at_ms() < end_ms:
            world.run_to(min(end_ms, world.next_time_ms() or end_ms) + 1e-6)
            if self.model.count not in self.truths:
                self.truths[self.model.count] = {name: self.truth_of(name) for name in NODES}
        self.watch()

    def truth_of(self, name):
        if self.model.nodes[name].state != "up":
            return None
        host = self.run.world.host(name)
        table = host.table()
        living = {row.node for row in table if host.belief(row.node) == "alive"} - {"n3"}
        row = next(row for row in table if row.node == "n3")
        row = replace(row, age_ms=row.age_ms - round(self.run.world.at_ms() - self.model.at_ms))
        return row, host.belief("n3"), living, host.generation, name in self.spoken

    def look(self, text):
        super().look(text)
        truths = self.truths.get(self.film.model.count)
        if truths is None or self.film.shown.what != "gossip":
            return
        picture = drawn(self.film)
        rows = [row.ljust(80) for row in picture.split("\n")]
        try:
            self.check_own_number(rows[2], truths["n3"])
            for place, name in enumerate(OTHERS):
                columns = [row[CARD * place : CARD * (place + 1)] for row in rows]
                self.check_card(name, columns[7:-LANES], truths[name])
                self.check_label(" ".join(columns[4:6]), "n3", name)
                self.check_lane(rows[place - LANES], name)
        except AssertionError as error:
            pytest.fail(f"{error}\n{picture}\n{truths}\n{list(self.film.model.log)}")

    def check_own_number(self, row, truth):
        assert ("sends heartbeat" in row) == (truth is not None)
        if truth is not None and truth[-1]:
            # An accused node raises its number before it can send it.
            accused = any(row.accusers for (_, to), rows in self.merged.items() if to == "n3" for row in rows)
            assert truth[0].heartbeat - int(re.search(r"heartbeat (\d+)", row)[1]) in (0, accused)

    def check_card(self, name, rows, truth):
        if truth is None:
            assert "n3" not in "".join(rows)
            return
        number, age, bar, _, accusers, names, verdict, _ = rows
        row, belief, living, generation, has_spoken = truth
        if not has_spoken and "n3: ?" in number:
            return
        assert re.search(r"n3: (\S+)", number)[1] == ("-" if row.generation < 0 else str(row.heartbeat))
        assert re.findall(r"life (\d)", age) == [str(row.generation + 1)] * (row.generation > 0)
        if row.generation >= 0 and (source := re.search(r"from (n\d)", number)):
            self.checked["source"] += 1
            assert source[1] == self.brought[name, generation, row.generation, row.heartbeat]
        if has_spoken:  # a node counts whole milliseconds
            self.checked["age"] += 1
            ages = [max(0, row.age_ms + error) for error in (-2, 2)]
            assert round(10 * float(re.search(r"(\S+) s", age)[1])) in [ms // 100 for ms in ages]
            assert bar.count("█") in [min(CELLS, CELLS * ms // self.model.config.fail_ms) for ms in ages]
        assert re.findall(r"n\d", names) == list(row.accusers)
        assert f"accusers: {len(row.accusers)} of {len(living | set(row.accusers))}" in accusers
        assert VERDICTS[re.search("|".join(VERDICTS), verdict)[0]] == belief
        if at := re.search(r"at age ([\d.]+)", verdict):
            assert self.model.config.fail_ms - 100 <= 1000 * float(at[1]) <= row.age_ms + 2
        self.checked[belief] += 1

    def check_lane(self, row, to):
        ends = [OTHERS[found.start() // CARD] for found in re.finditer("[┗┛╰╯]", row)]
        if len(ends) == 2:  # or else another cable covers a bend
            sender, receiver = ends if "▶" in row else ends[::-1]
            assert receiver == to
            self.check_label(row, sender, to)

    def check_label(self, text, sender, to):
        if label := LABEL.search(text):
            number, life, names, count = label.groups()
            self.checked["accusation" if names or count else "number"] += 1
            assert any(
                (row.heartbeat, row.generation + 1) == (int(number), int(life or 1))
                and (not names or list(row.accusers) == names.split())
                and (not count or len(row.accusers) == int(count))
                for row in self.merged[sender, to]
            ), (sender, to, label[0])


def random_line(random):
    node, other = random.sample([*NODES, "n3"], 2)
    order, cut = random.sample(NODES, len(NODES)), random.randrange(1, len(NODES))
    lines = [
        f"kill {node}", f"restart {node}", "restart n3", f"pause {node}", f"resume {node}", "resume n3",
        f"partition {' '.join(order[:cut])} | {' '.join(order[cut:])}", "heal", f"skew {node} -10m",
        f"slow {node} {random.choice([100, 300])}ms", f"lose {node} 60%", f"duplicate {node} 50%",
        f"lose {node} {other} 100%" if node != other else "heal", "load 100/s for 500ms",
    ]  # fmt: skip
    return random.choice(lines)


@pytest.mark.long
@pytest.mark.corpus
@each_seed(20, fixed=range(3))  # each has other settings
def test_each_drawn_number_age_accuser_and_message_is_that_of_the_real_nodes(seed, monkeypatch):
    random = Random(seed)
    with Witness(monkeypatch, 7 + seed % 3, seed=seed, timeout_ms=500) as witness:
        witness.begin("show gossip of n3", 500)
        witness.begin("load 100/s for 300ms", 400)
        witness.begin("slow n1 300ms", 1500)  # its answers come too late
        witness.begin("heal", 400)
        witness.begin("kill n3", 2500)
        witness.begin("restart n3", 500)
        for _ in range(12):
            line = random_line(random)
            for ms in random.choice([(30, 300), (700, 100, 700, 900)]):
                witness.begin(line, ms)
                line = "wait 1ms"
    assert set(witness.checked) == {"source", "age", "alive", "suspect", "failed", "number", "accusation"}
