"""The addresses of all pages in the navigation."""

import re
from pathlib import Path

ROOT = Path(__file__).parents[2]
NAV = re.findall(r"^ +- .*?([\w/-]+)\.md$", (ROOT / "mkdocs.yml").read_text(encoding="utf-8"), re.MULTILINE)
PAGES = [f"{name}/".removesuffix("index/") for name in NAV]
