import ast
from difflib import SequenceMatcher
from pathlib import Path

from kvlab.why.explanation import Explanation

HERE = Path(__file__).parent


def lines_of_the_bug(wrong: Path) -> set[int]:
    """Return all lines of the methods in which a wrong design differs from the right one."""
    text = wrong.read_text(encoding="utf-8")
    right = (HERE / "right" / f"{wrong.stem.split('_')[0]}.py").read_text(encoding="utf-8")
    blocks = SequenceMatcher(None, right.splitlines(), text.splitlines(), autojunk=False).get_opcodes()
    changed = {at for how, *_, a, b in blocks if how != "equal" for at in range(a + 1, b + 1) or [a]}
    methods = [
        one for one in ast.walk(ast.parse(text)) if isinstance(one, ast.FunctionDef | ast.AsyncFunctionDef)
    ]
    spans = [set(range(one.lineno, (one.end_lineno or 0) + 1)) for one in methods]
    return {line for span in spans if span & changed for line in span}


def cites_the_bug(explanation: Explanation, wrong: Path) -> bool:
    return any(lines_of_the_bug(wrong).intersection(moment.lines) for moment in explanation.moments)
