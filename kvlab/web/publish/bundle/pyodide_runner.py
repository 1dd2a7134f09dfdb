"""Run a program in the site's own Python, without a browser."""

from __future__ import annotations

import json
from pathlib import Path

from kvlab.web.publish.bundle.node_js import node


def run_in_pyodide(program: str, folder: Path, pyodide: Path, **options: object) -> None:
    """Run the program, which finds the folder at /build. `options` go to loadPyodide."""
    script = f"""
        import {{ loadPyodide }} from {json.dumps((pyodide / "pyodide.mjs").as_uri())};
        try {{
            const python = await loadPyodide({json.dumps(options)});
            python.FS.mkdir("/build");
            const root = {json.dumps(str(folder))};
            python.FS.mount(python.FS.filesystems.NODEFS, {{ root }}, "/build");
            python.runPython({json.dumps(program)});
            process.exit(0);
        }} catch (error) {{
            console.error(error.message); // node would also print a megabyte of Pyodide's source
            process.exit(1);
        }}
    """
    node("--input-type=module", "--eval", script)
