"""Nodes for the projects: right ones, half-right ones, and lazy ones that try to get points for nothing."""

from pathlib import Path

FOLDER = Path(__file__).parent
FUZZED = FOLDER.parents[1] / "fuzz" / "designs"
LAZY = sorted([*FOLDER.glob("lazy/*.py"), *FUZZED.glob("idle/*.py")])

RIGHT = {
    "always-open": ("gossip", "vectors", "outbox", "slow_pull"),
    "too-big": ("shards", "pointers", "rendezvous"),
    "gift-card": ("raft", "paxos", "paper_raft", "slow_raft"),
}
HALF = {
    "always-open": ("tells_once",),
    "too-big": ("one_copy", "no_write_back"),
    "gift-card": ("one_cashier",),
}
SUBTLE = {
    "clock_in_memory": ("always-open", "agrees_after_a_restart"),
    "only_neighbors": ("always-open", "agrees_afterwards"),
    "message_per_cart": ("always-open", "is_quiet_at_night"),
    "repair_in_background": ("too-big", "comes_back"),
    "version_used_twice": ("too-big", "comes_back"),
    "forgotten_promise": ("gift-card", "survives_a_cut"),
    "leader_reads_alone": ("gift-card", "survives_a_cut"),
    "longest_log_wins": ("gift-card", "survives_a_cut"),
    "refuses_locally": ("gift-card", "survives_a_cut"),
    "vote_in_memory": ("gift-card", "survives_a_cut"),
}
"""Designs with one mistake that a good day doesn't show, and the scripted check that finds it."""


def design(name: str) -> Path:
    (path,) = {path for path in (*FOLDER.glob("*/*.py"), *LAZY) if path.stem == name}
    return path
