"""Nothing goes wrong silently: each mistake names its line, which is marked with `# <` here."""

import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

import kvlab
from kvlab.usercode.load_file import PieceFailed, described, failed

PUT = "async def put(self, key, value):\n    "
KEEP = "\n\nasync def keep(self, key):\n    pass"
WRAPPED = "\n\nimport functools\n@functools.wraps(keep)\nasync def odd(self, *all):\n    pass"


def said_about(path):
    """Use the node as a client would, and return the first error, with the line that it should name."""
    with pytest.raises(kvlab.UserError) as caught, kvlab.Cluster(path, nodes=3) as cluster:  # noqa: PT012
        cluster.put("k", "v")
        cluster.get("k")
        cluster.wait("3s")
        cluster.delete("k")
        cluster.put("k", "w", only_if="v")
    [line] = [number for number, text in enumerate(path.read_text().splitlines(), 1) if "# <" in text]
    return str(caught.value), f"mine.py, line {line}: "


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("body", "advice"),
    [
        ("promises = 'linearizable'  # <", 'expected a list, such as promises = ["'),
        ("promises = ['linearisable']  # <", "Did you mean 'linearizable'?"),
        ("survives = ['fire']  # <", "Choose from delay, loss"),
        ("def put(self, key, value):  # <\n    pass", "expected `async def put(self, key, value)`"),
        ("async def get(self):  # <\n    pass", "expected `async def get(self, key)`"),
        ("def __init__(self, me):  # <\n    pass", "expected `def __init__(self)`"),
        ("async def __init__(self):  # <\n    pass", "use `async def run`"),
        ("store = {}  # <", "Choose another name"),
        ("def __init__(self):\n    self.store = {}  # <", "would be lost in a restart"),
        (f"{PUT}self.disk = {{}}  # <", "would be lost in a restart"),
        (f"{PUT}self.disk.term = 1  # <", "Write self.disk['term'] = "),
        (f"{PUT}self.store[key] = (1, value)  # <", "Use self.disk for that"),
        (f"{PUT}self.store[key] = t'milk'  # <", "write f in place of t"),
        (f"{PUT}open('log.txt', 'w')  # <", "or print for a log"),
        (f"{PUT}self.store[key] = None  # <", "self.store.pop(key, None)"),
        (f"{PUT}self.disk[float('nan')] = value  # <", "no key would be equal to it"),
        (f"{PUT}self.disk.log.append((key, [len]))  # <", "len can't travel or be saved"),
        (f"{PUT}self.disk[key] = lambda: self.me  # <", "<lambda> can't travel or be saved"),
        (f"{PUT}self.disk[key] = lambda one: 0  # <", "<lambda> can't travel or be saved"),
        (f"{PUT}self.disk[key] = lambda: print(1)  # <", "<lambda> can't travel or be saved"),
        (f"{PUT}self.store[key] = chr(0xD800)  # <", "UnicodeEncodeError"),
        (f"{PUT}exit()  # <", "a node can't exit"),
        (f"{PUT}import sys; sys.exit(0)  # <", "a node can't exit"),
        (f"{PUT}raise KeyboardInterrupt  # <", "KeyboardInterrupt"),
        (f"{PUT}raise GeneratorExit  # <", "GeneratorExit"),
        (f"{PUT}self.send('n2', self.odd)\n\nasync def odd(self):\n    raise BaseException  # <", "BaseExc"),
        ("def __init__(self):\n    quit()  # <", "a node can't exit"),
        ("async def run(self):\n    await self.until(lambda: self.store and exit())  # <", "can't exit"),
        (f"{PUT}self.disk[key] = self.keep  # <{KEEP}", "can't travel or be saved"),
        (f"{PUT}self.disk.log[0]  # <", "the length of the log is 0"),
        (f"{PUT}self.keep(key)  # <{KEEP}", "Write `await self.keep(key)`"),
        (f"{PUT}await self.until(lambda: self.keep(key))  # <{KEEP}", "a condition can't call"),
        (f"{PUT}try: self.send('n2', self.keep)  # <\n    except Exception: pass{KEEP}", "don't fit `keep`"),
        (f"{PUT}self.beat(1)  # <\n\nasync def beat(self, n):\n    while True: pass", "spawn(self.beat, 1)"),
        (f"{PUT}self.sleep(5)  # <", "Write `await self.sleep(5)`"),
        (f"{PUT}await self.until(key == value)  # <", "lambda:"),
        (f"{PUT}await self.call('n2', self.keep(key))  # <{KEEP}", "not `self.keep(key)`"),
        (f"{PUT}await self.call('n2', self.keep)  # <{KEEP}", "don't fit `keep`"),
        (f"{PUT}await self.call('n2', 'keep', key)  # <{KEEP}", "expected a method of your node"),
        (f"{PUT}self.send('n2', self.plain)  # <\n\ndef plain(self):\n    pass", "write `async def plain`"),
        (f"{PUT}await self.call('n9', self.keep, key)  # <{KEEP}", "The nodes are n1, n2, n3"),
        (f"{PUT}await self.call('n2', self.keep, key, timeout_ms=0.5)  # <{KEEP}", "in milliseconds"),
        (f"{PUT}await self.each('n2', self.keep, key)  # <{KEEP}", "use self.call"),
        (f"{PUT}await self.each(self.peers, self.keep, key, need=3)  # <{KEEP}", "need=3 is impossible"),
        (f"{PUT}await self.each(self.peers, self.keep, 'x' * 70_000_000)  # <{KEEP}", "is too long"),
        (f"{PUT}await self.each(self.peers, self.odd)\n\nasync def odd(self):\n    {{}}[1]  # <", "KeyError"),
        (f"{PUT}self.send('n2', self.odd)\n\nasync def odd(self):\n    {{}}[1]  # <", "KeyError"),
        (f"{PUT}await self.call('n2', self.odd)\n\nasync def odd(self):  # <\n    return len", "its result"),
        (f"{PUT}self.spawn(self.keep(key))  # <{KEEP}", "write `self.spawn(self.keep, key)`, not"),
        (f"{PUT}self.spawn(self.run())  # <", "write `self.spawn(self.run)`, not `self.spawn(self.run())`"),
        (f"{PUT}self.spawn(self.tidy)  # <\ndef tidy(self):\n    pass", "so write `async def tidy`"),
        (f"{PUT}self.spawn(lambda: self.run())  # <", "expects an `async def` without parentheses"),
        (f"{PUT}self.spawn(self.keep)  # <{KEEP}", "missing a required argument"),
        (f"{PUT}self.send('n2', self.keep, key, value)  # <{KEEP}", "too many positional"),
        (f"{PUT}self.send('n2', self.keep, key, value, 3)  # <{KEEP}", "too many positional"),
        (f"{PUT}self.send('n2', self.odd)  # <\n\nasync def odd(self, *, key):\n    pass", "don't fit `odd`"),
        (f"{PUT}self.send('n2', self.odd)  # <{KEEP}{WRAPPED}", "don't fit `odd`"),
        (f"{PUT}self.send('n2', Plain().get, key)  # <", "expected a method of your node"),
        (f"{PUT}await self.until(self.run)  # <", "expected a plain function"),
        (f"{PUT}self.disk[key] = lambda: value  # <", "<lambda> can't travel or be saved"),
        (f"{PUT}import types; self.disk[key] = types.DynamicClassAttribute()  # <", "can't travel"),
        (f"{PUT}self.disk.log[:] = [1, len]  # <", "len can't travel or be saved"),
        (f"{PUT}self.disk.update(a=1, b=len)  # <", "len can't travel or be saved"),
        (f"{PUT}del self.store[key]  # <", "KeyError: 'k'"),
        (f"{PUT}import asyncio; asyncio.slep  # <", "has no attribute 'slep'"),
        (f"async def put(self, key, value):  # <\n    return self.keep(key){KEEP}", "Add `await`"),
        (f"{PUT}self.hash(1)  # <", "self.hash(str(...))"),
        ("async def put(self, key, value):  # <\n    return False", "raise kvlab.Failed"),
        ("async def get(self, key):  # <\n    return 1", "must return a str, or None"),
        (f"async def get(self, key):  # <\n    return self.keep(key){KEEP}", "Add `await`"),
        ("async def delete(self, key):  # <\n    pass", "must return True or False"),
        ("async def cas(self, key, old, new):  # <\n    self.store[key] = new", "must return True or False"),
        ("async def run(self):\n    await self.sleep(2000)\n    1 / 0  # <", "ZeroDivisionError"),
        ("async def run(self):\n    raise kvlab.Unknown('late')  # <", "`run` has ended for good"),
        ("async def run(self):\n    await self.until(lambda: self.x)  # <", "no attribute 'x'"),
        ("async def run(self):\n    await self.until(lambda: self.store and 1 / 0)  # <", "ZeroDiv"),
        ("async def run(self):\n    while True:\n        await self.sleep(0)  # <", "a flood"),
        ("async def run(self):\n    for n in self.peers:\n        self.send(n, self.run)  # <", "a flood"),
        (f"{PUT}import time; time.sleep(1)  # <", "await self.sleep(ms)"),
        (f"{PUT}import asyncio; asyncio.to_thread  # <", "self.spawn"),
        (f"{PUT}from asyncio import run  # <", "asyncio.create_task"),
        (f"{PUT}import threading  # <", "self.spawn"),
        (f"{PUT}import datetime  # <", "self.now()"),
        (f"{PUT}import my_helpers  # <", "a design is one file"),
        (f"{PUT}open('data.txt', 'w')  # <", "self.disk"),
    ],
)  # fmt: skip
def test_a_mistake_names_its_line_and_what_to_write(design, body, advice):
    said, place = said_about(design(body))
    assert place in said
    assert advice in said


@pytest.mark.parametrize(
    ("typed", "ending"),
    [
        ("self.dsik", "'dsik'. Did you mean `self.disk`?"),
        ("self.peer", "'peer'. Did you mean `self.peers`?"),
        ("self.kep", "'kep'. Did you mean `self.keep`?"),
        ("self.seen", "'seen'"),  # `send` is near, but it's more likely that `__init__` lacks a line
        ("key.dsik", "'dsik'"),
    ],
)
def test_misspelled_attribute_of_the_node_gets_a_suggestion(design, typed, ending):
    said, _ = said_about(design(f"{PUT}{typed}  # <{KEEP}"))
    assert said.endswith(f"has no attribute {ending}")


@pytest.mark.parametrize(
    ("body", "advice"),
    [
        ("promise = ['linearizable']  # <", "Did you mean `promises`?"),
        ("faults = ('loss',)  # <", "Did you mean `survives`?"),
        ("def __init__(self):\n    self.promises = ['convergence']  # <", "right below `class`"),
        ("async def Run(self):  # <\n    pass", "Did you mean `run`?"),
        ("async def delet(self, key):  # <\n    pass", "Did you mean `delete`?"),
        ("def _init_(self):  # <\n    pass", "Did you mean `__init__`?"),
        (f"{PUT}r = self.call('n2', self.keep, key)  # <{KEEP}", "Write `await self.call("),
        (f"{PUT}[self.keep(key) for _ in self.peers]  # <{KEEP}", "Write `await self.keep(key)`"),
        (f"{PUT}node = self\n    node.majority(self.keep, key)  # <{KEEP}", "Write `await node.majority("),
        (f"{PUT}import asyncio\n    asyncio.sleep(1)  # <", "Write `await asyncio.sleep(1)`"),
        (f"{PUT}import asyncio\n    asyncio.wait_for(self.sleep(1), 1)  # <", "`await asyncio.wait_for("),
        (f"{PUT}return self.keep(key) == 1  # <{KEEP}", "Write `await self.keep(key)`"),
        (f"{PUT}if key:\n        r = self.keep(key)  # <\n    print(key){KEEP}", "Write `await self.keep("),
        (f"{PUT}await self.sleep(0.5)  # <", "write self.sleep(500)"),
        (f"{PUT}if not self.until(list):  # <\n        pass", "Write `await self.until(list)`"),
    ],
)  # fmt: skip
def test_a_guess_is_a_warning_that_is_said_once(design, capsys, body, advice):
    path = design(body)
    [line] = [number for number, text in enumerate(path.read_text().splitlines(), 1) if "# <" in text]
    said = []
    for _ in range(2):
        with kvlab.Cluster(path, nodes=3) as cluster:
            assert cluster.get("k").ok
        path.write_text(f"{path.read_text()}\n")
        said.append(capsys.readouterr().err.splitlines())
    [warning], again = said
    assert again == []
    assert warning.startswith(f"Warning: mine.py, line {line}: ")
    assert advice in warning


@pytest.mark.parametrize(
    "body",
    [
        "seen = []\nnames = ['ann', 'loss']",
        "def __init__(self):\n    self.roles = ['backup']",
        "async def run(self):\n    await self.sleep(1.5)\n    await self.sleep(0.0)",
        f"{PUT}import asyncio\n    asyncio.gather(self.keep(key)){KEEP}",
        f"{PUT}work = self.keep(key)\n    await work{KEEP}",
        f"{PUT}self.later = self.keep(key)\n    await self.later{KEEP}",
        f"{PUT}if key:\n        self.later = self.keep(key)\n    await self.later{KEEP}",
        f"def begin(self):\n    work = self.keep(1)\n    self.work = work{KEEP}",
    ],
)
def test_what_is_right_gets_no_warning(start, capsys, body):
    assert start(body).put("k", "v").ok
    assert capsys.readouterr().err == ""


def test_a_file_without_a_node_says_what_it_needs(tmp_path):
    (path := tmp_path / "mine.py").write_text("import kvlab\n")
    with pytest.raises(kvlab.UserError, match=r"expected a class such as `class Mine\(kvlab.Node\):`"):
        kvlab.Cluster(path)
    path.write_text("import kvlab\nclass Mine(kvlab.Node):\n    pass\n")
    with pytest.raises(
        kvlab.UserError, match=r"line 2: expected `async def put\(self, key, value\)` in Mine"
    ):
        kvlab.Cluster(path)
    with pytest.raises(kvlab.UserError, match="there is no file"):
        kvlab.Cluster(tmp_path / "other.py")
    path.write_text("import kvlab\0")
    with pytest.raises(kvlab.UserError, match="this isn't a text"):
        kvlab.Cluster(path)


def test_the_text_of_an_error_keeps_its_lines_but_cannot_change_the_terminal():
    assert described(ValueError("a\nb\x1b[2J")) == "ValueError: a\nb\\x1b[2J"


def test_a_value_on_the_disk_that_can_no_longer_be_saved_stops_the_node(start):
    cluster = start(f"{PUT}self.disk[key] = []\n    self.disk[key].append(len)")
    with pytest.raises(kvlab.UserError, match="`disk\\['k'\\]` was changed, and now len can't"):
        cluster.put("k", "v", via="n1")
    assert cluster.up == ["n2", "n3"]


@pytest.fixture
def impatient(monkeypatch):
    monkeypatch.setattr("kvlab.usercode.loop_guard.TICKS_MAX", 2)


@pytest.mark.usefixtures("impatient")
@pytest.mark.parametrize("caught", ["", " Exception", " BaseException"])
@pytest.mark.long
def test_an_endless_loop_ends_even_if_it_catches_everything(start, caught):
    body = f"{PUT}while True:\n        try:\n            while True: pass\n        except{caught}: pass"
    with pytest.raises(kvlab.UserError, match=r"line \d+: this never returns"):
        start(body).put("k", "v")


@pytest.mark.long
@pytest.mark.usefixtures("impatient")
def test_an_endless_loop_ends_even_if_it_suppresses_everything(start):
    body = f"{PUT}for _ in range(3):\n        with suppress(BaseException):\n            while True: pass"
    with pytest.raises(kvlab.UserError, match=r"line \d+: this never returns"):
        start(body, "from contextlib import suppress").put("k", "v")


@pytest.mark.usefixtures("impatient")
@pytest.mark.long
def test_an_endless_loop_ends_in_a_thread_too(start):
    cluster = start(f"{PUT}while True: pass")
    with ThreadPoolExecutor(1) as pool, pytest.raises(kvlab.UserError, match="line 13: this never returns"):
        pool.submit(cluster.put, "k", "v").result()


@pytest.mark.parametrize(
    "line",
    [
        "self.disk[key] = []; self.disk[key].append(len)",
        # A busy machine can't make a real flood within one second. So this takes the allowance away.
        "tasks.BUSY_PER_OPERATION = -tasks.BUSY_MAX_REAL; self.spawn(self.sleep, 1)",
    ],
    ids=["can't save", "flood"],
)
@pytest.mark.processes
def test_a_redis_client_hears_no_ok_from_a_node_that_has_stopped_before_its_save(start, line):
    body = f"{PUT}{line}\n    self.store[key] = value"
    cluster = start(body, "from kvlab.design import tasks", world="process", nodes=1)
    with socket.create_connection(("127.0.0.1", cluster.ports["n1"])) as client:
        client.sendall(b"SET k v\r\n")
        assert not client.recv(100).startswith(b"+OK")


def test_a_loop_may_catch_everything_if_it_raises_it_again(start):
    assert start(f"{PUT}while key:\n        try: return\n        except: raise").put("k", "v").ok


@pytest.mark.parametrize(("files", "name"), [(["a.py"], "a.py"), (["a.py", "b.py"], "one of your pieces")])
def test_an_error_outside_your_code_blames_what_it_returned(files, name):
    assert str(failed(KeyError(1), *files)).startswith(f"{name}: kvlab can't use what it returned: KeyError")


def test_an_error_that_names_its_line_stays_as_it_is():
    assert failed(error := PieceFailed("a.py", 3, "no"), "b.py") is error


def test_unwritten_code_outside_your_files_has_no_name():
    assert str(failed(NotImplementedError(), "a.py")) == "a.py: this is not written yet"


def test_a_call_may_be_awaited_later(start):
    body = """
    async def get(self, key):
        calls = [self.call(node, self.name) for node in self.peers]
        mine = self.name()
        return "".join(await asyncio.gather(*calls)) + await mine + await self.later(lambda: self.name())

    async def later(self, begin):
        return await begin()

    @logged
    async def name(self):
        return self.me
    """
    top = """
    import asyncio

    def logged(method):
        async def wrapper(self):
            return await method(self)
        return wrapper
    """
    assert start(body, top).get("k").value == "n2n3n1n1"


@pytest.mark.long
def test_many_clients_are_no_flood(start):
    cluster = start(f"{PUT}for peer in self.peers * 50:\n        self.send(peer, self.keep, key){KEEP}")
    assert all(cluster.put("k", "v", via="n1").ok for _ in range(60))
