"""List the names of kvlab and of Python that the site's editor completes."""

from __future__ import annotations

import ast
import builtins
import inspect
import json
import keyword
import re
from itertools import pairwise
from pathlib import Path

import kvlab
from kvlab.design.node import Node

FOR_A_PROMPT = ("copyright", "credits", "exit", "help", "license", "quit")


def first_sentence(docstring: str) -> str:
    paragraph = " ".join(docstring.split("\n\n")[0].split())
    return re.split(r"(?<=\.) (?=[A-Z`])", paragraph)[0].replace("`", "")


def attribute_docstrings(of: type) -> dict[str, str]:
    """Return the string below each attribute of a class. Python drops those, so read the source."""
    [definition] = ast.parse(inspect.getsource(of)).body
    found = {}
    for statement, following in pairwise(ast.iter_child_nodes(definition)):
        match statement, following:
            case (
                ast.AnnAssign(target=ast.Name(name)) | ast.Assign(targets=[ast.Name(name)]),
                ast.Expr(ast.Constant(str(docstring))),
            ):
                found[name] = docstring
    return found


def usage(name: str) -> str:
    """Return a call of this method of Node, such as `await self.sleep(ms)`."""
    method = getattr(Node, name)
    _, *parameters = inspect.signature(method).parameters.values()
    public = [one for one in parameters if not one.name.startswith("_")]
    untyped = inspect.Signature([one.replace(annotation=one.empty) for one in public])
    call = f"self.{name}{untyped}"
    return f"await {call}" if inspect.iscoroutinefunction(method) else call


def entry(name: str, docstring: str | None, used_as: str) -> dict[str, str]:
    if not docstring:
        raise ValueError(f"{used_as} needs a docstring, because the site's editor shows it")
    return {"name": name, "help": first_sentence(docstring), "usage": used_as}


def python_names() -> list[dict[str, str]]:
    """Return the keywords and the builtins, but for those that only make sense at a prompt."""
    names = [name for name in dir(builtins) if not name.startswith("_") and not keyword.iskeyword(name)]
    return [
        *(entry(name, "Keyword", name) for name in keyword.kwlist),
        *(entry(name, "Built into Python", name) for name in names if name not in FOR_A_PROMPT),
    ]


def completions() -> dict[str, list[dict[str, str]]]:
    """Return the public names of `kvlab.Node`, of `kvlab` and of Python, each with a line of help."""
    attributes = [entry(name, text, f"self.{name}") for name, text in attribute_docstrings(Node).items()]
    methods = [
        entry(name, method.__doc__, usage(name))
        for name, method in inspect.getmembers(Node, inspect.isfunction)
        if not name.startswith("_")
    ]
    package = [entry(name, getattr(kvlab, name).__doc__, f"kvlab.{name}") for name in kvlab.__all__]
    return {"node": attributes + methods, "kvlab": package, "python": python_names()}


def write_completions(site: Path) -> None:
    file = site / "live" / "exercises" / "editor" / "completions.json"
    file.write_text(json.dumps(completions()), encoding="utf-8")
