"""The site's back end. It runs the simulator in the reader's browser, on Pyodide. Start at json_api.py."""
