"""What a reader does on the page of the exercises."""

from __future__ import annotations

from re import Pattern

from playwright.sync_api import Download, Locator, Page, expect

PATIENCE_MS = 100_000
"""Time for Python to load and check on a busy machine."""

FILL = """() => {
    for (let text = "x".repeat(1 << 20), i = 0; text; )
        try { localStorage.setItem(`other-${i++}`, text) } catch { text = text.slice(0, text.length >> 1) }
}"""
"""Fills the browser's storage."""

CAN_INTERRUPT = """async (solution) => {
    const slowLine = "        sum(range(1_000_000))\\n";
    const text = solution.replace("        self.index(key)\\n\\n    def index", (end) => slowLine + end);
    if (text === solution) throw new Error("the solution no longer has the line to slow down");
    const { checker } = document.querySelector("kv-exercise");
    const request = { design: { chapter: "mydb-9", text }, part: "is_quiet_with_many_carts/0" };
    const hear = () => checker.ask("solution", { chapter: "mydb-1" });
    return (await checker.attempt("run_part", request, { hear })) === null && checker.hasTokens;
}"""
"""Begins a long part on this file of chapter 9, and returns whether another request has ended it.

Each write gets slower. Otherwise, a fast machine ends the part before its worker looks at the token."""


def open_exercise(page: Page, chapter: int) -> None:
    page.goto(f"exercises/?chapter={chapter}")
    says(page, "Ready")


def open_page(page: Page, path: str) -> None:
    """Wait only for the editor, and not for Python."""
    page.goto(path)
    expect(button(page, "Reset my code")).to_be_enabled(timeout=PATIENCE_MS)


def says(page: Page, text: str | Pattern[str]) -> None:
    expect(page.locator(".kv-said:visible:not(kv-running *, .kv-room *)")).to_contain_text(
        text, timeout=PATIENCE_MS
    )


def button(page: Page, name: str) -> Locator:
    return page.get_by_role("button", name=name, exact=True)


def headline(page: Page) -> Locator:
    return page.locator(".kv-run-headline")


def server(page: Page, name: str) -> Locator:
    """Return a server in Run's picture."""
    return page.locator(f".kv-live [data-node={name}]")


def traced(page: Page) -> None:
    """Wait for a design's verdict, and then for its trace."""
    expect(page.locator(".kv-check-progress > *, .kv-pane[aria-busy]")).to_have_count(0, timeout=PATIENCE_MS)


def marked_lines(page: Page) -> list[int]:
    """Return the lines that the editor marks as having led to a failure."""
    editor = "document.querySelector('kv-exercise, kv-workbench').editor"
    markers = page.evaluate(
        f"Object.values({editor}.session.getMarkers()).map((one) => [one.clazz, one.range?.start.row])"
    )
    return sorted(row + 1 for kind, row in markers if kind in ("kv-marked-line", "kv-wrong-line"))


def downloaded(page: Page) -> Download:
    with page.expect_download() as download:
        button(page, "Download my work").click()
    return download.value


def write(page: Page, text: str) -> None:
    """Replace everything in the editor, as a reader who pastes."""
    page.get_by_role("textbox", name="Your code").focus()
    page.keyboard.press("ControlOrMeta+a")
    page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    page.evaluate("text => navigator.clipboard.writeText(text)", text)
    page.keyboard.press("ControlOrMeta+v")  # `insert_text` would lay out the text again for each line


def written(page: Page) -> str:
    editor = "document.querySelector('kv-exercise, kv-workbench')?.editor"
    page.wait_for_function(f"Boolean({editor})", timeout=PATIENCE_MS)  # it loads after the rest of the page
    text: str = page.evaluate(f"{editor}.getValue()")
    return text
