"""A level's definition: a goal, a cluster, its clients, and the allowed faults.

A chapter has one in level.toml, and maybe a harder one in second_level.toml. A case names its own level,
whose servers run the case's starter code. docs/own-level.md describes the format.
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
