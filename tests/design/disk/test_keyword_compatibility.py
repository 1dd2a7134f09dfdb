"""`store`, `disk` and `disk.log` take each keyword that they took in a release."""

import pytest

BODY = """
async def put(self, key, value):
    self.store["a"] = self.disk["a"] = "1"
    self.disk.log += [5, 6, 5]

async def get(self, key):
    store, disk, log = self.store, self.disk, self.disk.log
    return repr(eval(key))
"""


@pytest.fixture
def result(start):
    cluster = start(BODY, nodes=1)
    assert cluster.put("k", "v").ok
    return lambda expression: eval(cluster.get(expression).value)


@pytest.mark.parametrize("place", ["store", "disk"])
def test_a_dict_takes_key_and_default_by_name(result, place):
    assert result(f"{place}.get(key='a'), {place}.get('b', default='2')") == ("1", "2")
    assert result(f"{place}.setdefault(key='b', default='3'), {place}['b']") == ("3", "3")
    assert result(f"{place}.pop(key='b'), {place}.pop('b', default='4')") == ("3", "4")
    assert result(f"{place}.update(other='5', self='6'), {place}")[1] == {"a": "1", "other": "5", "self": "6"}


@pytest.mark.parametrize(("entry", "entries"), [("value", "values"), ("entry", "entries")])
def test_the_log_takes_entries_by_the_names_of_each_release(result, entry, entries):
    result(f"log.append({entry}=7), log.extend({entries}=[8, 9]), log.insert(index=0, {entry}=4)")
    assert result(f"log.remove({entry}=6), log.pop(index=1), log") == (None, 5, [4, 5, 7, 8, 9])


def test_the_log_is_searched_with_keywords(result):
    assert result("log.count(value=5), log.index(value=5), log.index(5, start=1, stop=None)") == (2, 0, 2)
    assert result("log.index(5, start=-2), log.index(6, stop=-1)") == (2, 1)


def test_popitem_takes_the_newest_key_as_a_dict_does(result):
    assert result("disk.update(b=2), disk.popitem()")[1] == ("b", 2)
    assert result("store.update(b='2'), store.popitem()")[1] == ("b", "2")
