"""The names of the projects and cases that come with the book. Their files are in chapters/."""

PROJECTS = ("always-open", "too-big", "gift-card")
"""The easiest first."""
CASES = (
    "stale-cache", "all-gone", "moving-day", "two-disks", "never-agree",
    "dropped-write", "still-down", "two-owners", "zombie",
)  # fmt: skip
"""One for each chapter, from the first on."""

PROJECT_ENDING = ".toml"
"""The end of the key of a teacher's project or case, which is the name of its file."""
