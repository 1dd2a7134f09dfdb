"""Find how texts begin alike. Python 3.15 deprecates `os.path.commonprefix`, which did that."""

from __future__ import annotations

from itertools import takewhile


def common_prefix(*texts: str) -> str:
    columns = zip(*texts, strict=False)
    return "".join(column[0] for column in takewhile(lambda column: len(set(column)) == 1, columns))
