"""A case's game on the reader's repair, and their attack on it."""

import pytest

from kvlab.game.controller import solved
from kvlab.game.own_code.level_controller import NOT_SAVED
from tests.cases.repairs import RIGHT
from tests.game.repairing import table as table
from tests.game.repairing import wrong_errands

pytestmark = pytest.mark.long

GET = "        if key in self.cache:\n"
COMMENT = [(GET, f"        # not yet\n{GET}")]
COUNTS = RIGHT["stale-cache"]["counts the forgets"]
RENAMED = [("self.read,", "self.fetch,"), ("def read(", "def fetch(")]
READ, WRITE = "begin get cart:42 via n2 as ben", "begin put cart:42 bread via n1 as ann"


def ids(view):
    return [offer.id for offer in view.offers]


def test_one_key_runs_the_same_moves_on_your_file(table):
    game = table(RIGHT["two-disks"]["skips repeats"], "two-disks")
    views = [game.choose(offer) for offer in ("begin put cart:8 milk via n3 as ann", "mine", "mine")]
    assert [view.whose for view in views] == ["the original", "your repair", "the original"]
    assert [sum(bool(card.values) for card in view.picture.servers) for view in views] == [2, 3, 2]
    assert [view.code.yours for view in views] == [(), (25,), ()]
    assert 25 in views[1].picture.ran.lines
    assert not game.play.has_beaten_yours


def test_only_a_win_against_the_starter_is_saved(table):
    game = table(COMMENT)
    view = game.choose("mine", *game.level.solution)
    assert (view.phase, view.saved, game.wins, game.play.has_beaten_yours) == ("won", NOT_SAVED, [], True)
    assert view.text != game.level.why
    assert (game.choose("mine").saved, game.wins) == ("Saved.", [solved(game.level).scenario()])


def test_look_at_the_other_code_loses_no_move(table):
    game = table(RENAMED)
    view = game.choose(*game.level.solution, "mine")
    assert (view.moves, view.notice) == (4, "With this code, move 5 isn't possible, so you go on from there.")
    assert (game.choose("mine").phase, len(game.wins)) == ("won", 1)


def test_message_with_a_new_name_waits_in_place_of_the_old_one(table):
    view = table(RENAMED).choose("mine", READ)
    assert "deliver fetch from n2 to n1" in ids(view)
    assert "It has no message read_ok" in view.rule


def test_message_that_a_repair_only_adds_arrives_at_once(table):
    ping = "        await self.call(DATABASE, self.ping)\n"
    view = table(
        [
            (GET, ping + GET),
            ("    async def read(", "    async def ping(self):\n        pass\n\n    async def read("),
        ]
    ).choose("mine", READ)
    assert ids(view) == [WRITE, "deliver read_ok from n1 to n2"]
    assert view.rule.endswith("Messages for ping arrive at once.")


def test_repair_may_lack_what_the_cards_show(table):
    game = table()
    game.piece.write_text(game.of.starter_text.replace("self.cache", "self.known"))
    view = game.choose("mine", READ)
    assert (view.whose, view.moves, view.picture.servers[1].decides) == ("your repair", 1, None)
    assert view.rule.endswith("It starts without self.cache.")


@pytest.mark.parametrize(
    ("name", "has_roles"), [("skips repeats", True), ("has 15 slots", False), ("deals as Riak does", False)]
)
def test_cards_name_their_slots_only_while_those_are_the_starters(table, name, has_roles):
    view = table(RIGHT["two-disks"][name], "two-disks").choose("mine")
    assert bool(view.picture.servers[0].role) == has_roles


@pytest.mark.parametrize(
    ("edits", "why"),
    [
        ([], "You haven't changed stale_cache.py yet."),
        ([(GET, "        if key\n")], "stale_cache.py, line 26: Python"),
        ([("self.cache = {}", "self.cache = nope")], "line 16: NameError"),
        ([("self.store[key] = value", "1 / 0")], "line 38: ZeroDivisionError"),  # in the level's setup
        (None, "can't read stale_cache.py"),
    ],
)
def test_file_that_cant_run_leaves_you_with_the_starter(table, edits, why):
    game = table(edits or [])
    if edits is None:
        game.piece.unlink()
    view = game.choose(READ, "mine")
    assert (view.whose, view.moves) == ("the original", 1)
    assert why in view.notice
    assert game.choose(WRITE).notice == ""


def test_your_file_runs_only_when_you_ask(table, capsys):
    game = table([("import kvlab\n", "import kvlab\nprint('it runs')\n")])
    assert game.choose(*game.level.solution).phase == "won"
    assert capsys.readouterr().out == ""
    game.choose("mine")
    assert "it runs" in capsys.readouterr().out


def test_error_ends_the_game_and_keeps_no_promise(table):
    game = table([(GET, f"        1 / 0\n{GET}")])
    view = game.choose("mine", READ)
    assert (view.phase, ids(view)) == ("failed", ["back", "retry"])
    assert "line 26: ZeroDivisionError" in view.text
    assert game.choose("back").phase == "playing"
    game.play.try_attack()
    assert "line 26: ZeroDivisionError" in game.choose().notice


def test_next_choice_after_a_save_loads_the_file_and_makes_no_move(table):
    game = table(COMMENT)
    game.choose("mine", READ)
    game.save(COUNTS)
    view = game.choose(WRITE)
    assert (view.moves, view.notice.startswith("stale_cache.py has changed")) == (1, True)
    assert view.code.yours != (26,)
    assert game.choose(WRITE).moves == 2
    game.save([(GET, "        if key\n")])
    assert game.choose("undo").whose == "the original"


def test_tips_are_only_for_the_starter(table):
    assert table(COMMENT).choose("mine", "hint").hint == ""


@pytest.mark.parametrize(
    ("edits", "phase", "banner", "wrong"),
    [
        (COUNTS, "replay", "With your repair, your attack fails.", []),
        (COMMENT, "failed", "Your attack also works on your repair.", [("Ben", "read milk")]),
    ],
)
def test_win_leads_to_your_attack_on_your_repair(table, edits, phase, banner, wrong):
    game = table(edits)
    assert ids(game.choose(*game.level.solution))[0] == "attack"
    assert (game.choose().main, game.choose().is_finished) == ("attack", False)
    view = game.choose("attack", "last")
    assert (view.outcome, view.main, view.is_finished) == ("loss" if wrong else "win", "", True)
    assert (view.whose, view.phase, view.banner, wrong_errands(view)) == ("your repair", phase, banner, wrong)
    assert game.choose("undo").banner == f"Your attack on your repair: step {view.moves - 1} of {view.moves}"
    assert (game.choose("resume").phase, len(game.wins)) == ("won", 1)


def test_win_offers_no_attack_on_an_unchanged_file(table):
    game = table()
    assert "attack" not in ids(game.choose(*game.level.solution))


def test_attack_whose_moves_dont_fit_says_so(table):
    game = table(RENAMED)
    game.play.try_attack()
    assert game.choose("last").text.startswith("1 of its moves didn't fit")


def test_attack_is_the_saved_win_or_else_ours(table):
    ours = solved(table().level).scenario()
    n3 = "deliver forget from n1 to n3\n"
    for saved, banner, remark in [
        (ours, "Your attack", "From the start"),
        ("", "Our attack", "You have no saved win"),
        (ours.partition(n3)[0], "Our attack", "What you have saved isn't a win"),
        (ours.replace("stale_cache.py", "other.py"), "Our attack", "What you have saved isn't a win"),
        ("no scenario", "Our attack", "What you have saved isn't a win"),
    ]:
        game = table(COUNTS, saved_win=saved)
        game.play.try_attack()
        view = game.choose()
        assert (view.banner.startswith(banner), view.picture.said.startswith(remark)) == (True, True), saved
