"""A report fits its rows and columns, whatever the reader's code and values are."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from kvlab.explain import violation as v
from kvlab.explain.counterexample import (
    Counterexample,
    NamedValue,
    Note,
    NoteKind,
    SceneEvent,
    ShownCall,
    ShownLine,
)
from kvlab.explain.text.report import print_rows, report_rows, report_text
from kvlab.text.cells import columns_of
from kvlab.world.print_capture import PRINT_WIDTH_MAX, PRINTS_MAX, Print, Prints

words = st.builds(
    lambda word, times: word * times,
    st.sampled_from(["a ", "x", "牛乳 ", "self.f(a, b), "]),
    st.integers(0, 120),
)
ranks, times = st.integers(0, 14), st.floats(0, 1e9)
lines = st.builds(
    ShownLine,
    number=st.integers(1, 9999),
    code=st.lists(words.map(lambda text: f"x{text}"), min_size=1, max_size=6).map(tuple),
    function=words,
    outcome=words,
    values=st.lists(st.builds(NamedValue, words, words), max_size=3).map(tuple),
    needs=st.integers(0, 3),
    rank=ranks,
)
calls = st.builds(
    ShownCall, times, ranks, st.just("n1"), words, words, st.lists(lines, min_size=1, max_size=4).map(tuple)
)
counterexamples = st.builds(
    Counterexample,
    violation=st.just(v.Crash(error="")),
    headline=words,
    file=st.just("mine.py"),
    rule=words,
    story=words,
    events=st.lists(st.builds(SceneEvent, times, ranks, words, ranks), max_size=4).map(tuple),
    calls=st.lists(calls, max_size=3).map(tuple),
    notes=st.lists(st.builds(Note, st.just(NoteKind.WARNING), ranks, words), max_size=2).map(tuple),
)


def with_lines(*shown, **more):
    call = ShownCall(58, 1, "n2", "get", "Ben asks n2: get('k')", shown)
    return Counterexample(
        violation=v.Crash(error=""), headline="Wrong.", file="mine.py", calls=(call,), **more
    )


def texts(rows):
    return [row.text for row in rows]


@pytest.mark.long
@settings(max_examples=25)
@given(counterexamples, st.integers(36, 80), st.integers(12, 24))
def test_a_report_fits(found, columns, rows):
    report = texts(report_rows(found, columns, rows))
    assert len(report) <= rows
    assert max(map(columns_of, report), default=0) <= columns


def test_values_stand_next_to_their_line_if_those_that_it_needs_fit_there():
    a, long = NamedValue("a", "1", is_operand=True), NamedValue("answers", "x" * 40, is_operand=True)
    found = with_lines(
        ShownLine(
            number=7,
            code=("b = a + 1",),
            function="get",
            values=(NamedValue("", "2"), long, a),
            needs=1,
            rank=0,
        ),
        ShownLine(
            number=12,
            code=("if a < len(answers):",),
            function="ask",
            outcome="True",
            values=(a, long),
            needs=2,
            rank=1,
        ),
    )
    assert texts(report_rows(replace(found, check="The rule."), 72, 7)) == [
        "Wrong.",
        "Check: The rule.",
        "",
        "58 ms  Ben asks n2: get('k')",
        "    7  b = a + 1  -> 2, with a = 1",
        f"   12  if a < len(answers):{'(in ask)':>45}",
        f"         -> True, with a = 1, answers = {'x' * 29}...",
    ]
    assert "".join(texts(report_rows(found, 40))).count("x") == 40


def test_a_time_that_isnt_shown_doesnt_indent_the_others():
    found = with_lines(ShownLine(number=1, code=("pass",), function="get", rank=0))
    goes_on = replace(found.calls[0], at_ms=258, step=2)
    assert texts(report_rows(replace(found, calls=(*found.calls, goes_on))))[2].startswith("58 ms")


def test_an_operand_never_looks_like_a_result():
    line = ShownLine(
        number=7, code=("a[b] += 1",), function="get", values=(NamedValue("b", "4", True),), needs=1, rank=0
    )
    assert report_rows(with_lines(line))[-1].text == "    7  a[b] += 1  -> uses b = 4"


def test_the_parts_with_the_lowest_rank_stay_and_keep_the_order_of_the_run():
    shown = [
        ShownLine(number=number, code=("pass",), function="get", rank=rank)
        for number, rank in ((1, 3), (2, 9), (3, 0))
    ]
    found = with_lines(
        *shown, events=(SceneEvent(0, 0, "n1 is dead.", 1), SceneEvent(60, 2, "n1 restarts.", 0))
    )
    assert texts(report_rows(found, rows=6))[1:] == [
        "0 ms  n1 is dead. [60 ms] n1 restarts.",
        "",
        "58 ms  Ben asks n2: get('k')",
        "    1  pass",
        "    3  pass",
    ]
    assert len(report_rows(found, rows=None)) == 9


@pytest.mark.long
def test_prints_stand_above_the_report_and_take_none_of_its_rows():
    shown = [ShownLine(number=number, code=("pass",), function="get", rank=number) for number in range(1, 40)]
    printed = Prints(tuple(Print(number, "n1", 4, f"p{number}") for number in range(30)))
    quiet, loud = (
        report_text(with_lines(*shown, printed=one), 80, 24, "kvlab run x") for one in (Prints(), printed)
    )
    assert len(quiet.splitlines()) == 24
    assert loud.endswith(f"    29 ms  n1, line 4: p29\n\n{quiet}")
    assert loud.startswith(
        "Your code printed 30 lines. These are the last 20. To see more, add --all.\n    10 ms"
    )


def test_prints_that_are_gone_are_counted_but_not_offered():
    many = Prints((Print(0, "n1", 0, "a"),) * PRINTS_MAX, dropped=2) + Prints((Print(1, "n2", 0, "b"),))
    title, *rows = texts(print_rows(many, 80, None, "To see more, add --all."))
    assert (title, len(rows), rows[-1]) == (
        "Your code printed 1,003 lines. These are the last 1,000.",
        PRINTS_MAX,
        "     1 ms  n2: b",
    )


def test_long_prints_push_out_the_first_ones():
    long = Prints((Print(0, "n1", 0, "a" * PRINT_WIDTH_MAX),) * 200) + Prints((Print(1, "n2", 0, "b"),))
    assert (len(long.lines), long.dropped, long.lines[-1].text) == (100, 101, "b")
