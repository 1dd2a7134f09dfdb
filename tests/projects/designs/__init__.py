"""Nodes for the projects: right ones, half-right ones, and lazy ones that try to get points for nothing."""

from pathlib import Path

from tests.helpers.variants import design_files

FOLDER = Path(__file__).parent
FUZZED = FOLDER.parents[1] / "fuzz" / "designs"
LAZY = [*design_files(FUZZED / "idle"), *design_files(FOLDER / "lazy")]

RIGHT = {
    "always-open": ("gossip", "vectors", "outbox", "slow_pull", "cursors"),
    "too-big": ("shards", "pointers", "rendezvous", "three_homes"),
    "gift-card": ("raft", "paxos", "paper_raft", "slow_raft", "read_index"),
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
    "compares_values": ("too-big", "comes_back"),
    "forgotten_promise": ("gift-card", "survives_a_cut"),
    "leader_reads_alone": ("gift-card", "survives_a_cut"),
    "longest_log_wins": ("gift-card", "survives_a_cut"),
    "refuses_locally": ("gift-card", "survives_a_cut"),
    "vote_in_memory": ("gift-card", "survives_a_cut"),
    "gives_up_on_a_peer": ("always-open", "agrees_afterwards"),
    "only_the_newest_carts": ("always-open", "agrees_afterwards"),
    "equal_value_is_no_news": ("always-open", "shares"),
    "counts_again_after_restart": ("always-open", "agrees_afterwards"),
    "ignores_failed_write_back": ("too-big", "survives_a_bad_network"),
    "retry_takes_new_version": ("too-big", "survives_a_bad_network"),
    "remembers_one_ticket": ("gift-card", "survives_a_bad_network"),
    "same_amount_pays_twice": ("gift-card", "pays_once"),
    "outbox_drops_a_write": ("always-open", "agrees_afterwards"),
}
"""Designs with one mistake that a good day doesn't show, and the scripted check that finds it."""


def design(name: str) -> Path:
    (path,) = design_files(FOLDER, f"*/{name}") + design_files(FUZZED / "idle", name)
    return path
