// The editor for a reader's Python: Ace, in the book's colors.
const NEED_MORE_FILES = ["find", "replace", "showSettingsMenu", "openCommandPalette", "openCommandPallete"];
const FONT_SIZES = [14, 13, 12];
const GUTTER_LETTERS = 3, MARGINS_PX = 60; // the line numbers, the room around them, and a scroll bar

/** Load the editor. It's a classic script, which leaves its name in the page. */
export function loadEditor() {
  const load = (name) =>
    new Promise((resolve, reject) => {
      const script = document.createElement("script");
      Object.assign(script, { src: new URL(`../vendor/${name}`, import.meta.url).href, onload: resolve });
      script.onerror = () => reject(new Error("The editor didn't load. Reload the page to try again."));
      document.head.append(script);
    });
  return load("ace.js").then(() => load("mode-python.js")).then(() => load("ext-searchbox.js"));
}

/** Return an editor in this element. Ctrl-Enter calls `run`. */
export function editorIn(place, run) {
  const editor = ace.edit(place, {
    mode: "ace/mode/python",
    enableKeyboardAccessibility: true, // Tab passes by, unless the reader has pressed Enter
    textInputAriaLabel: "Your code",
    fontFamily: "var(--md-code-font-family, monospace)",
    fontSize: innerWidth < 600 ? 12 : 14,
    showPrintMargin: false,
    wrap: true, // a tablet is narrower than our lines
    useWorker: false,
  });
  editor.renderer.setTheme({ cssClass: "kv-ace", cssText: "" }); // its colors are in exercises.css
  editor.commands.removeCommands(NEED_MORE_FILES);
  editor.commands.addCommand({ name: "run", bindKey: { win: "Ctrl-Enter", mac: "Command-Enter|Ctrl-Enter" }, exec: run });
  editor.on("change", ({ start, end }) => start.row !== end.row && mark(editor, 0)); // the lines have moved
  return editor;
}

/** Use the largest font in which no line of this text wraps, whenever the editor's width changes. Or else the smallest. */
export function fitFont(editor, text) {
  const { renderer, container } = editor,
    longest = Math.max(...text.split("\n").map((line) => line.length));
  function fit() {
    const letter = renderer.characterWidth / Number.parseFloat(editor.getFontSize()); // its width in a font of 1px
    if (!letter || !container.clientWidth) return; // it's hidden
    const fits = (size) => (longest + GUTTER_LETTERS) * letter * size + MARGINS_PX <= container.clientWidth;
    editor.setFontSize(FONT_SIZES.find(fits) ?? FONT_SIZES.at(-1));
  }
  renderer.updateFontSize();
  fit();
  new ResizeObserver(() => requestAnimationFrame(fit)).observe(container);
}

/** Mark a line that fails, and show it. A line of the type "info" has only run. Line 0 removes the mark. */
export function mark(editor, line, text, type = "error") {
  const { session } = editor;
  session.removeMarker(editor.wrongLine);
  session.setAnnotations(line ? [{ row: line - 1, column: 0, text, type }] : []);
  if (!line) return;
  editor.wrongLine = session.addMarker(new ace.Range(line - 1, 0, line - 1, 1), type === "error" ? "kv-wrong-line" : "kv-cited-line", "fullLine");
  editor.scrollToLine(line, true, true);
}
