"""Write what the book shows before its engine has loaded: `python -m kvlab.web.publish.stills`.

For each figure, `docs/live/figures/recordings/NAME.json` has what the simulator answered when the book was
written. `draw-stills.js` turns each recording into a still picture next to the lesson that shows it.
"""

from __future__ import annotations

from pathlib import Path

import msgspec

from kvlab.web.figures import FIGURES
from kvlab.web.json_api import ask
from kvlab.web.publish import rush_chart
from kvlab.web.publish.bundle.node_js import node
from kvlab.web.publish.predictions import ASKED, guess

DOCS = Path(__file__).parents[3] / "docs"
RECORDINGS = DOCS / "live" / "figures" / "recordings"
GUESSES = DOCS / "live" / "figures" / "guesses"


def main() -> None:
    RECORDINGS.mkdir(exist_ok=True)
    GUESSES.mkdir(exist_ok=True)
    for name in FIGURES:
        (RECORDINGS / f"{name}.json").write_text(ask(name, "begin") + "\n", encoding="utf-8")
    (RECORDINGS / f"{rush_chart.NAME}.json").write_bytes(msgspec.json.encode(rush_chart.recording()) + b"\n")
    for chapter in ASKED:
        recorded = msgspec.json.encode(guess(chapter)).decode()
        (GUESSES / f"{chapter}.json").write_text(recorded + "\n", encoding="utf-8")
    node(str(DOCS / "live" / "figures" / "draw-stills.js"))


if __name__ == "__main__":
    main()
