"""A project's starter has each method that its checks call, and a design without one is refused."""

import pytest

from kvlab.course.catalog import our_cases, our_projects
from kvlab.course.engine.run_checks import cluster_of
from kvlab.course.projects.project import find
from kvlab.usercode.load_file import PieceError
from tests.projects.alone import ALONE

PROJECT = """
title = "Carts"
piece = "carts.py"
letter = "Lose no cart."
{settings}
[[checks]]
name = "shares"
rule = "It shares."
trial = "shares"
"""


@pytest.mark.parametrize(
    ("settings", "method"),
    [
        ('promises = ["linearizable"]\ncas = true', "async def cas(self, key, old, new)"),
        ('promises = ["convergence", "no-resurrection"]', "async def delete(self, key)"),
    ],
)
def test_starter_has_the_method_that_the_project_requires(settings, method, tmp_path):
    (tmp_path / "carts.toml").write_text(PROJECT.format(settings=settings), encoding="utf-8")
    project, piece = find(tmp_path / "carts.toml"), tmp_path / "carts.py"
    assert method in project.starter_text
    piece.write_text(project.starter_text, encoding="utf-8")
    cluster_of(project, piece, seed=1)
    (piece := tmp_path / "alone.py").write_text(ALONE, encoding="utf-8")
    with pytest.raises(PieceError) as caught:
        cluster_of(project, piece, seed=1)
    assert f"expected `{method}`" in str(caught.value)


def test_builtin_exercise_gives_out_no_file_with_its_checks():
    for exercise in (our_projects() | our_cases()).values():
        assert set(exercise.given_files()) == {"letter.md", exercise.piece}
