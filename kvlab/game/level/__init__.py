"""Level: a goal, a cluster, its customers, and what the player may do.

A chapter has one in level.toml, and maybe a harder one in second_level.toml. A case names its own, in
which the servers run its starter. docs/own-level.md explains the file.
"""

from kvlab.game.level.load import level_of, levels_of, read_level
from kvlab.game.level.schema import (
    Allowed,
    Cure,
    Defense,
    Dial,
    Extra,
    Idea,
    Level,
    May,
    Price,
    Requirement,
    Round,
    Wins,
)

__all__ = [
    "Allowed",
    "Cure",
    "Defense",
    "Dial",
    "Extra",
    "Idea",
    "Level",
    "May",
    "Price",
    "Requirement",
    "Round",
    "Wins",
    "level_of",
    "levels_of",
    "read_level",
]
