"""Keep old names working: the import path of a file that has moved, and the keyword of an argument."""

from __future__ import annotations

import functools
import sys
from collections.abc import Callable
from importlib import import_module
from importlib.machinery import ModuleSpec
from types import CodeType, ModuleType
from typing import Any, TypeVar, cast

F = TypeVar("F", bound=Callable[..., Any])

_DESIGN = (
    *("calling", "declaring", "examples", "inspecting", "node", "node_host", "packing", "saving", "slips"),
    *("stage_host", "surroundings", "tasks"),
)
_ATTACK = ("audit", "clients", "faults", "options", "spy", "timeline")

MOVED = {
    **{f"kvlab.fuzz.{name}": f"kvlab.fuzz.attack.{name}" for name in _ATTACK},
    **{f"kvlab.own.{name}": f"kvlab.design.{name}" for name in _DESIGN},
    **{f"kvlab.own.{name}": f"kvlab.usercode.{name}" for name in ("files", "guard", "host")},
    **{f"kvlab.{name}": f"kvlab.text.{name}" for name in ("quoting", "textfile", "wrapping")},
    **{f"kvlab.game.{name}": f"kvlab.game.sketches.{name}" for name in ("ideas", "trees")},
    "kvlab.answer": "kvlab.cluster",
    "kvlab.cli.card": "kvlab.course.finale.card",
    "kvlab.design.placing": "kvlab.design.marks",
    "kvlab.doctor": "kvlab.cli.doctor",
    "kvlab.fuzz.pricks": "kvlab.fuzz.attack.reactions",
    "kvlab.lab.state": "kvlab.course.progress.state",
    "kvlab.node": "kvlab.stages.protocols",
    "kvlab.script.judging": "kvlab.script.guarantees",
    "kvlab.course.runner.judges": "kvlab.course.runner.tampering",
    "kvlab.lab.driver": "kvlab.lab.drivers.base",
    "kvlab.lab.live": "kvlab.lab.drivers.live",
    "kvlab.lab.simulated": "kvlab.lab.drivers.simulated",
    "kvlab.lab.replay": "kvlab.lab.drivers.replay",
    "kvlab.lab.timeline": "kvlab.lab.drivers.timeline",
    "kvlab.lab.transcript": "kvlab.lab.drivers.transcript",
    "kvlab.lab.when": "kvlab.lab.drivers.moments",
    "kvlab.lab.demo": "kvlab.lab.demo.talk",
    "kvlab.lab.plain_demo": "kvlab.lab.demo.plain",
    "kvlab.lab.presenter": "kvlab.lab.demo.presenter",
    "kvlab.lab.checkpoint": "kvlab.lab.demo.checkpoint",
    "kvlab.lab.view": "kvlab.lab.tabs.view",
    "kvlab.lab.snapshot": "kvlab.lab.tabs.snapshot",
    "kvlab.lab.keys": "kvlab.facts.copies",
    "kvlab.lab.verdict": "kvlab.lab.sentences.comparison",
    "kvlab.lab.wire": "kvlab.lab.tabs.wire",
    "kvlab.lab.requests": "kvlab.facts.requests",
    "kvlab.lab.source": "kvlab.lab.tabs.source",
    "kvlab.lab.guard": "kvlab.lab.restore_terminal",
    "kvlab.course.grade.nested": "kvlab.course.grade.archives",
    "kvlab.course.grade.heads": "kvlab.course.grade.columns",
    "kvlab.course.grade.yours": "kvlab.course.grade.edited_results",
    "kvlab.course.grade.delivered": "kvlab.course.grade.file_names",
    "kvlab.course.grade.alike": "kvlab.course.grade.same_code",
    "kvlab.course.grading": "kvlab.course.runner.grader_process",
    "kvlab.course.grader": "kvlab.course.runner.grader",
    "kvlab.course.fence": "kvlab.course.runner.fence",
    "kvlab.course.unnoticed": "kvlab.course.runner.silent_mistakes",
    "kvlab.course.guard": "kvlab.usercode.guard",
    "kvlab.course.loop_guard": "kvlab.usercode.guard",
    "kvlab.course.older": "kvlab.course.old_pieces",
    "kvlab.course.terminal": "kvlab.course.verdict_text",
    "kvlab.course.page": "kvlab.text.wrapping",
    "kvlab.world.process.resp": "kvlab.world.process.resp.server",
    "kvlab.world.process.resp_admin": "kvlab.world.process.resp.admin",
    "kvlab.world.process.resp_commands": "kvlab.world.process.resp.commands",
    "kvlab.world.process.resp_data": "kvlab.world.process.resp.data",
    "kvlab.world.process.resp_help": "kvlab.world.process.resp.help",
    "kvlab.world.process.resp_kv": "kvlab.world.process.resp.kv",
    "kvlab.world.process.resp_numbers": "kvlab.world.process.resp.numbers",
    "kvlab.world.process.resp_parser": "kvlab.world.process.resp.parser",
    "kvlab.world.process.resp_replies": "kvlab.world.process.resp.replies",
    "kvlab.world.process.resp_session": "kvlab.world.process.resp.session",
    "kvlab.world.process.resp_table": "kvlab.world.process.resp.table",
    "kvlab.world.process.resp_transactions": "kvlab.world.process.resp.transactions",
    "kvlab.lab.serve": "kvlab.lab.browser.serve",
    "kvlab.lab.draw.board": "kvlab.lab.demo.board",
    "kvlab.lab.draw.letters": "kvlab.lab.drawing.font",
    "kvlab.lab.draw.narration": "kvlab.lab.demo.narration",
    "kvlab.lab.draw.canvas": "kvlab.lab.drawing.canvas",
    "kvlab.lab.draw.theme": "kvlab.lab.drawing.theme",
    "kvlab.lab.draw.svg": "kvlab.lab.drawing.svg",
    "kvlab.lab.view.text": "kvlab.lab.drawing.text",
    "kvlab.lab.draw.demo.letters": "kvlab.lab.drawing.font",
    "kvlab.lab.draw.demo.board": "kvlab.lab.demo.board",
    "kvlab.lab.draw.demo.narration": "kvlab.lab.demo.narration",
    "kvlab.lab.draw.demo.screen": "kvlab.lab.demo.screen",
    "kvlab.lab.draw.bars": "kvlab.lab.screen.bars",
    "kvlab.lab.draw.caption": "kvlab.lab.screen.caption",
    "kvlab.lab.draw.help_pages": "kvlab.lab.screen.help_pages",
    "kvlab.lab.draw.start": "kvlab.lab.screen.start",
    "kvlab.lab.draw.screen": "kvlab.lab.screen.compose",
    "kvlab.lab.view.pages": "kvlab.lab.screen.pages",
    "kvlab.lab.draw.code": "kvlab.lab.tabs.code",
    "kvlab.lab.draw.data": "kvlab.lab.tabs.data",
    "kvlab.lab.draw.events": "kvlab.lab.tabs.events",
    "kvlab.lab.draw.keys": "kvlab.lab.tabs.keys",
    "kvlab.lab.draw.lines": "kvlab.lab.tabs.lines",
    "kvlab.lab.draw.load": "kvlab.lab.tabs.load",
    "kvlab.lab.draw.messages": "kvlab.lab.tabs.messages",
    "kvlab.lab.draw.operation": "kvlab.lab.tabs.operation",
    "kvlab.lab.draw.panels": "kvlab.lab.tabs.panels",
    "kvlab.lab.draw.servers": "kvlab.lab.tabs.servers",
    "kvlab.lab.draw.waterfall": "kvlab.lab.tabs.waterfall",
    "kvlab.lab.view.comparison": "kvlab.lab.sentences.comparison",
    "kvlab.lab.view.snapshot": "kvlab.lab.tabs.snapshot",
    "kvlab.lab.view.source": "kvlab.lab.tabs.source",
    "kvlab.lab.view.view": "kvlab.lab.tabs.view",
    "kvlab.lab.view.messages": "kvlab.lab.tabs.wire",
    "kvlab.lab.view.copies": "kvlab.facts.copies",
    "kvlab.lab.view.requests": "kvlab.facts.requests",
    "kvlab.lab.picture.trips": "kvlab.lab.picture.messages",
    "kvlab.lab.picture.till": "kvlab.lab.picture.gift_card",
    "kvlab.lab.story.cast": "kvlab.lab.tours.placeholders",
    "kvlab.web.cluster": "kvlab.web.cluster.figure",
    "kvlab.web.cluster.receipt": "kvlab.web.cluster.drawn",
    "kvlab.web.shop": "kvlab.web.cluster.shop",
    "kvlab.web.phone": "kvlab.web.cluster.phone",
    "kvlab.web.plan": "kvlab.web.cluster.plan",
    "kvlab.web.story": "kvlab.web.cluster.sentences",
    "kvlab.web.gossip": "kvlab.web.cluster.gossip",
    "kvlab.web.filming": "kvlab.web.cluster.filming",
    "kvlab.web.cache": "kvlab.web.small.cache",
    "kvlab.web.copies": "kvlab.web.small.copies",
    "kvlab.web.keys": "kvlab.web.small.keys",
    "kvlab.web.overlap": "kvlab.web.small.overlap",
    "kvlab.web.rumor": "kvlab.web.small.rumor",
    "kvlab.web.tokens": "kvlab.web.small.tokens",
    "kvlab.web.trees": "kvlab.web.small.trees",
    "kvlab.web.pack": "kvlab.web.publish.pack",
    "kvlab.web.finish": "kvlab.web.publish.finish",
    "kvlab.web.licenses": "kvlab.web.publish.licenses",
    "kvlab.web.offline": "kvlab.web.publish.offline",
    "kvlab.web.preload": "kvlab.web.publish.preload",
    "kvlab.web.serve": "kvlab.web.publish.serve",
    "kvlab.web.stills": "kvlab.web.publish.stills",
    "kvlab.web.guesses": "kvlab.web.publish.guesses",
    "kvlab.web.demos": "kvlab.web.publish.demos",
    "kvlab.web.murmur": "kvlab.web.publish.murmur",
    "kvlab.cli.reference": "kvlab.web.publish.reference",
    "kvlab.course.grade.class_page": "kvlab.course.grade.output.class_page",
    "kvlab.course.grade.feedback": "kvlab.course.grade.output.feedback",
    "kvlab.course.grade.html": "kvlab.course.grade.output.html",
    "kvlab.course.grade.gradebook": "kvlab.course.grade.output.gradebook",
    "kvlab.lab.drawing.letters": "kvlab.lab.drawing.font",
    "kvlab.facts.letters": "kvlab.facts.message_words",
    "kvlab.lab.story.calls": "kvlab.lab.sentences.calls",
    "kvlab.lab.story.cart": "kvlab.lab.cart",
    "kvlab.lab.story.comparison": "kvlab.lab.sentences.comparison",
    "kvlab.lab.story.gossip": "kvlab.lab.sentences.gossip",
    "kvlab.lab.story.instruments": "kvlab.lab.sentences.instruments",
    "kvlab.lab.story.leader": "kvlab.lab.sentences.leader",
    "kvlab.lab.story.narrator": "kvlab.lab.sentences.narrator",
    "kvlab.lab.story.news": "kvlab.lab.sentences.news",
    "kvlab.lab.story.outcome": "kvlab.lab.sentences.outcome",
    "kvlab.lab.story.own_code": "kvlab.lab.sentences.own_code",
    "kvlab.lab.story.placeholders": "kvlab.lab.tours.placeholders",
    "kvlab.lab.story.ring": "kvlab.lab.sentences.ring",
    "kvlab.lab.story.tell": "kvlab.lab.sentences.tell",
    "kvlab.lab.story.tour": "kvlab.lab.tours.tour",
    "kvlab.lab.story.tours": "kvlab.lab.tours.table",
    "kvlab.lab.story.trees": "kvlab.lab.sentences.trees",
    "kvlab.lab.story.words": "kvlab.lab.sentences.words",
    "kvlab.web.cluster.story": "kvlab.web.cluster.sentences",
    "kvlab.web.cluster.bank_story": "kvlab.web.cluster.bank_sentences",
}
"""The old name of each module, and its name today."""


class Alias:
    """A loader that answers an old name with today's module itself, so both have the same classes."""

    def create_module(self, spec: ModuleSpec) -> None:
        """Let Python make a placeholder."""

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = import_module(MOVED[module.__name__])

    def get_code(self, name: str) -> CodeType:
        """Return what `python -m` runs for an old name."""
        run = f"import runpy; runpy.run_module({MOVED[name]!r}, run_name='__main__', alter_sys=True)"
        return compile(run, name, "exec")


class OldFolder(Alias):
    """A loader for a folder whose files have all moved. Python imports it before any of them."""

    def exec_module(self, module: ModuleType) -> None:
        if module.__name__ in MOVED:
            vars(module)["__getattr__"] = names_of_old_file(module.__name__)


def find_spec(name: str) -> ModuleSpec | None:
    """Return how to import a module that no longer has a file, or None if it never had one."""
    if any(old.startswith(f"{name}.") for old in MOVED):
        return ModuleSpec(name, OldFolder(), is_package=True)  # type: ignore[arg-type]
    return ModuleSpec(name, Alias()) if name in MOVED else None  # type: ignore[arg-type]


def names_of_old_file(package: str) -> Callable[[str], object]:
    """Return the `__getattr__` of a folder that has taken the name of a file."""

    def find(name: str) -> object:
        if name.startswith("_") or f"{package}.{name}" in MOVED.values():
            raise AttributeError(f"module {package!r} has no attribute {name!r}")  # Python then imports it
        return getattr(import_module(MOVED[package]), name)

    return find


def also_takes(**renamed: str) -> Callable[[F], F]:
    """Let a function take old keywords: `@also_takes(stamp_ms="timestamp_ms")`."""

    def decorate(function: F) -> F:
        @functools.wraps(function)
        def call(*args: Any, **named: Any) -> Any:
            for old in renamed.keys() & named.keys() if named else ():
                if renamed[old] in named:
                    raise TypeError(f"{old} and {renamed[old]} are the same argument. Give only one")
                named[renamed[old]] = named.pop(old)
            return function(*args, **named)

        vars(call)["renamed"] = renamed
        return cast(F, call)

    return decorate
