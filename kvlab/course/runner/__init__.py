"""The test runner for exercises. It runs their checks in a child process, a debugger, or at each save."""
