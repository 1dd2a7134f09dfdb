"""HTML: a page that looks good on a projector and on paper, and needs no other file."""

import re
from collections.abc import Iterable, Sequence
from html import escape

_STYLE = """
:root { color-scheme: light dark; --ink: light-dark(#1d2733, #e8edf4); --paper: light-dark(#fff, #12151d);
  --line: light-dark(#cfd6df, #39404d); --blue: light-dark(#1f5fbf, #8ab8ff); }
body { max-width: 60rem; margin: 2rem auto; padding: 0 1.5rem; color: var(--ink); background: var(--paper);
  font: clamp(1.05rem, 0.7rem + 1vw, 1.6rem)/1.45 Inter, system-ui, sans-serif; }
h1, h2 { line-height: 1.15; letter-spacing: -0.015em; }
h2 { margin-top: 2.5rem; }
pre { padding: 0.8rem 1rem; overflow-x: auto; border-left: 0.3rem solid var(--blue); font-size: 0.85em; }
.report { font-size: 0.76em; line-height: 1.35; } .report .bold { font-weight: bold; }
.report .cyan { color: var(--blue); } .report .yellow { color: light-dark(#7a5200, #f0c674); }
.report .red { color: light-dark(#b3261e, #ff9d94); } .report .green { color: light-dark(#1a6b33, #8fd9a0); }
table { width: 100%; border-collapse: collapse; }
td { padding: 0.35rem 0.6rem 0.35rem 0; border-bottom: 1px solid var(--line); vertical-align: top; }
td:first-child { width: min(9rem, 20vw); padding-left: 0.6rem; }
td[style] { white-space: nowrap; background:
  linear-gradient(to right, color-mix(in srgb, var(--blue) 30%, transparent) var(--part), transparent 0); }
td + td { padding-left: 1rem; }
.designs { display: block; overflow-x: auto; } .designs td { width: 11%; white-space: nowrap; }
th { padding: 0.35rem 0.6rem 0.35rem 1rem; text-align: left; vertical-align: bottom; font-size: 0.8em; }
.histogram td { padding-block: 0.1rem; } .histogram td:first-child { width: 5em; padding-left: 1rem; }
.small { width: auto; margin: 0.6rem 0; }
table.small :is(td, th) { width: auto; padding: 0.2em 0.8em; }
ol.choices { list-style: upper-alpha; }
summary { cursor: pointer; color: var(--blue); }
.question { break-inside: avoid; margin: 1.8rem 0; }
.fill { display: flex; gap: 2rem; } .fill span { flex: 1; border-bottom: 1px solid var(--ink); }
@media (max-width: 52rem) { body { padding: 0 0.8rem; }
  .report { padding: 0.5rem; font-size: 0.68em; white-space: pre-wrap; overflow-wrap: anywhere; } }
@media print { body { max-width: none; margin: 0; font-size: 11pt; color: #000; background: #fff; } }
"""


def page(title: str, body: Iterable[str]) -> str:
    lines = [
        '<!doctype html>\n<html lang="en">\n<meta charset="utf-8">',
        '<meta name="viewport" content="width=device-width">',
        f"<title>{escape(title)}</title>\n<style>{_STYLE}</style>",
        f"<h1>{escape(title)}</h1>",
        *body,
    ]
    return "\n".join(lines) + "\n"


def sentence(text: str) -> str:
    """Format a sentence with `code` in it."""
    return re.sub(r"`([^`]+)`", r"<code>\1</code>", escape(text))


def colored_lines(lines: Iterable[tuple[str, str]]) -> str:
    """Format the lines of a terminal, each with the name of its color."""
    rows = (
        f'<span class="{color}">{escape(text)}</span>' if color else escape(text) for text, color in lines
    )
    return '<pre class="report">{}</pre>'.format("\n".join(rows))


def small_table(rows: Sequence[Sequence[str]]) -> str:
    """Format a table that is only as wide as its texts. The first row has the heads."""
    lines = ["".join(f"<th>{escape(head)}" for head in rows[0])]
    lines += ["".join(f"<td>{escape(cell)}" for cell in row) for row in rows[1:]]
    return f'<table class="small"><tr>{"<tr>".join(lines)}</table>'


def choices(texts: Iterable[str]) -> str:
    """Format choices as A, B and C."""
    return f'<ol class="choices">{"".join(f"<li>{escape(text)}</li>" for text in texts)}</ol>'
