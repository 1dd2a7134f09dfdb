"""The lessons show what commands really print, include code that really runs, and are all on the site."""

from __future__ import annotations

import ast
import doctest
import fnmatch
import re
import tomllib
from collections.abc import Iterator
from pathlib import Path
from textwrap import dedent

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course.chapters import chapter
from kvlab.course.curriculum import Step, steps_of
from kvlab.course.predict import questions
from kvlab.script.validate import read_scenario
from tests.chapters.lessons import FENCE, FURTHER_PAGES, LESSONS, ROOT, both_pages, each_lesson, each_page

LATE_LESSONS = [ROOT / "docs" / "dynamo.md", ROOT / "docs" / "your-own-design.md"]
PAGES = [
    *LESSONS,
    *FURTHER_PAGES,
    *sorted(ROOT.glob("chapters/*/demo.md")),
    *sorted(ROOT.glob("chapters/cases/*/story.md")),
    *sorted((ROOT / "docs").glob("*.md")),
    *sorted((ROOT / "docs" / "letters").glob("*.md")),
    *sorted((ROOT / "docs" / "setup").glob("*.md")),
]
READMES = [ROOT / "chapters" / "README.md", ROOT / "tests" / "pitfalls" / "README.md"]
HEADINGS = [
    "The idea",
    "Make a guess",
    "Try it",
    "Break it",
    "Build it",
    "Real systems",
    "Repair it",
    "Still broken",
    "Go further",
]
STORE_LINES_MAX = 12
FOLDED = re.compile(r"<details markdown.*?</details>", re.DOTALL)
ADDRESS = re.compile(r"^\[(\w+)\]:\s+(\S+)$", re.MULTILINE)
INCLUDE = re.compile(r'--8<-- "(?P<path>[^":]+)(?::(?P<first>\d+):(?P<last>\d+))?"')


def blocks(lesson: Path, language: str) -> Iterator[tuple[str, str]]:
    """Yield each fenced block in this language: what follows the language's name, and the text."""
    for match in FENCE.finditer(lesson.read_text(encoding="utf-8")):
        word, _, rest = match["info"].partition(" ")
        if word == language:
            yield rest, dedent(match["text"])


def console_output(lesson: Path) -> list[tuple[str, str]]:
    """Return each command in a `console` block that always prints the same, with the output in the lesson."""
    found = []
    for _, text in blocks(lesson, "console"):
        for part in re.split(r"^\$ ", text, flags=re.MULTILINE)[1:]:
            command, _, output = part.partition("\n")
            words = command.split()
            if "--mine" in words or "mydb-9" in words:
                continue  # the reader's own files print what the reader wrote
            if words[:2] in (["kvlab", "stages"], ["kvlab", "diff"], ["kvlab", "fuzz"]) or (
                words[:2] == ["kvlab", "run"] and "--world sim" in command
            ):
                found.append((command, output))
    return found


FAULT = re.compile(
    r"^ *[\d.]+s  (heal|blackout|kill|lose|partition|pause|restart|resume|skew|slow)\b", re.MULTILINE
)


def prints(output: str, told: str) -> bool:
    """Return whether this was printed. A line with three dots stands for any number of lines. Between two
    steps, it can't hide what changes the result of the second one."""
    lines = [re.escape(line.rstrip()) + "\n" for line in told.splitlines()]
    pattern = "".join(r"((?:.*\n)*?)" if line == re.escape("...") + "\n" else line for line in lines)
    found = re.fullmatch(pattern, "".join(line.rstrip() + "\n" for line in output.splitlines()))
    return found is not None and not any(map(FAULT.search, found.groups()[1:-1]))


def lines_of(path: str, name: str) -> tuple[int, int]:
    """Return the first and the last line of a class, method or function, such as `Ring.owner`."""
    node: ast.AST = ast.parse((ROOT / path).read_text(encoding="utf-8"))
    first = last = 0
    for word in name.split("."):
        *_, node = [  # the last one, because its overloads come first
            child
            for child in ast.iter_child_nodes(node)
            if isinstance(child, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef) and child.name == word
        ]
        first = min([node.lineno, *(decorator.lineno for decorator in node.decorator_list)])
        last = node.end_lineno or first
    return first, last


def slugs(page: Path) -> list[str]:
    """Return the anchors of a page's headings."""
    headings = re.findall(r"^#+ (.+)$", page.read_text(encoding="utf-8"), re.MULTILINE)
    words = [re.sub(r"\[(.+?)\]\(.+?\)", r"\1", heading) for heading in headings]
    return [re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in words]


@each_lesson
def test_a_lesson_has_its_parts_in_the_order_of_the_steps(lesson: Path) -> None:
    text, number = (
        FOLDED.sub("", FENCE.sub("", lesson.read_text(encoding="utf-8"))),
        int(lesson.parent.name[:2]),
    )
    wanted = [heading for heading in HEADINGS if heading != "Repair it" or Step.REPAIR in steps_of(number)]
    assert re.findall(r"^## ([^:\n]+)", text, re.MULTILINE) == wanted
    assert re.match(rf"# {number}\. ", text)


@each_lesson
def test_a_lesson_ends_after_one_link(lesson: Path) -> None:
    ending = lesson.read_text(encoding="utf-8").partition("## Go further\n")[2]
    [paragraph] = ADDRESS.sub("", ending).strip().splitlines()
    assert re.findall(r"\][(\[](.+?)[)\]]", paragraph) == ["further.md"]


@each_lesson
def test_no_title_of_a_lessons_code_is_a_path(lesson: Path) -> None:
    titles = re.findall(r'^ *```.*title="(.*?)"', lesson.read_text(encoding="utf-8"), re.MULTILINE)
    assert [title for title in titles if "/" in title] == []


@each_lesson
def test_what_is_no_step_stands_under_go_further(lesson: Path) -> None:
    steps, _, further = both_pages(lesson).partition("## Go further")
    assert not re.findall(r"\$ redis-cli|`kvlab break \d+`|^\*\*\d\.\*\* ", steps, re.MULTILINE)
    assert "`kvlab measure" in further
    assert "`kvlab measure" not in FOLDED.sub("", steps)


@each_lesson
def test_lesson_asks_its_guess_once_and_none_of_the_other_four(lesson: Path) -> None:
    of, text = chapter(int(lesson.parent.name[:2])), both_pages(lesson)
    asked = questions(read_scenario(of.file("predict.scenario")))
    assert [text.count(one.text) for one in asked] == [one.number == of.guess for one in asked]


@pytest.mark.parametrize("number", [1, 2, 3, 4, 5, 7, 8, 9])
def test_guesses_about_a_value_do_not_call_its_write_an_addition(number):
    """A put replaces the cart's value. Only the siblings of chapter 6 add to it."""
    text = chapter(number).file("predict.scenario").read_text(encoding="utf-8")
    choices = " ".join(re.findall(r'\}: (.+)"', text))
    assert [item for item in re.findall(r"\badds (bread|eggs|butter)", text) if item in choices] == []


def marks_of(command: str) -> list[pytest.MarkDecorator]:
    """The fuzzer starts workers for many seeds, and tries a failure again in other Pythons."""
    return [pytest.mark.processes(sometimes=True)] if command.startswith("kvlab fuzz") else []


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("page", "command", "told"),
    [
        pytest.param(page, command, told, id=f"{page.parent.name}: {command}", marks=marks_of(command))
        for page in PAGES
        for command, told in console_output(page)
    ],
)
def test_commands_print_what_the_page_shows(
    page: Path, command: str, told: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for folder in ("chapters", "docs"):  # so commands write their files elsewhere
        (tmp_path / folder).symlink_to(ROOT / folder)
    for title, text in blocks(page, "text"):  # scenarios that the reader types
        if typed := re.fullmatch(r'title="([\w-]+\.scenario)"', title):
            (tmp_path / typed[1]).write_text(text, encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    for _, text in blocks(page, "console"):  # designs that the reader begins
        for new in re.findall(r"^\$ kvlab (new .+)", text, re.MULTILINE):
            assert CliRunner().invoke(main, new).output in text
    output = CliRunner().invoke(main, command.split()[1:]).output
    assert prints(output, told), f"$ {command}\n{output}"


@pytest.mark.long
@pytest.mark.corpus
def test_the_lab_tells_of_the_comparison_as_chapter_9_shows() -> None:
    lesson = ROOT / "chapters" / "09_merkle" / "further.md"
    [typed] = [text for _, text in blocks(lesson, "text") if "keys=4000" in text]
    [shown] = [text for _, text in blocks(lesson, "console") if text.startswith("$ kvlab lab")]
    command, _, told = shown.removeprefix("$ kvlab ").partition("\n")
    output = CliRunner().invoke(main, command, input=typed).output
    assert prints(output, told), output


@each_page
def test_python_examples_in_lessons_give_the_shown_results(page: Path) -> None:
    session = "\n".join(text for _, text in blocks(page, "pycon"))
    examples = doctest.DocTestParser().get_doctest(session, {}, page.parent.name, str(page), 0)
    told: list[str] = []
    doctest.DocTestRunner(verbose=False).run(examples, out=told.append)
    assert told == []


def printed() -> str:
    """Return the texts of the store. A text with variables gives one for each part."""
    files = [file for part in ("core", "world/process") for file in ROOT.glob(f"kvlab/{part}/**/*.py")]
    trees = [ast.parse(file.read_text(encoding="utf-8")) for file in files]
    nodes = [node for tree in trees for node in ast.walk(tree) if isinstance(node, ast.Constant)]
    return "\n".join(node.value for node in nodes if isinstance(node.value, str))


@pytest.mark.long
def test_each_error_in_a_lesson_has_the_words_of_the_program() -> None:
    """Between names, numbers and punctuation, the words come from one text of the program, or from two."""
    pages = [*LESSONS, *FURTHER_PAGES]
    errors = [line for page in pages for _, text in blocks(page, "console") for line in text.splitlines()]
    errors = [line.partition(" ")[2].partition(" ")[2] for line in errors if line.startswith("(error) ")]
    known = printed()
    assert errors
    for error in errors:
        for words in map(str.split, re.split(r"\bn\d+\b|\b\d+\b|[.,:()]", error)):
            halves = [(" ".join(words[:i]), " ".join(words[i:])) for i in range(len(words) + 1)]
            assert any(one in known and other in known for one, other in halves), (words, error)


@pytest.mark.parametrize("page", [*FURTHER_PAGES, *LATE_LESSONS], ids=lambda path: path.parent.name)
def test_a_page_includes_exactly_the_code_that_its_title_names(page: Path) -> None:
    """Includes use line numbers. The title says what should be there: `kvlab/core/ring.py: Ring.owner`."""
    for match in FENCE.finditer(page.read_text(encoding="utf-8")):
        include = INCLUDE.search(match["text"])
        if include is None:
            continue
        titled = re.search(r'title="([^":]+)(?:: ([\w.]+))?"', match["info"])
        assert titled, f"a title is missing: {match['info']}"
        assert titled[1] == include["path"]
        if titled[2] is None:
            assert (ROOT / titled[1]).is_file()
            assert include["first"] is None, f"{titled[1]}: a part of a file needs its name in the title"
        else:
            first, last = lines_of(titled[1], titled[2])
            assert match["text"].strip() == f'--8<-- "{titled[1]}:{first}:{last}"'


@each_lesson
def test_a_chapter_shows_a_few_lines_of_the_store_outside_a_fold_but_not_its_exercise(lesson: Path) -> None:
    text = FOLDED.sub("", both_pages(lesson))
    shown = re.findall(r'title="(kvlab/[^":]+): ([\w.]+)"', text)
    spans = [lines_of(path, name) for path, name in shown]
    assert 0 < sum(last - first + 1 for first, last in spans) <= STORE_LINES_MAX
    of = chapter(int(lesson.parent.name[:2]))
    starter = ast.walk(ast.parse(of.file(of.piece).read_text(encoding="utf-8")))
    to_write = {node.name for node in starter if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)}
    replaced = tomllib.loads(of.file("chapter.toml").read_text(encoding="utf-8"))["puts"].values()
    modules = {target.partition(":")[0].replace(".", "/") + ".py" for target in replaced}
    assert [name for path, name in shown if path in modules and name.split(".")[-1] in to_write] == []


def test_the_site_publishes_every_lesson_and_every_page() -> None:
    config = (ROOT / "mkdocs.yml").read_text(encoding="utf-8")
    pages = [path.relative_to(ROOT).as_posix().removeprefix("docs/") for path in PAGES]
    lessons = [path.relative_to(ROOT).as_posix() for path in LESSONS]
    published = re.findall(r"^ +- .*?([\w/-]+\.md)(?:  #.*)?$", config, re.MULTILINE)
    for pattern in config.partition("not_in_nav: |\n")[2].partition("\n\n")[0].split():
        published += fnmatch.filter(pages, pattern.removeprefix("/"))
    assert sorted(published) == sorted(pages)
    assert [page for page in published if page in lessons] == lessons
    assert (ROOT / "docs" / "chapters").resolve() == ROOT / "chapters"


@pytest.mark.parametrize("page", [*PAGES, *READMES], ids=lambda page: page.relative_to(ROOT).as_posix())
def test_every_link_of_a_page_leads_somewhere(page: Path) -> None:
    text = FENCE.sub("", page.read_text(encoding="utf-8"))
    for link in re.findall(r"\]\(([^)\s]+)\)", text):
        path, _, anchor = link.partition("#")
        target = path.partition("?")[0]
        assert "://" in link or link.startswith(("#", "?")) or (page.parent / target).is_file(), link
        if anchor and target.endswith(".md"):
            assert anchor in slugs(page.parent / target), link


@each_lesson
def test_a_lesson_links_its_words_to_the_glossary(lesson: Path) -> None:
    text = both_pages(lesson)
    title = text.partition("\n")[0].removeprefix("# ")
    glossary = (ROOT / "docs" / "glossary.md").read_text(encoding="utf-8")
    words = re.findall(
        r"^\*\*(.+)\*\*$", glossary.partition(f"## [{title}](")[2].partition("\n## ")[0], re.MULTILINE
    )
    assert words
    for word in words:
        defined = re.search(rf"\*\*{word}\w*\*\*(\]\[glossary\])?", FOLDED.sub("", text), re.IGNORECASE)
        assert defined is None or defined[1], f"link it: [**{word}**][glossary]"


@each_page
def test_links_to_docs_work_in_the_repository_and_on_the_site(page: Path) -> None:
    """Markdown takes the first address of a name, and the site's Python-Markdown takes the last one."""
    text = page.read_text(encoding="utf-8")
    addresses = ADDRESS.findall(text)
    assert set(re.findall(r"\]\[(glossary|leaders|start)\]", text)) <= {name for name, _ in addresses}
    for (name, here), (same, on_site) in zip(addresses[::2], addresses[1::2], strict=True):
        path, _, anchor = here.partition("#")
        assert (name, here) == (same, on_site.replace("../../", "../../docs/"))
        assert (page.parent / path).is_file()
        assert not anchor or anchor in slugs(page.parent / path)


@each_page
def test_scripts_that_a_page_only_includes_pass_too(page: Path) -> None:
    included = re.findall(r'--8<-- "(chapters/[^"]+\.scenario)"', page.read_text(encoding="utf-8"))
    run = {word for command, _ in console_output(page) for word in command.split()}
    for script in set(included) - run:
        done = CliRunner().invoke(main, ["run", str(ROOT / script), "--world", "sim"])
        assert done.exit_code == 0, done.output
