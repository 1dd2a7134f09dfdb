"""Bundle kvlab with Pyodide, a Python compiled to WebAssembly. Start at pack.py."""
