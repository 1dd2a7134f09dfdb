// Keeps the reader's place in a page. Figures, games and editors grow while they load, so the browser's own attempt ends in
// another section.

/** Return the key of this page's place. The query is part of it, because it chooses a level or an exercise. */
const placeKey = () => `kvlab-place ${location.pathname}${location.search}`;

/** Return what the address names. On a phone, that's the game itself, because its heading would push the moves out of sight. */
function named() {
  const heading = document.getElementById(location.hash.slice(1));
  return (heading?.id === "break-it" && innerWidth < 600 && document.querySelector("kv-game")) || heading;
}

/** Return the last heading that the reader has scrolled past, and how far. */
function placeIn(article) {
  const heading = [...article.querySelectorAll(":is(h1, h2, h3)[id]")].findLast((one) => one.getBoundingClientRect().top < innerHeight / 2);
  return heading && { id: heading.id, top: heading.getBoundingClientRect().top };
}

/** Return where the reader was, if they have come back or reloaded. */
function earlierPlace() {
  if (performance.getEntriesByType("navigation")[0]?.type === "navigate") return null;
  try {
    return JSON.parse(sessionStorage.getItem(placeKey()));
  } catch {
    return null; // the browser allows no storage
  }
}

/** Go to the reader's place again whenever the page grows, until they move themselves. */
export function keepPlace(article) {
  const earlier = earlierPlace(), heading = earlier && document.getElementById(earlier.id);
  const goThere = heading ? () => scrollBy(0, heading.getBoundingClientRect().top - earlier.top) : () => named()?.scrollIntoView();
  const watcher = new ResizeObserver(goThere);
  watcher.observe(article);
  for (const event of ["wheel", "touchstart", "pointerdown", "keydown", "hashchange"]) addEventListener(event, () => watcher.disconnect(), { passive: true });
  article.ownerDocument.addEventListener("click", ({ target }) => {
    if (target.closest("a")?.hash === "#break-it") requestAnimationFrame(() => named()?.scrollIntoView());
  });
  addEventListener("pagehide", () => {
    try {
      sessionStorage.setItem(placeKey(), JSON.stringify(placeIn(article) ?? null));
    } catch (error) {
      console.info(`your place was not kept: ${error.message}`);
    }
  });
}
