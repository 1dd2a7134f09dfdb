// Completion of names, also after `self.` and `kvlab.`. kvlab/web/publish/completions.py lists those of kvlab and of
// Python when the site is built.
import { element } from "../../game/elements.js";
import { loadAce } from "./load.js";
import { membersAtCursor } from "./members.js";
import { namesAtCursor } from "./names.js";
import { onlyCode, textToCursor } from "./python-lines.js";

const ATTRIBUTE = /(?:^|[^\w.])(self|kvlab)\.\w*$/;
const NAME = /(?:^|[^\w.])[A-Za-z_]\w*$/;
/** Here, the reader makes up a new name, or names a module. */
const NEW_NAME = /(?:\b(?:def|class|as)\s+|\b(?:for|lambda)\s[\w\s,()]*|^\s*(?:import|from)\s.*)$/;
const LETTERS_MIN = 2; // before the list of plain names opens by itself

function entriesAtCursor(editor, prefix, known) {
  const code = onlyCode(`${textToCursor(editor)}x`); // the letter shows whether a name can stand here
  const owner = code.match(ATTRIBUTE)?.[1];
  if (owner) return owner === "self" ? membersAtCursor(editor, known.node) : known.kvlab;
  const line = code.slice(code.lastIndexOf("\n") + 1);
  const isNew = NEW_NAME.test(line.replace(/\w*$/, "").replace(/.*\sin\s/, ""));
  if (!NAME.test(line) || isNew || (editor.completer.autoShown && prefix.length < LETTERS_MIN)) return [];
  const own = namesAtCursor(editor).map((entry) => ({ ...entry, isOwn: true }));
  return [...own, ...known.python.filter(({ name }) => !own.some((entry) => entry.name === name))];
}

/** The list may cut the help short, so the tooltip of the selected entry repeats it. */
function asCompletion({ name, help, usage, isOwn }) {
  const docHTML = element("div", "", element("b", "", usage), element("div", "", help)).innerHTML;
  const score = isOwn ? 2 : 1;
  return {
    value: name,
    meta: help,
    docHTML: usage === name ? "" : docHTML,
    score: name.startsWith("_") ? 0 : score,
  };
}

/** Return the name that is selected in the list, if that's still open. The list may be one key behind. */
function selectedName(completer) {
  completer.updateCompletions(true);
  return completer.activated && completer.popup.getData(completer.popup.getRow())?.value;
}

/** After all of `self.me` or `break`, the reader wants a new line, unless they have moved to a longer name. */
function isTypedOut({ completions: { filterText, filtered }, popup }, selected) {
  return (
    selected === filterText || (popup.getRow() === 0 && filtered.some(({ value }) => value === filterText))
  );
}

/** The keys that insert the selected name. If one returns false, the key does what it usually does. */
const KEYS = {
  Tab: ({ completer }) => Boolean(selectedName(completer)) && completer.insertMatch(),
  Return({ completer }) {
    const name = selectedName(completer);
    if (name && !isTypedOut(completer, name)) return completer.insertMatch();
    completer.detach();
    return false;
  },
};

export async function addCompletion(editor) {
  const [names] = await Promise.all([
    fetch(new URL("completions.json", import.meta.url)).then((found) => found.json()),
    loadAce("ext-language_tools"),
  ]);
  const source = {
    triggerCharacters: ["."],
    getCompletions: (_editor, _session, _position, prefix, answer) =>
      answer(null, entriesAtCursor(editor, prefix, names).map(asCompletion)),
  };
  editor.setOptions({ enableBasicAutocompletion: [source], enableLiveAutocompletion: true });
  const { completer } = editor;
  completer.exactMatch = true; // by default, Enter after a new name such as `self.sent` would write `self.send_hint`
  completer.parentNode = editor.container.parentNode;
  completer.keyboardHandler.bindKeys(KEYS);
  // Ace opens no new list while one is open, so the list for `self` has to close before the dot.
  editor.commands.on("exec", ({ command, args }) => {
    if (command.name === "insertstring" && /\W/.test(args)) completer.detach();
  });
}
