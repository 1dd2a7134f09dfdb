"""The site's scripts pass Biome's linter and formatter, except for those that are older than these tools."""

import re
import subprocess
from pathlib import Path

ROOT = Path(__file__).parents[2]
EXEMPT = re.findall(r'"!([^"]+)"', (ROOT / "docs" / "biome.jsonc").read_text(encoding="utf-8"))


def test_scripts_are_linted_and_formatted():
    command = ["make", "lint-scripts", "ARGS=--colors=off"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_each_exemption_is_the_path_of_one_script():
    assert [path for path in EXEMPT if not (ROOT / "docs" / path).is_file()] == []


def test_exemptions_only_get_fewer():
    assert len(EXEMPT) == 132, "Lower this number if you removed a line. Never raise it."
