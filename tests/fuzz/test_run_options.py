"""What a run draws before it begins: only what the design has to survive, at the design's own speed."""

from random import Random

import pytest

from kvlab.fuzz.attack.run_options import EXTRAS, OUTAGES, Ending, Extra, Habits, Options, Outage, draw
from kvlab.fuzz.fault_episodes import FORGETTING
from kvlab.fuzz.plan import PATIENCE_MS
from kvlab.promises import Fault

LEADER = Habits([150, 12_000], [300, 500, 4], "beat", {"beat": None, "vote": None})
LEADERLESS = Habits([], [4, 5, 4], "", {"keep": None})


def drawn(faults=tuple(Fault), habits=LEADER):
    return [draw(Random(seed), faults, habits) for seed in range(400)]


def test_the_first_run_only_finds_out_the_habits():
    assert draw(Random(1), [Fault.LOSS], Habits([150])) == Options(faults=(Fault.LOSS,))


@pytest.mark.parametrize("faults", [(), *((fault,) for fault in Fault)], ids=lambda faults: "".join(faults))
def test_a_run_draws_no_fault_that_it_may_not_use(faults):
    for options in drawn(faults):
        used = {OUTAGES[outage].fault for outage in options.outages} | {fault for fault, _ in options.weather}
        used |= {fault for extra in options.extras for fault in EXTRAS[extra].needs}
        assert used | {options.forgetting} <= {*faults, None}
        assert Fault.DELAY in faults or not options.rivals


@pytest.mark.long
def test_each_outage_extra_ending_and_loss_of_data_is_in_some_runs_and_not_in_most():
    runs = [{*one.outages, *one.extras, *one.endings, one.forgetting} for one in drawn()]
    for part in (*Outage, *Extra, *Ending, *FORGETTING):
        assert 0 < sum(any(one is part for one in run) for run in runs) < 0.6 * len(runs), part


@pytest.mark.long
def test_most_runs_are_slow_only_for_a_design_that_has_a_beat_and_waits_for_timers():
    def slow(habits):
        return sum(options.slow for options in drawn(habits=habits))

    assert slow(LEADER) > 200
    for habits in (LEADERLESS, Habits([], [300]), Habits([], [4], "beat")):
        assert 0 < slow(habits) < 200


@pytest.mark.long
def test_a_slow_turn_takes_as_long_as_the_design_has_waited_or_else_as_one_of_its_timers():
    assert {options.tempo_ms for options in drawn() if options.slow} == {400}
    assert 777 in {options.tempo_ms for options in drawn(habits=Habits([777], [4])) if options.slow}


@pytest.mark.long
def test_a_slow_run_always_takes_nodes_away():
    assert all(options.outages for options in drawn() if options.slow)
    assert not any(options.slow for options in drawn([Fault.SKEW]))


def test_a_quick_run_has_clients_that_overlap_and_short_turns_that_end_by_time():
    quick = [options for options in drawn(habits=LEADERLESS) if not options.slow]
    for options in quick:
        assert options.clients >= 2
        assert options.tempo_ms < 200
        assert options.endings == (Ending.TIME,)
        assert not any(
            [options.early, options.tour, options.rivals, options.push_chance, options.write_on_news_chance]
        )
    assert {bool(options.outages) for options in quick} == {False, True}


@pytest.mark.parametrize(
    "field", ["early", "tour", "rivals", "push_chance", "write_on_news_chance", "clients", "patience_ms"]
)
def test_some_slow_runs_have_a_habit_and_others_do_not(field):
    slow = [options for options in drawn() if options.slow and (field == "rivals" or not options.rivals)]
    assert {bool(getattr(options, field)) for options in slow} == {False, True}


@pytest.mark.long
def test_a_long_turn_outlasts_a_timer_that_the_usual_turns_do_not():
    none, *long_ms = sorted({options.long_ms for options in drawn()})
    assert none == 0
    assert long_ms[0] > 12_000
    assert not any(options.long_ms for options in drawn(habits=Habits([150], [300], "beat")))


@pytest.mark.parametrize("timer_ms", [12_000, 60_000])
def test_a_patient_client_outwaits_each_timer_but_no_longer_than_a_design_may_take(timer_ms):
    [patience_ms] = {options.patience_ms for options in drawn(habits=Habits([timer_ms], [300]))} - {None}
    assert min(timer_ms + 1, PATIENCE_MS) <= patience_ms <= PATIENCE_MS


def test_a_run_with_rivals_cuts_off_the_node_that_confirms_and_has_restarts_and_wrong_clocks():
    rivals = [options for options in drawn() if options.rivals]
    assert {(one.outages, one.endings, one.clients) for one in rivals} == {
        ((Outage.ISOLATE,), (Ending.CONFIRMED,), 0)
    }
    assert all(
        {Extra.RESTARTS_AT_TURNS, Extra.SKEWS_AT_TURNS} <= one.extras - {Extra.BRIDGE} for one in rivals
    )


def test_the_weather_does_to_messages_what_its_fault_says():
    extras = {
        Fault.LOSS: Extra.LOSSY_NETWORK,
        Fault.DELAY: Extra.SLOW_NETWORK,
        Fault.DUPLICATION: Extra.REPEATING_NETWORK,
    }
    for options in drawn():
        assert {extras[fault] for fault, _ in options.weather} == options.extras & {*extras.values()}
        for fault, hold in options.weather:
            assert (hold.lost, hold.copies) == (fault is Fault.LOSS, fault is Fault.DUPLICATION)
            assert hold.percent < 100 if hold.lost else hold.late >= 1


def test_the_weather_hits_all_messages_or_types_that_the_design_has_sent():
    assert {hold.message for one in drawn() for _, hold in one.weather} == {"all", "beat", "vote"}


def test_a_copy_comes_late_only_if_the_design_survives_delays():
    def latest_ms(*faults):
        return max(hold.late for one in drawn(faults) for _, hold in one.weather if hold.copies)

    assert latest_ms(Fault.DUPLICATION) == 1 < latest_ms(Fault.DUPLICATION, Fault.DELAY)
