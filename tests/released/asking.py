"""Ask today's kvlab about an old workspace, and compare its answer with the old one."""

import json
import re
from pathlib import Path

from tests.cases.fixtures import kvlab


def is_within(old, new):
    """Return whether `new` has all that `old` has. It may have more fields."""
    if isinstance(old, dict):
        return all(name in new and is_within(old[name], new[name]) for name in old)
    if isinstance(old, list):
        return len(old) == len(new) and all(map(is_within, old, new))
    return old == new


def progress():
    return json.loads(kvlab("progress --json").stdout)


def passing(key):
    checks = json.loads(kvlab(f"check {key} --all --json").stdout)["checks"]
    return [check["name"] for check in checks if check["outcome"] == "passed"]


def stored(path):
    """Return a file's bytes. Of kvlab.txt, leave out `code=`, which an update adds to an old note."""
    data = Path(path).read_bytes()
    return re.sub(rb" code=\w+", b"", data) if Path(path).name == "kvlab.txt" else data
