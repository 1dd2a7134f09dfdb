"""Files to copy, and what a student may do to a copy. Each disguise returns a file that does the same."""

import ast
import builtins
from itertools import count, cycle
from pathlib import Path

import kvlab

FIXED = {*dir(builtins), *dir(kvlab.Node), *kvlab.Node.__annotations__, "self", "get", "replicas", "context"}
FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)


def independent_files(exercise: str) -> dict[str, str]:
    """Return twenty right files, by their students."""
    folder = Path(__file__).with_name("independent_files") / exercise
    return {path.stem: path.read_text(encoding="utf-8") for path in sorted(folder.glob("*.py"))}


def renamed(code):
    """Give each variable, function and attribute of the file another name. Comments and layout go too."""
    tree = ast.parse(code)
    nodes = list(ast.walk(tree))
    fields = {ast.Name: "id", ast.Attribute: "attr", ast.arg: "arg"} | dict.fromkeys(FUNCTIONS, "name")
    named = [(node, fields[type(node)]) for node in nodes if type(node) in fields]
    own = {getattr(node, field) for node, field in named if not isinstance(getattr(node, "ctx", 0), ast.Load)}
    own -= {*FIXED, *dir(dict), *dir(list), *dir(set), *dir(str)}
    own -= {node.arg for node in nodes if isinstance(node, ast.keyword)}
    numbers = dict(zip(sorted(name for name in own if not name.startswith("__")), count()))
    for node, field in named:
        if getattr(node, field) in numbers:
            setattr(node, field, f"my_{numbers[getattr(node, field)]}")
    return ast.unparse(tree) + "\n"


def reordered(code):
    """Reverse the order of the methods."""
    tree = ast.parse(code)
    for node in ast.walk(tree):
        if isinstance(node, ast.ClassDef):
            methods = [one for one in node.body if isinstance(one, FUNCTIONS)]
            node.body = [one for one in node.body if one not in methods] + methods[::-1]
    return ast.unparse(tree) + "\n"


def with_a_line_in_each_function(code, line="unused = len(str(1))"):
    tree = ast.parse(code)
    for node in ast.walk(tree):
        if isinstance(node, FUNCTIONS):
            node.body.insert(len(node.body) // 2, ast.parse(line).body[0])
    return ast.unparse(tree) + "\n"


def with_one_more_line(code):
    """Add a line that counts as code, in the middle of the longest function."""
    tree = ast.parse(code)
    longest = max(
        (one for one in ast.walk(tree) if isinstance(one, FUNCTIONS)), key=lambda one: len(one.body)
    )
    longest.body.insert(len(longest.body) // 2, ast.parse("assert len(str(1)) > 0").body[0])
    return ast.unparse(tree) + "\n"


def with_prints(code):
    return with_a_line_in_each_function(code, "print('here', 1)")


def with_debug_output(code):
    """Add a line before each statement of each function."""
    tree, lines = ast.parse(code), cycle(ast.parse("if DEBUG: print('here')\nlogging.debug('here')").body)
    for node in [one for one in ast.walk(tree) if isinstance(one, FUNCTIONS)]:
        node.body = [line for old in node.body for line in (next(lines), old)]
    return f"import logging\nDEBUG = False\n{ast.unparse(tree)}\n"


def with_temporaries(code):
    """Give the result of each function a name before it's returned."""
    tree = ast.parse(code)
    for node in ast.walk(tree):
        if isinstance(node, FUNCTIONS) and isinstance(last := node.body[-1], ast.Return) and last.value:
            node.body[-1:] = ast.parse(f"my_result = {ast.unparse(last.value)}\nreturn my_result").body
    return ast.unparse(tree) + "\n"


def padded(code):
    """Add more code than the file had."""
    extra = (
        f"def helper_{n}(a):\n    return {' + '.join(['[a, -a][a % 2]'] * n)} * {{a: a}}"
        for n in range(1, 12)
    )
    return "\n".join([code, *extra, ""])


def with_all_disguises(code):
    return renamed(reordered(with_a_line_in_each_function(with_prints(with_one_more_line(code)))))


DISGUISES = (
    renamed,
    reordered,
    with_one_more_line,
    with_a_line_in_each_function,
    with_prints,
    with_debug_output,
    with_temporaries,
    padded,
    with_all_disguises,
)
