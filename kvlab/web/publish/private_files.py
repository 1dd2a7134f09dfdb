"""Stop a build that would publish private files: python -m kvlab.web.publish.private_files

mkdocs also loads this file as a hook, so `mkdocs gh-deploy` stops too.
"""

import sys
from pathlib import Path

from kvlab.errors import UserError
from kvlab.grade.stray_files import require_no_stray_files


def on_startup(**_: object) -> None:
    try:
        require_no_stray_files(Path(__file__).parents[3])
    except UserError as error:
        sys.exit(f"Error: {error}.")


if __name__ == "__main__":
    on_startup()
