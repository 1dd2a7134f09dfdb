"""The digest of a file's code: formatters keep it, each real change alters it, and it never changes."""

import pytest

from kvlab.course.digests import code_digest, digest, names_code, version_of

SAMPLE = '''\
"""A docstring."""
from __future__ import annotations
import os.path, json as j
from . import near
from math import *

@near.mark
class Cart(dict, metaclass=type):
    async def put(self, key, /, *more, ttl: int | None = None, flag, **rest) -> None:
        async with self.lock as held, os.path:
            self[key] = {**rest, 1.5: b"\\xff", 2j: ..., "é\\U0001fae8": [x async for x in more if not x]}
        try:
            match j.loads(f"{key!r:>{ttl}} and " "more" f"{held=}{flag:}"):
                case {"a": [1, *_], **others} | Cart(others, b=None) if others:
                    del self[key][1:], self.lock
        except* OSError:
            raise ValueError(lambda: (yield)) from None
'''


def test_digest_is_the_one_that_workspaces_have_stored():
    assert code_digest(SAMPLE) == "803c6dfe6032"  # on each version of Python


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("x = {'a':(1),\n  'b':0XFF}", 'x = {\n    "a": 1,  # one\n\n    "b": 0xff,\n}\n'),
        ("def f():\n\t'''  Say it. \n\t'''\n\treturn(1)", 'def f():\n    """Say it."""\n    return 1'),
        ("x = u'a' 'b'", 'x = "ab"'),
        ("x = f'a' f'{ y+1 }' 'b' ''", 'x = f"a{y + 1}b"'),
        ("del (a, b)", "del a, b"),
        (
            "import b, a\nfrom c import e\nfrom c import d\na, b, d, e",
            "import a\nimport b\nfrom c import d, e\na, b, d, e",
        ),
        ("import a\nimport a\nfrom b import unused\na", "import a\na"),
        ("x = '\\d'", "x = r'\\d'"),
        ("def broken(:\n    pass", "def broken(:\n\n\tpass\n"),
    ],
)
def test_layout_is_no_change(before, after):
    assert code_digest(before) == code_digest(after)


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("x = 1", "x = True"),
        ("x = None", "x = 'None'"),
        ("x = 'a b'", "x = 'a  b'"),
        ("x = f'a{y}'", "x = f'b{y}'"),
        ("x = f'{y}a'", "x = f'{y}b'"),
        ("x = f'{y}'", "x = f'{z}'"),
        ("x[1:]", "x[:1]"),
        ("a()\nb()", "b()\na()"),
        ("if a:\n    b()\n    c()", "if a:\n    b()\nc()"),
        ("from a import x\nx", "from b import x\nx"),
        ("from a import x\nx", "from .a import x\nx"),
        ("import a.b\na", "a"),
        ("import a as b\nb", "b"),
        ("from a import *", ""),
        ("from __future__ import annotations", ""),
        ("import a\na()", "a()\nimport a"),
        ("def broken(:", "def broken(x:"),
        ("x = " + "+".join("1" * 2000), "x = " + "+".join("2" * 2000)),
    ],
    ids=lambda code: code[:20],
)
def test_other_code_is_a_change(before, after):
    assert code_digest(before) != code_digest(after)


def test_note_of_a_text_alone_names_only_that_text():
    assert names_code(f"file={digest('x=1')}", "x=1")
    assert not names_code(f"file={digest('x=1')}", "x = 1")
    assert names_code(version_of("x=1"), "x = 1")
    assert version_of("x=1").startswith(f"file={digest('x=1')} "), "kvlab 0.8.0 reads this"
