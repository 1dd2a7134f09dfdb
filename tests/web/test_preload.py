"""A browser learns at the top of a page which files its figures need."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from kvlab.web.publish.preload import preload

LIVE = Path(__file__).parents[2] / "docs" / "live"
PAGE = """<html><head></head><body>%s<script src="../live/page.js" type="module"></script></body></html>"""


@pytest.mark.long
def test_page_with_a_figure_names_all_its_scripts_and_others_stay_as_they_are(tmp_path: Path) -> None:
    shutil.copytree(LIVE, tmp_path / "live")
    pages = {"plain": PAGE % "", "gossip": PAGE % '<figure data-figure="rumor"></figure>'}
    for name, text in pages.items():
        (tmp_path / name).mkdir()
        (tmp_path / name / "index.html").write_text(text)
    preload(tmp_path)
    head = (tmp_path / "gossip" / "index.html").read_text().partition("</head>")[0]
    for script in ("page", "figures/rumor", "figures/rumor-drawing", "figures/figure", "engine/engine"):
        assert f'<link rel="modulepreload" href="../live/{script}.js">' in head
    assert 'href="../live/figures/recordings/rumor.json"' in head
    assert (tmp_path / "plain" / "index.html").read_text() == pages["plain"]
