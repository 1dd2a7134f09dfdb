"""Tries at mydb-1 that forget something in a restart."""

from kvlab.course.mydb.solutions import solution_text

FORGETFUL = """import kvlab

class Mine(kvlab.Node):
    def __init__(self):
        self.carts = {}

    async def put(self, key, value):
        self.carts[key] = value

    async def get(self, key):
        return self.carts.get(key)
"""

FORGETS_THE_ORDER = (
    solution_text(1)
    .replace('self.disk.setdefault("order", [])', "self.order")
    .replace(
        "    async def put",
        "    def __init__(self):\n        self.order = list(self.store)\n\n    async def put",
    )
)
"""It passes all milestones of chapter 1 but the last."""
