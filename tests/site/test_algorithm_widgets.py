"""Readers use the figures without a cluster. Their recordings have all answers, so they need no engine."""

from __future__ import annotations

from playwright.sync_api import Locator, Page, expect

PATIENCE_MS = 30_000
"""Time for a page to react on a busy machine."""


def open_figure(page: Page, chapter: str, name: str) -> Locator:
    """Open a lesson on a phone, and return its figure."""
    page.set_viewport_size({"width": 360, "height": 800})
    page.emulate_media(reduced_motion="reduce")
    page.goto(f"chapters/{chapter}/lesson/", wait_until="domcontentloaded")
    figure = page.locator(f'[data-figure="{name}"]')
    expect(figure.locator(".kv-said")).not_to_be_empty(timeout=PATIENCE_MS)
    assert page.evaluate("document.documentElement.scrollWidth") <= 360
    return figure


def press(figure: Locator, *parts: str) -> None:
    """Press parts of the picture, as the keyboard does: a pointer might hit what lies on them."""
    for part in parts:
        figure.locator(f'[data-press="{part}"]').press("Enter")


def says(figure: Locator, text: str) -> None:
    """Wait for this sentence. Whatever a figure says, the page below it doesn't move."""
    expect(figure.locator(".kv-said")).to_contain_text(text, timeout=PATIENCE_MS)
    assert figure.evaluate("figure => (figure.tall ??= figure.offsetHeight) === figure.offsetHeight")


def test_a_fourth_product_empties_a_cache_for_three(quiet_page: Page) -> None:
    figure = open_figure(quiet_page, "01_hashmap", "three_slots")
    press(figure, "milk", "bread", "eggs", "milk")
    says(figure, "Milk is in the cache")
    figure.get_by_label("Sell butter too").check()
    press(figure, "butter")
    says(figure, "the cache forgot what was used longest ago: bread")


def test_a_fifth_server_moves_fewer_keys_on_the_ring(quiet_page: Page) -> None:
    figure = open_figure(quiet_page, "03_ring", "moved_keys")
    figure.get_by_role("button", name="Add a server").click()
    says(figure, "8,053 keys moved to another server")
    figure.get_by_role("button", name="Now on a ring").click()
    says(figure, "2,019 keys moved, all of them to n5")
    figure.get_by_role("button", name="Start over").click()
    says(figure, "Guess first")


def test_one_token_each_is_unfair_and_many_are_fair(quiet_page: Page) -> None:
    figure = open_figure(quiet_page, "03_ring", "virtual_nodes")
    says(figure, "n1 owns 78% of the ring")
    figure.get_by_role("slider").press("End")
    says(figure, "That's nearly fair")


def test_two_dead_servers_lose_a_cart_unless_the_store_places_it(quiet_page: Page) -> None:
    figure = open_figure(quiet_page, "04_replication", "three_copies")
    press(figure, "token 0", "token 1", "token 2", "server n3", "server n4")
    says(figure, "Ann's cart is lost")
    figure.get_by_role("button", name="Let the store place them").click()
    press(figure, "server n3", "server n4")
    says(figure, "n2 still has Ann's cart")


def test_the_third_copy_goes_to_the_next_server_without_one(quiet_page: Page) -> None:
    figure = open_figure(quiet_page, "04_replication", "three_copies")
    press(figure, "token 0", "token 1", "token 4")
    says(figure, "There's a token before that one")
    press(figure, "token 3")
    says(figure, "The third copy goes to n2")


def test_stickers_can_be_dragged_and_two_and_two_share_a_replica(quiet_page: Page) -> None:
    figure = open_figure(quiet_page, "05_quorum", "overlap")
    for sticker, replica in enumerate(["n1", "n2", "n2", "n3"]):
        place = figure.locator(f'[data-press="replica {replica}"]')
        figure.locator(f'[data-press="sticker {sticker}"]').drag_to(place, force=True)
    says(figure, "n2 has the bread and answers, so Ann sees it")
    figure.get_by_role("radiogroup", name="W:").get_by_role("radio", name="1").press("Space")
    press(figure, "replica n1", "replica n2", "replica n3")
    says(figure, "Ann's bread is missing")
    expect(figure.get_by_text("no bread")).to_be_visible()


def test_a_rumor_reaches_ten_thousand_servers(quiet_page: Page) -> None:
    quiet_page.clock.install()
    figure = open_figure(quiet_page, "07_gossip", "rumor")
    for _ in range(3):
        figure.get_by_role("button", name="10 servers").click()
    figure.get_by_role("button", name="Start a rumor").click()
    quiet_page.clock.run_for(20_000)
    says(figure, "All 10,000 servers know after 11 rounds")


def test_the_reader_goes_down_two_trees_to_the_changed_key(quiet_page: Page) -> None:
    figure = open_figure(quiet_page, "09_merkle", "trees")
    press(figure, "0 0")
    says(figure, "Now change a key")  # there is no hash to click yet
    figure.get_by_role("button", name="Change one key").click()
    for level in range(4):
        figure.locator(f'.kv-differs[data-press^="{level} "]').press("Enter")
    says(figure, "Found: key:4711. You compared 49 hashes")
    figure.get_by_role("button", name="Wipe one side").click()
    press(figure, "0 0")
    says(figure, "4,369 hashes")
    figure.get_by_role("button", name="Start over").click()
    says(figure, "Now change a key")


def test_a_lecturer_shows_the_question_first_and_then_each_step(quiet_page: Page) -> None:
    figure = open_figure(quiet_page, "03_ring", "moved_keys")
    quiet_page.set_viewport_size({"width": 1280, "height": 720})
    figure.get_by_role("button", name="Present").click()
    question, picture = figure.get_by_text("Add a server. How many"), figure.locator("canvas").first
    expect(question).to_be_visible()
    expect(picture).to_be_hidden()
    for sentence in ("Guess first", "8,053 keys moved", "2,019 keys moved"):
        quiet_page.keyboard.press("ArrowRight")
        expect(picture).to_be_in_viewport(ratio=1)
        says(figure.locator("kv-keys"), sentence)
    quiet_page.keyboard.press("Escape")
    expect(figure.get_by_role("button", name="Present")).to_be_focused()


def test_phone_shows_the_trees_question_button_and_top_hash_together(quiet_page: Page) -> None:
    trees = open_figure(quiet_page, "09_merkle", "trees")
    trees.get_by_role("button", name="Change one key").click()
    trees.locator("kv-trees").evaluate("trees => trees.scrollIntoView()")
    for shown in ".kv-task", ".kv-main", ".kv-said", ".kv-differs":
        expect(trees.locator(shown).first).to_be_in_viewport(ratio=0.95)
