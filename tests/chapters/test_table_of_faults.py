"""Each note in the table of faults says what its stage really does, and which stage really fixes it."""

from __future__ import annotations

import re

import msgspec
import pytest

from kvlab.check.stage_guarantees import promises_of
from kvlab.config_check import checked
from kvlab.promises import Fault
from kvlab.script.run import config_of
from kvlab.script.validate import validated
from kvlab.stages import STAGES
from kvlab.web.publish.fault_tables import FIRST_STAGE, PLACE, WORDS, changes
from tests.chapters.claims import FOLDER, assert_breaks, assert_passes
from tests.chapters.lessons import FURTHER_PAGES
from tests.helpers.seeds import each_seed


class Note(msgspec.Struct, forbid_unknown_fields=True):
    """The top of table_of_faults.toml explains the fields."""

    says: str
    run: str
    only: list[str] = []
    stages: list[int] = []
    settings: str = ""
    fixed_settings: str = ""
    broken: str = ""
    fixed: str = ""
    breaks_nothing: bool = False
    without_needs: bool = False

    def is_about(self, row) -> bool:
        is_for_guarantee = not self.only or row.guarantee in self.only
        is_for_stage = not self.stages or row.stage in self.stages
        return self.says == row.beyond and is_for_guarantee and is_for_stage


class Notes(msgspec.Struct, forbid_unknown_fields=True):
    note: list[Note]


NOTES = msgspec.toml.decode((FOLDER / "table_of_faults.toml").read_bytes(), type=Notes).note
ROWS = [row for stage in STAGES for row in promises_of(stage) if row.beyond]
CASES = [
    pytest.param(row, note, id=f"{row.stage} {row.guarantee}: {note.says[:40]}")
    for row in ROWS
    for note in NOTES
    if note.is_about(row)
]


def assert_goes_wrong(row, note, seed=None):
    script = f"cluster stage={row.stage} {note.settings}\n{note.run}{note.broken}"
    if row.under is not None:
        has_needs = row.made(checked(config_of(validated(script))))
        assert has_needs != note.without_needs, row.needs
    if note.breaks_nothing:
        assert_passes(script, seed)
    else:
        assert_breaks(script, row.guarantee, seed)


def assert_is_fixed(row, note, seed=None):
    cluster = f"cluster stage={row.fixed_in} {note.fixed_settings}"
    assert_passes(f"{cluster}\n{note.run}{note.fixed}check {row.guarantee}", seed)


def test_each_note_has_a_scenario_and_each_scenario_a_note():
    assert [row for row in ROWS if not any(note.is_about(row) for note in NOTES)] == []
    assert [note.says for note in NOTES if not any(map(note.is_about, ROWS))] == []


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("row", "note"), CASES)
def test_what_the_note_says_goes_wrong(row, note):
    assert_goes_wrong(row, note)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("row", "note"), [case for case in CASES if case.values[0].fixed_in])
def test_the_stage_that_it_names_fixes_that(row, note):
    assert_is_fixed(row, note)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("row", "note"), [case for case in CASES if "seed=" not in case.values[1].settings])
@each_seed(5, fixed=(2,))
def test_the_note_is_no_luck_of_one_seed(row, note, seed):
    assert_goes_wrong(row, note, seed)
    if row.fixed_in:
        assert_is_fixed(row, note, seed)


# -- what has changed since the last chapter -------------------------------------------------------

LATER_STAGES = [stage.number for stage in STAGES if stage.number >= FIRST_STAGE]


@pytest.mark.parametrize("stage", LATER_STAGES)
def test_go_further_shows_the_changes_and_folds_the_whole_table(stage):
    text = FURTHER_PAGES[stage - 1].read_text(encoding="utf-8")
    assert PLACE.findall(text) == [changes(stage)], "run `make generated-reference`"
    fold = text.partition("The whole table of faults")[2].partition("</details>")[0]
    assert f"$ kvlab stages {stage} --claims" in fold


def survived(stage):
    """Return the faults of each guarantee, with the usual settings. None: it isn't promised."""
    return {row.guarantee: row.under and set(row.under) for row in reversed(promises_of(stage))}


def after(said, before):
    """Read a cell as a student would: return what the promise survives, given what it survived before."""

    def faults(text):
        return {fault for fault, word in WORDS.items() if word in text}

    if said == "no longer promised":
        return None
    if re.match("now survives (all but|every fault)", said):
        return set(Fault) - faults(said)
    if said.startswith("now survives only"):
        return faults(said)
    gained, _, lost = said.partition("no longer")
    return (before | faults(gained)) - faults(lost)


@pytest.mark.parametrize("stage", LATER_STAGES)
def test_the_last_table_and_the_changes_add_up_to_this_table(stage):
    old, new = survived(stage - 1), survived(stage)
    read = {guarantee: old.get(guarantee) for guarantee in new}
    for guarantees, said in re.findall(r"^\| (`.+`) \| (.+) \|$", changes(stage), re.MULTILINE):
        for guarantee in re.findall("`(.+?)`", guarantees):
            read[guarantee] = after(said, read[guarantee])
            assert read[guarantee] != old.get(guarantee), "it hasn't changed"
    assert read == new


def test_a_change_names_the_settings_that_it_needs_unless_they_are_the_usual_ones():
    assert re.findall("with (.+) \\|", changes(5)) == ["`read-write-back=on`"]
    assert "with" not in changes(9)
