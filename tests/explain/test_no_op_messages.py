"""An explanation only says "changes nothing" if that's certain. And it names who has asked what."""

import pytest

from tests.explain.cases import CACHE, OVERTAKEN
from tests.explain.small import texts

FORGETS = "        self.dirty = True\n"


@pytest.mark.parametrize(
    ("line", "before", "is_said"),
    [
        ("pass", "", True),
        ("SEEN.append(key)", "SEEN = []", False),
        ("self.spawn(self.read, key)", "", False),
        ("self.send('n1', self.read, key)", "", False),
        ("await self.sleep(0)", "", False),
        ("return 1", "", False),
        ("self.bits.append(1)", "", False),
    ],
)
def test_a_message_changes_nothing_only_if_we_see_all_that_it_does(explained, line, before, is_said):
    methods = CACHE.replace(FORGETS, f"        {line}\n")
    if "bits" in line:
        methods = methods.replace("self.cache = {}", "self.cache, self.bits = {}, bytearray()")
    why = explained(methods, f"put k milk via n1; {OVERTAKEN}", before)
    assert any("changes nothing" in text for text in texts(why)) is is_said


def test_requests_that_begin_at_one_moment_keep_their_names_in_a_check(explained):
    why = explained(CACHE, OVERTAKEN.replace("ann", "zoe").replace("ben", "yan"), cluster="chance=named")
    assert why.headline.startswith("Zoe wrote 'bread' to k and heard ok. Later, Yan read nothing.")
    assert texts(why)[-1] == "n2 answers Yan: nothing. It looked in self.cache (line 10)."
