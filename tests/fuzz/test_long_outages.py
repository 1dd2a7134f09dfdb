"""Runs with many keys and long times: what they draw, and what they then do."""

from random import Random

import pytest

from kvlab import stages
from kvlab.fuzz.attack.design_constants import counts_of, waits_of
from kvlab.fuzz.attack.long_outages import READ_ROUNDS, READS_MAX, LongOutages
from kvlab.fuzz.attack.outage_schedule import (
    CHEAP_KEYS_MAX,
    MOST_WORK,
    NOTICE_MS_MAX,
    USUAL_WORK,
    Absence,
    Schedule,
    Setback,
    absences_chance,
    draw_schedule,
    for_absences,
)
from kvlab.fuzz.attack.run_options import OUTAGES, Habits, Options, Outage
from kvlab.promises import Fault
from kvlab.script.commands import Get, Hold, Kill, Partition, Put, Release
from tests.fuzz.harness import ALONE, BEATS, plan_for

HABITS = Habits([200, 9000], [4], counts=[100], long_waits_ms=[200, 90_000])
REPAIRS_AT_1_S = """
    async def run(self):
        await self.sleep(1000)
        for key, value in self.store.items():
            for peer in self.peers:
                self.send(peer, self.keep, key, value)
        self.disk["repaired"] = True
"""


def drawn(faults=tuple(Fault), graded=False):
    return [draw_schedule(Random(seed), Options(faults=faults), HABITS, graded=graded) for seed in range(300)]


def played(parts, *absences, **schedule):
    attack = LongOutages(Schedule(absences=absences, **schedule), parts.audit, parts.reactions)
    parts.listeners.append(attack.notice)
    parts.run(attack.play())
    return parts


def times(parts, kind):
    lines = [*parts.timeline.operations, *(at for episode in parts.timeline.episodes for at in episode.lines)]
    return [at.ms for at in lines if isinstance(at.command, kind)]


def test_a_design_may_wait_for_a_timer_or_for_a_count_of_rounds(tmp_path):
    plan = plan_for(tmp_path, "LONG = 500_000; A = 2; B = 4.5\ndef retry(self, times=7, ms=900): pass")
    stage = stages.find(plan.config().stage)
    assert counts_of(stage) == [7]
    assert waits_of(stage, 200) == [900, 7 * 200, 7 * 1100, 500_000]


def test_an_uptime_an_outage_or_a_quiet_spell_outlasts_the_longest_wait():
    long_phases = set()
    for schedule in drawn():
        phases = [("uptime", schedule.uptime_ms)]
        for absence in schedule.absences:
            phases += [("outage", absence.away_ms), ("quiet", absence.rest_ms)]
        long_phases.add(tuple(name for name, ms in phases if ms > 90_000))
    assert long_phases == {(), ("uptime",), ("outage",), ("quiet",)}


@pytest.mark.long
def test_few_runs_have_more_keys_than_a_batch_or_may_cost_much():
    assert 0 < sum(schedule.first_keys > 100 for schedule in drawn()) < 60
    assert 0 < sum(max(plan.first_keys, plan.absences[0].new_keys) > 300 for plan in drawn()) < 8
    assert 0 < sum(schedule.work_max == MOST_WORK for schedule in drawn()) < 60


@pytest.mark.long
def test_a_graded_search_has_fewer_absences_and_no_costly_ones():
    assert max(schedule.first_keys for schedule in drawn(graded=True)) == CHEAP_KEYS_MAX
    assert {schedule.work_max for schedule in drawn(graded=True)} == {USUAL_WORK}
    with_leader = absences_chance(Habits([], [300], "beat"), graded=False)
    assert with_leader == absences_chance(Habits([], has_cas=True), graded=False)
    assert with_leader < absences_chance(HABITS, graded=True) < absences_chance(HABITS, graded=False)


@pytest.mark.parametrize("fault", [Fault.SKEW, Fault.LOSS, Fault.RESTART, Fault.AMNESIA])
def test_absences_have_only_faults_that_the_design_survives(fault):
    absences = [absence for schedule in drawn((fault,)) for absence in schedule.absences]
    assert {OUTAGES[absence.outage].fault for absence in absences if absence.outage} == {fault} & {
        Fault.LOSS,
        Fault.RESTART,
    }
    setbacks = {absence.setback for absence in absences}
    assert (Setback.RESTART in setbacks) == (fault is Fault.RESTART)
    assert (Setback.LOST_TYPE in setbacks) == (fault is Fault.LOSS)
    losses = {for_absences(Random(seed), Options(faults=(fault,))).forgetting for seed in range(30)}
    assert losses == {None} | ({fault} & {Fault.AMNESIA})


def test_a_node_misses_writes_for_as_long_as_the_schedule_says(start):
    absence = Absence(outage=Outage.CRASH, notice_ms=700, new_keys=5, away_ms=60_200, rest_ms=5000)
    parts = played(start(), absence, first_keys=3, uptime_ms=20_000)
    kill, restart = parts.timeline.episodes[0].lines
    assert (kill.ms, restart.ms, parts.timeline.now_ms) == pytest.approx((20_000, 80_900, 85_900), abs=150)
    assert [kill.ms + 700 <= ms < restart.ms for ms in times(parts, Put)] == [False] * 3 + [True] * 5
    assert len({line.key for line in parts.operations()}) == len(parts.operations())


def test_old_keys_change_and_some_change_again_and_are_read(start):
    parts = played(start(), Absence(changed_keys=2, conflicts=3), first_keys=5, reads_meanwhile=True)
    keys = [put.key for put in parts.operations(Put)]
    assert keys[5:] == keys[5:7] * 4
    assert len(parts.operations(Get)) == 2 * READS_MAX * READ_ROUNDS


def test_the_only_node_with_a_value_often_goes_next(start):
    parts = start(ALONE)
    parts.write("n3")
    played(parts, *(Absence(outage=Outage.PAUSE, away_ms=5, rest_ms=5) for _ in range(40)))
    assert 22 < parts.lines().count("pause n3") < 40


def test_the_key_with_the_fewest_copies_is_read_first(start):
    parts = start("async def keep(self, key, value): self.store[key] = '' if key == 'k7' else value")
    played(parts, Absence(), first_keys=20, uptime_ms=50, reads_meanwhile=True)
    assert {get.key for get in parts.operations(Get)[::READS_MAX]} == {b"k7"}


def test_the_weather_lasts_only_while_clients_write(start):
    parts = played(start(weather=((Fault.LOSS, Hold("all", lost=True)),)), first_keys=1, uptime_ms=5000)
    [begun], [written], [ended] = times(parts, Hold), times(parts, Put), times(parts, Release)
    assert begun < written < ended < 100


def test_a_busy_design_gets_less_time_and_fewer_absences(start):
    absences = [Absence(outage=Outage.ISOLATE, away_ms=60_000, rest_ms=60_000) for _ in range(4)]
    parts = played(start(BEATS), *absences, work_max=200)
    assert 5000 < parts.timeline.now_ms < 60_000
    assert len(times(parts, Partition)) == 2


@pytest.mark.parametrize(("fault", "writers"), [(Fault.LOSS, ["n1", "n2", "n3"]), (Fault.PAUSE, [])])
def test_with_a_leader_and_lost_messages_each_node_gets_a_half_write(start, fault, writers):
    parts = start(faults=[fault])
    parts.habits.beat, parts.habits.waits_ms = "beat", [300]
    assert sorted(put.via.name for put in played(parts).operations(Put)) == writers


def test_data_is_lost_in_the_last_absence(start):
    parts = played(start(forgetting=Fault.AMNESIA), Absence(away_ms=1000), Absence(away_ms=1000))
    assert times(parts, Kill) == [pytest.approx(1000, abs=5)]


@pytest.mark.long
@pytest.mark.parametrize(
    ("setback", "kind"),
    [
        (Setback.AWAY_AGAIN, Partition),
        (Setback.RESTART, Kill),
        (Setback.NEW_WRITES, Put),
        (Setback.NEW_WRITES, Hold),
    ],
)
def test_a_second_fault_can_come_just_when_the_repair_begins(start, setback, kind):
    def last_ms(seed):
        parts = start(REPAIRS_AT_1_S)
        parts.audit.random.seed(seed)
        played(parts, Absence(outage=Outage.ISOLATE, new_keys=2, away_ms=50, setback=setback))
        assert parts.faults.away == []
        assert len(times(parts, Hold)) == len(times(parts, Release))
        return times(parts, kind)[-1]

    assert 1000 < max(map(last_ms, range(4))) < 1005


def test_one_type_of_message_is_lost_for_a_while_after_the_return(start):
    parts = start()
    parts.habits.messages["hand_off"] = None
    played(parts, Absence(outage=Outage.PAUSE, setback=Setback.LOST_TYPE))
    assert parts.lines()[2:] == ["hold hand_off lost as h2", "release h2"]


def test_each_setback_waits_for_a_repair_of_its_own(start):
    absences = [Absence(outage=Outage.ISOLATE, new_keys=2, away_ms=50, setback=Setback.AWAY_AGAIN)] * 2
    *_, cut_ms, again_ms = times(played(start(REPAIRS_AT_1_S), *absences), Partition)
    assert again_ms - cut_ms > NOTICE_MS_MAX


def test_with_a_leader_the_missed_writes_wait_until_one_works(start):
    electing = """
        async def put(self, key, value):
            if self.uptime() < 500:
                raise kvlab.Failed("no leader")
    """
    parts = start(electing, faults=[])
    parts.habits.beat, parts.habits.waits_ms = "beat", [300]
    assert played(parts, Absence(new_keys=1)).clients.known[b"k2"]
