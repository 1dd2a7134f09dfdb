"""The texts of a demo, as the class sees them."""

from kvlab.lab.demo.controller import narration_of
from kvlab.lab.demo.scripts import scripts_of
from kvlab.lab.demo.state_machine import Presenter, steps_of
from kvlab.lab.tabs.view_model import Narration


def narrations(stage: int) -> list[Narration]:
    """Return everything that the narration pane shows, with all answers."""
    presenter, shown = Presenter(steps_of(*scripts_of(stage))), []
    while True:
        while presenter.due:
            presenter.played()
        shown.append(narration_of(presenter))
        if presenter.why_not_next():
            return shown
        presenter.next()


def is_written(text: str, rows: list[str]) -> bool:
    """Return whether the rows have this text in ordinary letters."""
    return text in " ".join(" ".join(rows).split())
