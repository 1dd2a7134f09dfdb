"""Put a failure into the words that stand above its picture."""

from __future__ import annotations

from kvlab.explain import violation as v
from kvlab.explain.counterexample import Counterexample
from kvlab.text.cells import without_controls
from kvlab.web.debugger.schema import RunView


def summary_of(found: Counterexample) -> RunView:
    """Return a view that has no picture yet."""
    notes = [*(note.text for note in found.notes), str(found.no_steps or "")]
    return RunView(
        headline=without_controls(found.headline),
        has_failed=True,
        error_line=found.violation.line if isinstance(found.violation, v.Crash) else 0,
        situation=found.story,
        context=_context_of(found),
        notes=tuple(without_controls(note) for note in notes if note),
        printed=found.printed,
        listing=found.violation.operations if isinstance(found.violation, v.BrokenPromise) else (),
    )


def _context_of(found: Counterexample) -> tuple[str, ...]:
    """A check's own sentence names its situation, such as a restart. That of the fuzzer names none."""
    rule = found.rule and f"Rule: {found.rule}"
    check = found.check and found.check != found.rule and f"Check: {found.check}"
    sentences = (rule, check) if found.is_random else (check, rule)
    return tuple(sentence for sentence in sentences if sentence)
