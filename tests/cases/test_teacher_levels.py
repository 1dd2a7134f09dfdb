"""A teacher's level that `kvlab check` accepts can be played, with each move that it offers."""

import shutil

import pytest

from kvlab.course.catalog import find_exercise
from kvlab.course.progress import current_exercise
from kvlab.errors import UserError
from kvlab.game import validate_case
from kvlab.game.controller import GameController, solved
from kvlab.game.level import level_of
from tests.cases.fixtures import LEVEL, SOLUTION, STARTER, WITH_LEVEL, kvlab, put, teachers
from tests.cases.fixtures import mine as mine
from tests.game import builtin_levels

FOUL = LEVEL.replace('"linearizable"', '"linearizable", forbids = ["restart"]') + 'may.kill.nodes = ["n3"]'


def with_cure(cluster):
    return f'{LEVEL}cure = {{ name = "it", text = "It helps.", cluster = "{cluster}" }}'


def played(of, *offers):
    play = GameController(level_of(of))
    for offer in offers:
        assert offer in [one.id for one in play.view().offers]
        play.choose(offer)
    return play.view()


@pytest.mark.long
@pytest.mark.parametrize(
    ("level", "why"),
    [
        (LEVEL + '[may]\nadd = { nodes = ["n4"] }', "line 11: add: only a chapter's level"),
        (LEVEL + '[may]\nelect = { nodes = ["n2"] }', "line 11: elect: only a chapter's level"),
        (LEVEL.replace("ben = ", '"Иван" = '), "line 9: customers: .* Latin letters .* Иван"),
        (with_cure("nodes=many"), "line 11: cure: in `cluster"),
    ],
    ids=["add", "elect", "name", "cure"],
)
def test_level_that_cannot_work_is_refused_when_it_is_read(level, why):
    with pytest.raises(UserError, match=f"level.toml, {why}"):
        level_of(teachers(WITH_LEVEL, level=level))


@pytest.mark.long
@pytest.mark.parametrize(
    ("level", "why"),
    [
        (FOUL, "`restart n3` fails: in this attack, no node may restart"),
        (
            LEVEL.replace('["del seat:1 via n1"]', '[["del seat:1 via n1", "put seat:1 a via n1 ttl=1s"]]'),
            "ttl",
        ),
        (with_cure("stage=1"), "its cure fails"),
        (with_cure("stage=gone.py"), "there is no file"),
    ],
    ids=["a move behind another", "an errand", "cure", "the cure's file"],
)
def test_check_tries_the_moves_that_the_solution_leaves_out(level, why):
    said, is_fit = validate_case.proofread_level(teachers(WITH_LEVEL, level=level))
    assert (is_fit, why in said) == (False, True), said


@pytest.mark.long
def test_check_refuses_a_request_that_the_starter_has_no_method_for():
    starter = STARTER.replace("def delete", "def free")
    said, is_fit = validate_case.proofread_level(teachers(WITH_LEVEL, starter))
    assert (is_fit, "has no `delete`" in said) == (False, True), said


@pytest.mark.long
def test_move_that_fails_says_so_and_the_game_goes_on():
    of = teachers(WITH_LEVEL, level=FOUL)
    view = played(of, "kill n3", "restart n3")
    assert (view.moves, "no node may restart" in view.picture.said) == (1, True)
    view = played(of, "kill n3", "restart n3", *level_of(of).solution)
    assert (view.phase, "restart" in view.picture.said) == ("won", False)


@pytest.mark.long
def test_game_that_ends_with_all_servers_dead_is_lost():
    asks = STARTER.replace("return self.store.get(key)", 'await self.call("n1", self.drop, key)')
    level = LEVEL + 'inbox = ["drop"]\nmay.kill = { nodes = ["n1", "n2", "n3"], times = 3 }'
    moves = "begin get seat:1 via n2 as ben", "menu kill", "kill n1", "menu kill", "kill n3", "kill n2"
    assert played(teachers(WITH_LEVEL, asks, level), *moves).phase == "lost"


@pytest.mark.long
def test_cure_without_a_stage_runs_the_starter_with_its_settings():
    of = teachers(WITH_LEVEL, level=with_cure("nodes=4"))
    view = played(of, *level_of(of).solution, "cure")
    assert (view.phase, len(view.picture.servers)) == ("cure", 4)
    assert "also wins against the cure" in validate_case.proofread_level(of)[0]


@pytest.mark.long
def test_handout_without_the_cures_file_only_tells_of_the_cure():
    put("../teacher/fixed.py", SOLUTION)
    of = teachers(WITH_LEVEL, level=with_cure("stage=fixed.py nodes=3"))
    solution = level_of(of).solution
    assert played(of, *solution, "cure").phase == "cure"
    said, is_fit = validate_case.proofread_level(of)
    assert (is_fit, "doesn't have fixed.py" in said, "also wins" in said) == (True, True, False)
    kvlab("reset ../teacher/seats.toml")
    shutil.rmtree("../teacher")
    view = played(find_exercise(current_exercise.resolved("seats")), *solution)
    assert ([offer.id for offer in view.offers], view.text.endswith("It helps.")) == (["retry"], True)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    "key", [name for name in builtin_levels.ALL if not builtin_levels.level(name).may.look]
)
def test_each_move_of_our_levels_works(key):
    """The trees have a thousand moves, which differ only in a number."""
    level = builtin_levels.level(key)
    offered = {move.line for position in solved(level).positions for move in position.moves}
    assert validate_case.try_each_move(level) >= len(offered)


@pytest.mark.long
def test_message_that_the_setup_leaves_in_flight_can_be_delivered():
    hasty = STARTER.replace("await self.each(self.nodes, self.keep,", 'self.send("n2", self.keep,')
    of = teachers(WITH_LEVEL, hasty, LEVEL + 'inbox = ["keep"]')
    assert played(of, "deliver keep from n1 to n2").picture.servers[1].values == ("ann",)


@pytest.mark.long
def test_cure_with_its_own_file_shows_that_code_on_the_servers_of_the_case():
    put("../teacher/fixed.py", SOLUTION)
    of = teachers(WITH_LEVEL, level=with_cure("stage=fixed.py"))
    view = played(of, *level_of(of).solution, "cure")
    assert (view.code.file, len(view.picture.servers)) == ("fixed.py", 3)


@pytest.mark.long
def test_cure_that_crashes_is_no_cure():
    put("../teacher/fixed.py", SOLUTION.replace("had = key", "had = kye"))
    said, is_fit = validate_case.proofread_level(teachers(WITH_LEVEL, level=with_cure("stage=fixed.py")))
    assert (is_fit, "its cure fails" in said, "kye" in said) == (False, True, True)
