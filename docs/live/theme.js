// Next to each block of code, the theme adds a <nav> with one button. Readers who jump from one part of a page to the next
// would stop at all of them.
const quiet = () => document.querySelectorAll("nav.md-code__nav:not([role])").forEach((nav) => nav.setAttribute("role", "none"));
quiet();
new MutationObserver(quiet).observe(document.querySelector("article"), { childList: true, subtree: true });

// A keyboard needs the focus to scroll a wide block of code. On a touch screen, the theme takes that away.
const reach = (entries) => {
  for (const { target } of entries) if (target.scrollWidth > target.clientWidth && !target.hasAttribute("tabindex")) target.tabIndex = 0;
};
const resized = new ResizeObserver(reach), changed = new MutationObserver(reach);
for (const code of document.querySelectorAll("article pre > code")) {
  resized.observe(code);
  changed.observe(code, { attributeFilter: ["tabindex"] });
}

// On paper, the theme unfolds everything. The style sheet hides the answers, and finds them by this class.
for (const summary of document.querySelectorAll("summary"))
  if (summary.textContent.trim() === "Answer") summary.parentElement.classList.add("kv-answer");
