"""What a reader downloads stays small, and a lesson loads nothing that only Build needs."""

import ast
import json

import pytest

from kvlab.web.publish.bundle.eager_imports import files_loaded_by
from kvlab.web.publish.bundle.pack import AS_TEXT, FOR_FIGURES, files_of
from tests.site.visit import ask

FOR_BUILD = (*FOR_FIGURES[:3], "python-whole.zip", "source.zip", "course.zip")


@pytest.fixture
def files(site):
    return json.loads((site / "live" / "engine.json").read_text(encoding="utf-8"))["files"]


@pytest.mark.parametrize(
    ("names", "mb_max"), [(FOR_FIGURES, 6.4), (FOR_BUILD, 13.2)], ids=["lesson", "build"]
)
def test_python_of_a_page_has_at_most_so_many_megabytes(files, names, mb_max):
    assert sum(files[name]["size"] for name in names) / 1e6 <= mb_max


def test_lesson_asks_for_no_file_of_the_exercises(page, files):
    asked = set()
    page.context.on("request", lambda request: asked.add(request.url.partition("/live/")[2]))
    page.goto("chapters/05_quorum/lesson/")
    ask(page, "home", "begin")
    assert {name for name, file in files.items() if file["name"] in asked} == set(FOR_FIGURES)
    scripts = {path for path in asked if path.startswith(("exercises/", "vendor/ace"))}
    assert scripts <= {"exercises/backup.js", "exercises/zip.js"}  # a lesson offers to download your work


def imports_of(source):
    """Yield each name that may be an imported module, also one in a text such as "kvlab.world.host:Host"."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            yield from (node.module, *(f"{node.module}.{alias.name}" for alias in node.names))
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and ":" in node.value:
            yield node.value.partition(":")[0]


def test_lesson_gets_no_module_that_it_cannot_import():
    packed = {
        path.removesuffix(".py").removesuffix("/__init__").replace("/", "."): source
        for path, source in files_of("store").items()
        if path.endswith(".py") and not path.startswith(AS_TEXT)
    }
    waiting = ["kvlab.web.json_api", "kvlab.web.stdlib_fallback"]
    while waiting:
        if (module := waiting.pop()) in packed:
            waiting += [module.rpartition(".")[0], *imports_of(packed.pop(module))]
    assert not list(packed), "add these to ONLY_TO_WORK in pack.py"


def test_only_imports_at_the_top_of_a_file_load_a_module():
    sources = {
        "shop/__init__.py": b"",
        "shop/game.py": b"from shop import rules\nif TYPING: import shop.types\ndef f(): import shop.late",
        "shop/rules.py": b"import json, shop.game\nfrom shop.goals import win",
        **dict.fromkeys(("shop/goals.py", "shop/types.py", "shop/late.py"), b""),
    }
    assert set(sources) - files_loaded_by(["shop.game"], sources) == {"shop/types.py", "shop/late.py"}
