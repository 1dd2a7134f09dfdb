"""A design whose log entries share one ballot, as those of Paxos do. bench/design.py measures it."""

from dataclasses import dataclass

import kvlab


@dataclass(frozen=True)
class Ballot:
    round: int
    node: str


class OneBallot(kvlab.Node):
    def __init__(self) -> None:
        self.ballot = Ballot(1, self.me)

    async def put(self, key: str, value: str) -> None:
        """Append one entry. For the key "fill", append as many as the value says."""
        for _ in range(int(value) if key == "fill" else 1):
            self.disk.log.append((self.ballot, key, value))

    async def get(self, key: str) -> str:
        return str(len(self.disk.log))
