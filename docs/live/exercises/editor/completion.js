// Completion after `self.` and `kvlab.`. kvlab/web/publish/completions.py lists kvlab's names when the site is built.
import { element } from "../../game/elements.js";
import { loadAce } from "./load.js";
import { membersAtCursor } from "./members.js";
import { onlyCode, textToCursor } from "./python-lines.js";

const ATTRIBUTE = /(?:^|[^\w.])(self|kvlab)\.\w*$/;

function entriesAtCursor(editor, names) {
  const owner = onlyCode(textToCursor(editor)).match(ATTRIBUTE)?.[1];
  if (!owner) return [];
  return owner === "self" ? membersAtCursor(editor, names.node) : names.kvlab;
}

/** The list may cut the help short, so the tooltip of the selected entry repeats it. */
function asCompletion({ name, help, usage }) {
  const docHTML = element("div", "", element("b", "", usage), element("div", "", help)).innerHTML;
  return { value: name, meta: help, docHTML, score: name.startsWith("_") ? 0 : 1 };
}

/** Return the name that is selected in the list, if that's still open. The list may be one key behind. */
function selectedName(completer) {
  completer.updateCompletions(true);
  return completer.activated && completer.popup.getData(completer.popup.getRow())?.value;
}

/** The keys that insert the selected name. If one returns false, the key does what it usually does. */
const KEYS = {
  Tab: ({ completer }) => Boolean(selectedName(completer)) && completer.insertMatch(),
  Return({ completer }) {
    const name = selectedName(completer);
    if (name && name !== completer.completions.filterText) return completer.insertMatch();
    completer.detach(); // after all of `self.me`, the reader wants a new line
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
    getCompletions: (_editor, _session, _position, _prefix, answer) =>
      answer(null, entriesAtCursor(editor, names).map(asCompletion)),
  };
  editor.setOptions({ enableBasicAutocompletion: [source], enableLiveAutocompletion: true });
  const { completer } = editor;
  completer.exactMatch = true; // by default, Enter after a new name such as `self.sent` would write `self.send_hint`
  completer.parentNode = editor.container.parentNode;
  completer.keyboardHandler.bindKeys(KEYS);
}
