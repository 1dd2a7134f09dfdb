"""Grade a piece as a student's is graded."""

from __future__ import annotations

from pathlib import Path

from kvlab.course.exercises import ProjectExercise
from kvlab.course.projects.project import Project
from kvlab.course.runner.project_grader import grade_project
from kvlab.course.verdict import PieceVerdict


def graded(project: Project, piece: Path, seed: int = 1) -> PieceVerdict:
    """Run all checks. Naming them leaves out the design's figures, which are no part of a grade."""
    return grade_project(ProjectExercise(project.name, project), piece, seed, only=project.check_names)
