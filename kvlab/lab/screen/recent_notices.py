"""The page of `v`: what the lab said lately, uncut."""

from __future__ import annotations

from kvlab.errors import listed
from kvlab.lab.drawing.format_values import printable
from kvlab.lab.tabs.view_model import View
from kvlab.script.help import Page


def full_text(view: View) -> Page:
    """Return the last notices, the sentence, how the operation ended, and the errors of the nodes."""
    paragraphs = [*view.notices[:1], view.caption.sentence]
    if (op := view.op) is not None and op.text:
        paragraphs.append(f"{op.kind} {printable(op.key)}, {op.outcome}: {op.text.rstrip('.')}.")
    for trouble in dict.fromkeys(node.trouble for node in view.nodes if node.state == "up" and node.trouble):
        raised = listed([node.node for node in view.nodes if node.trouble == trouble])
        paragraphs.append(f"{raised} raised {trouble}.")
    paragraphs += [f"Earlier: {notice}" for notice in view.notices[1:]]
    return Page("WHAT THE LAB SAID", tuple(dict.fromkeys(filter(None, paragraphs))))
