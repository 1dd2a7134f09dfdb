"""A script that times what a click changes in a page."""

TIMED = """async (act, part, changed, moment) => {
    const frame = () => new Promise(requestAnimationFrame), FRAME_MS = 1000 / 60;
    await new Promise((resolve) => setTimeout(resolve, 400)); // a reader looks before the next click
    await frame();
    await new Promise((resolve) => setTimeout(resolve, moment * FRAME_MS));
    const drawn = new Promise((resolve) => {
        const watcher = new MutationObserver(() => changed() && resolve(watcher.disconnect()));
        watcher.observe(part, { subtree: true, childList: true, attributes: true });
    });
    const began = performance.now();
    act();
    await drawn;
    await frame();
    await new Promise((resolve) => setTimeout(resolve)); // the frame is painted
    return performance.now() - began;
}"""
"""Return the milliseconds from an act to the frame that shows its change."""
