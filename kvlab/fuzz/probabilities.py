"""Every probability of the fuzzer, by name. To tune the search, change this record, and run `bench.bugs`.

A float is the chance that something happens. A tuple has several chances, and each run draws one of them.

Source: TigerBeetle's simulator, which keeps its probabilities as the fields of one record.
"""

from __future__ import annotations

from typing import NamedTuple

import msgspec

OneOf = tuple[float, ...]


class ByPace(NamedTuple):
    """A chance that differs between the slow and the quick runs of a design."""

    slow: float
    quick: float

    def of(self, slow: bool) -> float:
        return self.slow if slow else self.quick


class Probabilities(msgspec.Struct, frozen=True):
    # -- what a design's run has (run_options.py) --------------------------------------------------
    slow_run_with_leader: float = 0.88
    slow_run_without_leader: float = 0.12
    outages_in_quick_run: float = 0.3
    loss_of_data: float = 0.4
    death: float = 0.06
    """In place of `loss_of_data`, if a design survives no other kind. A death ends the turns."""
    busy_clients: float = 0.65
    """In a slow run. It's below 1 because writes that come by themselves repair much damage."""
    long_turn: float = 0.15
    early_faults: float = 0.2
    tour: float = 0.1
    patient_clients: float = 0.3
    rivals: float = 0.12
    last_write: float = 0.15
    aim: OneOf = (1, 1, 0.8, 0.4)
    push: OneOf = (0, 0, 0.5, 1)
    write_on_news: OneOf = (0.15, 0.5, 0.5)
    react: OneOf = (0.15, 0.3, 0.6)
    write: OneOf = (0.35, 0.5, 0.8)
    delete: OneOf = (0, 0, 0.3)
    swap: OneOf = (0, 0, 0.3, 0.8)

    # -- its extras --------------------------------------------------------------------------------
    restart_sender: ByPace = ByPace(0.15, 0.35)
    lose_message: ByPace = ByPace(0.15, 0.15)
    delay_message: ByPace = ByPace(0.2, 0.25)
    repeat_message: ByPace = ByPace(0.25, 0.3)
    bare_majority: ByPace = ByPace(0.15, 0.4)
    lossy_network: ByPace = ByPace(0.08, 0.15)
    slow_network: ByPace = ByPace(0.2, 0.55)
    repeating_network: ByPace = ByPace(0.15, 0.3)
    bridge: ByPace = ByPace(0.06, 0.2)
    restarts_at_turns: ByPace = ByPace(0.45, 0.15)
    skews_at_turns: ByPace = ByPace(0.3, 0.3)
    weather_hits_all_types: ByPace = ByPace(0.3, 0.6)
    weather_hits_type: float = 0.3
    weather_hits_message: OneOf = (0.3, 0.5, 1)
    weather_loses_any_message: float = 0.2
    weather_loses_message_of_type: OneOf = (0.3, 0.6)

    # -- rolling_outages.py ------------------------------------------------------------------------
    bring_back: float = 0.8
    stall_beginner: float = 0.7
    restart_returning: float = 0.7
    restart_in_turn: float = 0.6
    skew_in_turn: float = 0.7
    step_further: float = 0.6
    signal_ends_turn: OneOf = (0.1, 0.25)
    read_old_copy_away: float = 0.9
    read_old_copy_here: float = 0.2
    look_after_read: float = 0.3
    """After a write, clients always look for old copies."""
    wipe_holder: float = 0.4
    client_avoids_outage: float = 0.7

    # -- triggered_faults.py -----------------------------------------------------------------------
    minority_loses_message: float = 0.5
    restart_after_change_in_memory: OneOf = (0, 0.5, 0.8)
    reaction_in_slow_run: OneOf = (0.5, 1)
    reaction_in_quick_run: OneOf = (0.1, 0.3)
    rival_after_restart: float = 0.7
    write_after_restart: float = 0.3
    release_to_asker: float = 0.5
    release_to_other: float = 0.15

    # -- its clients (workload.py, clients.py) -----------------------------------------------------
    run_with_repeats: float = 0.2
    value_repeats: float = 0.5
    varied_keys: float = 0.3
    reads_around_writes: float = 0.15
    reads_each_change: float = 0.5
    """If the design promises monotonic reads."""
    read_before_write: float = 0.5
    read_after_write: float = 0.5
    reads_all_keys: float = 0.1
    same_customer_again: float = 0.6
    customer_reads_first: float = 0.6
    """In a design with contexts: the customer reads, changes and writes."""
    customer_is_new: float = 0.15
    """In the same: another customer writes through the same node, and has seen nothing."""

    # -- long_outages.py and outage_schedule.py ----------------------------------------------------
    absences_with_consensus: float = 0.1
    absences_without_consensus: float = 0.4
    absences_in_graded_run: float = 0.15
    reads_all_keys_after_absences: float = 0.7
    delete_in_absence: OneOf = (0, 0.3, 0.7)
    more_keys_than_a_count: float = 0.2
    costly_wait: float = 0.08
    phase_is_a_moment: float = 0.5
    absences_are_crashes: float = 0.25
    absence_hits_holder: float = 0.6
    reads_during_absences: float = 0.6
    loss_of_data_after_absences: float = 0.25
    setback: float = 0.5
    restart_waits_for_repair: float = 0.6
    writes_wait_for_repair: float = 0.6

    # -- what a stage's long run has (plan.py, fault_episodes.py) ----------------------------------------
    power_failures: float = 0.3
    """Of the runs with restarts, also those of a design."""
    other_quorum: float = 0.25
    backup_for_amnesia: float = 0.5
    two_joins: float = 0.2
    one_node_left: float = 0.1
    drill: float = 0.3
    run_with_expiry: float = 0.3
    value_expires: float = 0.5
    run_with_ties: float = 0.3
    same_millisecond: float = 0.5
    pause_before_operation: float = 0.2
    """It may then use another key."""
    operation_at_once: float = 0.6
    """Within the time of one message. All that neither pause nor do this start while a slow write would still
    run. So most operations on a key overlap, because that's where things go wrong."""
    usual_coordinator: float = 0.8
    long_run_write: OneOf = (0.15, 0.3, 0.5)
    long_run_delete: OneOf = (0, 0.1)
    all_replicas_away: float = 0.2
    fault_at_coordinator: float = 0.5
    fault_on_one_link: float = 0.5
    link_loses_message: OneOf = (0.1, 0.5, 0.7, 1)
    link_repeats_message: OneOf = (0.3, 1)
    node_leaves: float = 0.5

    # -- a stage with a leader (election_faults.py, dense_raft_faults.py) ---------------------------------
    storm: float = 0.7
    storm_with_amnesia: float = 0.5
    """If no node dies for good."""
    conditional_put: float = 0.3
    term_passes_rival: float = 0.8
    cut_first_winner_at_once: float = 0.8
    cut_second_winner_at_once: float = 0.5
    voters_restart: float = 0.3
    short_run_in_rounds: float = 0.5
    short_run_with_ties: float = 0.5
    short_run_write: OneOf = (0.2, 0.5)
    short_run_repeats_message: OneOf = (0, 0.3, 1, 1)
    short_run_with_losses: float = 0.2
    short_run_loses_message: float = 0.2
    short_run_with_outages: float = 0.2
    short_run_with_loss_of_data: float = 0.5
    short_run_with_death: float = 0.15
    restart_near_operation: OneOf = (0, 0.3, 0.7)
    restart_hits_same_node: float = 0.7
    outage_hits_all: float = 0.25


PROBABILITIES = Probabilities()


def percent(chance: float) -> float:
    """Return a chance as a scenario writes it."""
    return float(round(100 * chance))
