"""Check several files in one grader's process, because its start takes longer than their checks."""

from kvlab.course.runner.child_process import GraderProcess
from kvlab.course.runner.job import CheckOptions, Job


def run_grader(key, files, **options):
    """Return the grader's output for these files of one exercise. It shrinks no counterexample."""
    options = CheckOptions(**{"run_all": False, "shrink": False, **options})
    return GraderProcess().run(Job(key, {str(file): options for file in files}, limit_s=120))
