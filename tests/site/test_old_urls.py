"""Links to an earlier release of the site still lead to the right place."""

from __future__ import annotations

import hashlib
import subprocess
import sys
import zipfile
from base64 import urlsafe_b64encode
from importlib.metadata import PathDistribution
from pathlib import Path

import pytest
from playwright.sync_api import expect

from kvlab import __version__
from kvlab.web.publish.redirects import keep_pages
from tests.released.freeze import promised
from tests.released.offers import addresses

ROOT = Path(__file__).parents[2]


def test_old_anchors_are_still_there(tmp_path):
    """Builds only the pages, so you can run it in seconds after you've changed a heading."""
    subprocess.run([sys.executable, "-m", "mkdocs", "build", "-q", "-d", tmp_path], cwd=ROOT, check=True)
    keep_pages(tmp_path)
    # The anchors of terms come in a later step of `make site`. The test of the built site has them.
    anchors = {one for one in promised("addresses") if "#" in one and "#term-" not in one}
    gone = sorted(anchors - set(addresses(tmp_path)))
    assert not gone, "Say in docs/moved.toml where these are now:\n" + "\n".join(gone)


@pytest.mark.parametrize("name", ["card.png", "lab.svg", "your_store.svg"])
def test_a_picture_is_still_at_its_old_address(site, name):
    assert (site / name).read_bytes() == (ROOT / "docs/assets/images" / name).read_bytes()


@pytest.mark.parametrize("name", ["lab-gossip.svg", "lab-ring.svg", "lab-trees.svg"])
def test_a_merged_picture_is_at_both_of_its_old_addresses(site, name):
    today = (ROOT / "docs/assets/images/lab-mydb.svg").read_bytes()
    assert (site / name).read_bytes() == (site / "assets/images" / name).read_bytes() == today


@pytest.mark.parametrize(("old", "new"), [("dynamo_0", "dictionary"), ("dynamo_7", "chapter_9")])
def test_a_design_is_still_at_its_old_address(site, old, new):
    assert (site / f"designs/{old}.py").read_bytes() == (ROOT / f"docs/designs/{new}.py").read_bytes()


def test_the_built_site_has_all_old_addresses(site):
    assert sorted(set(promised("addresses")) - set(addresses(site))) == []


@pytest.mark.parametrize(
    ("old", "heading"),
    [
        ("chapters/05_quorum/lesson/#your-task", "#build-it"),
        ("chapters/05_quorum/lesson/#questions", "h2#look-closer"),
        ("architecture/#how-fast-it-is", "h1#how-fast-it-is"),
        ("students/#when-something-is-red", "h2#when-something-is-red"),
        ("students/", "#how-to-start"),
    ],
)
def test_an_old_link_shows_the_new_section(old, heading, quiet_page):
    quiet_page.goto(old)
    expect(quiet_page.locator(heading)).to_be_in_viewport()


@pytest.mark.corpus
@pytest.mark.parametrize("name", [one[1:] for one in promised("addresses") if one.endswith(".whl")])
def test_an_old_wheel_has_the_code_of_today_and_the_version_of_its_name(name, site):
    version = name.split("-")[1]
    with zipfile.ZipFile(site / name) as wheel:
        package = PathDistribution(zipfile.Path(site / name, f"kvlab-{version}.dist-info/"))
        assert package.version == version
        assert f'__version__ = "{__version__}"'.encode() in wheel.read("kvlab/__init__.py")
        assert set(map(str, package.files)) == set(wheel.namelist())
        for file in filter(lambda file: file.hash, package.files):
            digest = hashlib.sha256(wheel.read(str(file))).digest()
            assert urlsafe_b64encode(digest).decode().rstrip("=") == file.hash.value
