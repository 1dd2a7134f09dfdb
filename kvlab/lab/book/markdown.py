"""Turn a lesson's Markdown into blocks. It's the same file as on the site.

Beyond plain Markdown, a lesson has folds, figures, a guess, and commands. What the book can do by itself
becomes a button or a link.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import count
from pathlib import Path

from markdown_it import MarkdownIt
from markdown_it.tree import SyntaxTreeNode as Node
from rich.text import Text

from kvlab.course.curriculum import LESSONS, Step
from kvlab.course.projects.registry import CASES
from kvlab.course.released_files import with_includes
from kvlab.lab.book import blocks as kinds
from kvlab.lab.book import glossary, links
from kvlab.lab.book.blocks import Block, Button, Code, Fold, Group, Prose, barred, linked, said
from kvlab.lab.book.links import BookLink

PARSER = MarkdownIt("commonmark").enable("table")
RUN = re.compile(r"kvlab run chapters/(\S+\.scenario)")
EXERCISE = re.compile(r"kvlab (predict|break|measure|check|hint) (\d+)")
GAME = re.compile(r"kvlab break (\d+) --play")
CHAPTER = re.compile(r"(\d\d)_\w+")
SITE_ONLY = re.compile(
    r'<span data-only="site">.*?</span>|<div markdown data-only="site">.*?</div>', re.DOTALL
)
FIGURE = "The servers of this story, in the simulator."
SPELLED = str.maketrans({"√": "sqrt ", "φ": "phi", "Σ": "sum", "\N{PRIME}": "'", "≥": ">=", "≤": "<="})


def read(path: Path, *, ascii: bool = False) -> list[Block]:
    """Return the blocks of a Markdown file. `ascii`: spell out the signs of mathematics."""
    text = with_includes(SITE_ONLY.sub("", path.read_text(encoding="utf-8")))
    return blocks_of(text.translate(SPELLED) if ascii else text, path.parent)


def blocks_of(text: str, folder: Path) -> list[Block]:
    """Return the blocks of a text. Its links begin at this folder."""
    return list(_LessonReader(folder).blocks(iter(Node(PARSER.parse(text)).children)))


def game_button(key: int | str) -> Button:
    return Button("Play the game", links.PlayLevel(key), "You are the network.")


def _part(pattern: str, text: str) -> str:
    found = re.search(pattern, text, re.DOTALL)
    return found[1] if found else ""


class _LessonReader:
    def __init__(self, folder: Path) -> None:
        self._folder, self._folds = folder, count()
        self._chapter = int(found[1]) if (found := CHAPTER.fullmatch(folder.name)) else 0

    def blocks(self, nodes: Iterator[Node], end: str = "") -> Iterator[Block]:
        """Yield the blocks up to this closing tag, or up to the last node."""
        for node in nodes:
            match node.type:
                case "html_block" if end and node.content.startswith(end):
                    return
                case "html_block":
                    yield from self._html(node.content, nodes)
                case "heading":
                    yield kinds.Heading(self._prose(node).text.plain, int(node.tag[1]))
                case "paragraph":
                    yield self._prose(node)
                case "fence" | "code_block":
                    yield from self._code(node.content.rstrip(), node.info)
                case "blockquote":
                    yield Group(list(self.blocks(iter(node.children))), "┃ ", "┃ ")
                case "bullet_list" | "ordered_list":
                    yield Group([self._item(item) for item in node.children], tight=True)
                case "table":
                    rows = [row for part in node.children for row in part.children]
                    yield kinds.Cells([[self._prose(cell).text for cell in row.children] for row in rows])

    def _item(self, item: Node) -> Group:
        mark = f"{item.info}. " if item.info else "• "
        return Group(list(self.blocks(iter(item.children))), mark, " " * len(mark))

    def _fold(self, title: str, blocks: list[Block]) -> Fold:
        return Fold(title, links.Unfold(next(self._folds)), blocks)

    def _html(self, html: str, nodes: Iterator[Node]) -> Iterator[Block]:
        """Yield what this tag stands for. Other tags only matter to the site."""
        if html.startswith("<details"):
            title = re.sub(r"</?\w+>|`", "", _part(r"<summary[^>]*>(.*?)</summary>", html))
            inside = list(self.blocks(nodes, "</details"))
            if "kv-transcript" in html:  # you watch its run without opening it
                yield from (block for block in inside if isinstance(block, Button))
                inside = [block for block in inside if not isinstance(block, Button)]
            yield self._fold(title, inside)
        elif html.startswith("<figure"):
            yield self._figure(html)
        elif key := _part(r'data-game="([\w-]+)"', html):
            yield kinds.StepHere(Step.BREAK) if key.isdecimal() else game_button(key)
        elif "data-case" in html:
            list(self.blocks(nodes, "</div"))  # the button replaces its link
            yield kinds.StepHere(Step.REPAIR)
        elif label := _part(r'data-repair="(.+?)"', html):
            yield Button(label, links.OpenPage("exercise"))
        elif "data-guess" in html:
            question = next(nodes).children[0].content.strip("*")
            list(self.blocks(nodes, "</div"))  # predict.scenario has the choices too
            yield kinds.GuessHere(question)
        elif "kv-next-day" in html:
            link = next(node for node in next(nodes).walk() if node.type == "link")
            target = self._target(str(link.attrs["href"]))
            if isinstance(target, links.ReadFile):
                yield Button("Read on", target, self._prose(link).text.plain)
            yield kinds.StepHere(None)

    def _figure(self, html: str) -> Block:
        """Describe a figure. If a scenario has its servers, offer to play with them."""
        shows, caption = _part(r"!\[(.*?)\]\(", html), _part(r"<figcaption[^>]*>(.*?)</figcaption>", html)
        text = blocks_of(caption, self._folder)
        if "data-folded" in html:
            text = [self._fold("The answer", text)]
        if scenario := _part(r'data-scenario="(.+?)"', html):
            return barred(Button("Play with it", links.PlayFigure(Path(scenario)), FIGURE), *text)
        return barred(said(f"On the site, a figure shows this: {shows}", "dim"), *text)

    def _code(self, text: str, info: str) -> Iterator[Block]:
        """Yield code, or a button in place of the commands that the book has."""
        code = Code(text, info.partition(" ")[0], _part(r'title="(.*?)"', info))
        if text == f"kvlab lab {self._chapter}":
            yield kinds.StepHere(Step.LEARN)
        elif build := re.match(rf"kvlab (check {self._chapter} )|kvlab \w+ mydb-{self._chapter}\b", text):
            yield kinds.StepHere(Step.BUILD, of_piece=bool(build[1]))
            yield self._fold("The same as commands in a terminal", [code])
        else:
            yield code
            if scenario := _part(RUN.pattern, text) or _part(r"^chapters/(\S+\.scenario)$", code.title):
                yield Button("Watch this run", links.WatchRun(Path(scenario)))
            elif re.fullmatch(r"docs/designs/\w+\.scenario", code.title):
                yield Button("Watch this run", links.WatchRun(Path("..", code.title)))

    def _prose(self, node: Node) -> Prose:
        notes: dict[BookLink, Text] = {}
        return Prose(self._inline(node, notes), notes)

    def _inline(self, node: Node, notes: dict[BookLink, Text]) -> Text:
        """Return the text of a node. Add the explanations of its terms to `notes`."""
        text, style = Text(), ""
        link: BookLink | None = None
        for child in node.children:
            text.append_text(self._inline(child, notes))
        match node.type:
            case "text":
                return Text(node.content)
            case "softbreak" | "hardbreak":
                return Text(" ")
            case "strong" | "em":
                style = "bold" if node.type == "strong" else "italic"
            case "code_inline":
                text, style, link = Text(node.content), "code", self._command(node.content)
            case "link" if "glossary.md" in str(node.attrs["href"]):
                if entry := glossary.look_up(text.plain):
                    link = links.Explain(entry[0])
                    note = Node(PARSER.parseInline(f"**{entry[0]}:** {entry[1]}"))
                    notes[link] = self._inline(note, {})
            case "link" if "://" in str(node.attrs["href"]):
                if text.plain != node.attrs["href"]:
                    text.append(f" ({node.attrs['href']})", "dim")
            case "link":
                link = self._target(str(node.attrs["href"]))
        if style:
            text.stylize(style)
        if link:
            text.stylize("link")
            text.stylize(linked(link))
        return text

    def _command(self, code: str) -> BookLink | None:
        """Return the link that does the same as this command."""
        if run := RUN.match(code):
            return links.WatchRun(Path(run[1]))
        if game := GAME.fullmatch(code):
            return links.PlayLevel(int(game[1]))
        if (exercise := EXERCISE.fullmatch(code)) and int(exercise[2]) == self._chapter:
            return links.OpenPage("piece" if exercise[1] in ("check", "hint") else exercise[1])
        return None

    def _target(self, address: str) -> BookLink | None:
        """Return the link to this address, or None if only the site has that page."""
        file, _, anchor = address.partition("#")
        path = (self._folder / file.replace("chapters/", "../chapters/")).resolve()
        if path.suffix != ".md" or not path.is_file():
            return None
        if path.name == "lesson.md" and (chapter := CHAPTER.fullmatch(path.parent.name)):
            return links.OpenChapter(int(chapter[1]))
        if path.name == "further.md" and (chapter := CHAPTER.fullmatch(path.parent.name)):
            return links.OpenFurther(int(chapter[1]), anchor)
        if path.parent.name in CASES:
            return links.OpenCase(path.parent.name)
        lesson = next((lesson for lesson in LESSONS if lesson.file == path), None)
        return links.ReadFile(path) if lesson is None else links.OpenLesson(lesson)
