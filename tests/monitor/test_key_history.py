"""What the monitor remembers about one key."""

from math import inf

from kvlab.monitor.key_history import KeyHistory, LostDisk
from kvlab.trace.events import Stored


def test_a_wiped_disk_is_refilled_by_the_first_copy_on_its_own_node():
    history, disk = KeyHistory(), LostDisk("n2", "amnesia", at_ms=10)
    history.lose_disk(disk)
    history.note_copy(Stored(20, "n1", b"cart", b"milk", 1, 8))
    assert disk.refilled_ms == inf
    for at_ms in (30, 40):
        history.note_copy(Stored(at_ms, "n2", b"cart", b"milk", 1, 8))
    assert disk.refilled_ms == 30
