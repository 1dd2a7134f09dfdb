"""What a player does in the game on a page."""

import json

from playwright.sync_api import Locator, Page, ViewportSize

from tests.site.exercise_page import PATIENCE_MS

PHONE: ViewportSize = {"width": 390, "height": 844}
IDLE = """() => {
    const game = document.querySelector("kv-game");
    return game?.ready && !game.busy && game.view.phase !== "searching";
}"""


def wait(page: Page) -> None:
    """Wait until Python has opened the level, has answered, and has ended its search."""
    page.wait_for_function(IDLE, timeout=PATIENCE_MS)


def offer(page: Page, name: str) -> Locator:
    return page.locator(f"[data-offer={json.dumps(name)}]:visible").first


def choose(page: Page, *offers: str) -> None:
    for name in offers:
        offer(page, name).click(force=True)
        page.wait_for_function("!document.querySelector('kv-game').busy", timeout=PATIENCE_MS)


def skip_to_the_end(page: Page) -> None:
    """Go to a replay's last step, and past the moment in which it ignores presses. Needs `clock.install`."""
    wait(page)
    choose(page, "last")
    page.clock.fast_forward(1000)
