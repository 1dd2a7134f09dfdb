// The editor for a reader's Python: Ace, in the book's colors.
import { loadAce } from "./editor/load.js";

/** Ace's commands that load a file. Their keys go to the browser, until editor/search.js binds the first two. */
const NEED_MORE_FILES = [
  "find",
  "replace",
  "gotoline",
  "modeSelect",
  "showSettingsMenu",
  "openCommandPalette",
  "openCommandPallete",
];
/** These know only the failure that `mark` shows. Next to a syntax error, they would say "Looks good!". */
const ERROR_COMMANDS = ["goToNextError", "goToPreviousError"];
const IDLE_MS = 1000; // the longest wait for an idle moment
const PHONE = matchMedia("(max-width: 599px)");
const fontSize = () => (PHONE.matches ? 12 : 14);

export async function loadEditor() {
  await loadAce("ace");
  await loadAce("mode-python");
}

/** Load the extensions once the page is idle. `engine` is the page's Python. */
export function extendEditor(editor, engine) {
  const load = () =>
    import("./editor/extensions.js")
      .then(({ addExtensions }) => addExtensions(editor, engine))
      .catch(console.info); // the editor works without them
  if (window.requestIdleCallback) requestIdleCallback(load, { timeout: IDLE_MS });
  else setTimeout(load); // Safari
}

/** Return an editor in this element. Ctrl-Enter calls `run`. */
export function editorIn(place, run) {
  const editor = ace.edit(place, {
    mode: "ace/mode/python",
    enableKeyboardAccessibility: true, // Tab passes by, unless the reader has pressed Enter
    textInputAriaLabel: "Your code",
    fontFamily: "var(--md-code-font-family, monospace)",
    fontSize: fontSize(),
    showPrintMargin: false,
    wrap: true, // a tablet is narrower than our lines
    useWorker: false,
  });
  editor.renderer.setTheme({ cssClass: "kv-ace", cssText: "" }); // its colors are in editor.css
  PHONE.addEventListener("change", () => editor.setFontSize(fontSize()));
  editor.commands.removeCommands([...NEED_MORE_FILES, ...ERROR_COMMANDS]);
  editor.commands.addCommand({
    name: "run",
    bindKey: { win: "Ctrl-Enter", mac: "Command-Enter|Ctrl-Enter" },
    exec: run,
  });
  editor.on("change", ({ start, end }) => start.row !== end.row && mark(editor, 0)); // the lines have moved
  return editor;
}

/** Fold the docstring at the top of the file. */
function foldIntroduction(editor, lines) {
  const end = lines.findIndex((line, row) => row && line.includes('"""'));
  if (!/^"""[^"]*$/.test(lines[0]) || end < 0) return;
  editor.session.addFold(" …", new ace.Range(0, lines[0].length, end, lines[end].length));
}

/** Go to an unwritten function: the one that the file says to start with, or the first. */
export function goToUnwritten(editor) {
  const lines = editor.getValue().split("\n");
  foldIntroduction(editor, lines);
  const start = editor.getValue().match(/Start with `(\w+)`/)?.[1];
  const unwritten = [...lines.keys()].filter((row) => lines[row].includes("raise NotImplementedError"));
  if (!unwritten.length) return;
  const headOf = (row) => lines.slice(0, row).findLastIndex((line) => /^ *(async )?def /.test(line));
  const first = unwritten.find((row) => lines[headOf(row)]?.includes(`def ${start}(`)) ?? unwritten[0];
  editor.gotoLine(first + 1, lines[first].search(/\S/), false);
  editor.renderer.updateFontSize(); // otherwise, it scrolls by the height that lines had before their style
  editor.scrollToLine(Math.max(0, headOf(first) - 1), false, false);
}

/** Mark a line, and scroll to it. */
export function mark(editor, line, text, type) {
  markInPlace(editor, line, text, type);
  if (line && !editor.isRowFullyVisible(line - 1)) editor.scrollToLine(line, true, true);
}

/** Mark a line that fails. A line of the type "info" has only run. Line 0 removes the mark. */
export function markInPlace(editor, line, text, type = "error") {
  const { session } = editor;
  session.removeMarker(editor.wrongLine);
  session.setAnnotations(line ? [{ row: line - 1, column: 0, text, type }] : []);
  if (!line) return;
  editor.wrongLine = session.addMarker(
    new ace.Range(line - 1, 0, line - 1, 1),
    type === "error" ? "kv-wrong-line" : "kv-cited-line",
    "fullLine",
  );
}
