"""Give the keys and values of a small failure names that a person can keep apart."""

from __future__ import annotations

import msgspec

from kvlab import stages
from kvlab.check.history import Operation
from kvlab.fuzz.judge import Judged, MakeWorld, judge
from kvlab.fuzz.renaming import renamed
from kvlab.script.commands import Put


class Names(msgspec.Struct, frozen=True):
    """Names for any number of keys and values."""

    prefix: bytes
    first_key: int
    values: tuple[bytes, ...]
    separator: bytes

    def key(self, number: int) -> bytes:
        return b"%b:%d" % (self.prefix, self.first_key + number)

    def value(self, number: int) -> bytes:
        """Return milk, bread, eggs, butter, then milk-2, bread-2, and so on."""
        rounds, at = divmod(number, len(self.values))
        return b"%b%b%d" % (self.values[at], self.separator, rounds + 1) if rounds else self.values[at]


CARTS = Names(b"cart", 42, (b"milk", b"bread", b"eggs", b"butter"), b"-")
CARDS = Names(b"card", 7, (b"50", b"30", b"20", b"10"), b".")


def with_readable_names(small: Judged, make_world: MakeWorld) -> Judged:
    """Return the failure with carts and groceries. A design that has `cas` gets cards and amounts.

    A design may hash or compare them. So a name stays if the run would differ without it.
    """
    puts = [at.command for at in small.plan.operations if isinstance(at.command, Put)]
    ops: list[Operation | Put] = [*small.witness, *small.history, *puts]  # the proof gets the plainest names
    pays = stages.find(small.plan.config().stage).conditions  # the small run may have lost its last `if`
    old_keys = dict.fromkeys([*small.wrong_keys, *(op.key for op in ops)])
    old_values = dict.fromkeys(op.value for op in ops if op.value)
    names = CARDS if pays else CARTS
    keys = {key: names.key(number) for number, key in enumerate(old_keys)}
    values = {value: names.value(number) for number, value in enumerate(old_values)}
    for new in (keys | values, values, keys):
        plain = judge(renamed(small.plan, new), make_world, recorded=True)
        if plain.same_failure(small) and plain.history == renamed(small.history, new):
            return plain
    return small
