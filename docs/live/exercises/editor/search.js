// Find and replace: Ace's search box, made usable by keyboard and screen reader.
import { loadAce } from "./load.js";

const BUTTONS = {
  findPrev: "Previous match",
  findNext: "Next match",
  findAll: "Select all matches",
  replaceAndFindNext: "Replace",
  replaceAll: "Replace all",
  toggleReplace: "Show replace",
  toggleRegexpMode: "Regular expression",
  toggleCaseSensitive: "Match case",
  toggleWholeWords: "Whole words",
  searchInSelection: "Search in the selection",
  hide: "Close search",
};

/** Ace's buttons are spans that only a mouse can press. */
function makeButton(span, label) {
  Object.assign(span, { tabIndex: 0, title: label });
  span.setAttribute("role", "button");
  span.setAttribute("aria-label", label);
  span.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    event.stopPropagation(); // to the box, Enter means "next match"
    span.click();
  });
}

function createBox(editor) {
  const { SearchBox } = ace.require("ace/ext/searchbox");
  const box = new SearchBox(editor);
  const { element } = box;
  element.setAttribute("role", "search");
  element.setAttribute("aria-label", "Find and replace");
  element.append(element.querySelector("[action=hide]")); // Tab reaches it last
  box.searchInput.setAttribute("aria-label", "Search for");
  box.replaceInput.setAttribute("aria-label", "Replace with");
  box.searchCounter.setAttribute("aria-live", "polite");
  for (const [action, label] of Object.entries(BUTTONS))
    makeButton(element.querySelector(`[action=${action}]`), label);
  editor.on("findSearchBox", () => {
    for (const toggle of element.querySelectorAll(".ace_button"))
      toggle.setAttribute("aria-pressed", Boolean(toggle.checked));
  });
  // Ace's Tab goes back and forth between the two fields. It would reach no button, and never leave the box.
  element.addEventListener("keydown", (event) => event.key === "Tab" && event.stopPropagation(), true);
}

function openBox(editor, isReplace) {
  if (!editor.searchBox) createBox(editor);
  editor.searchBox.show(editor.selection.isMultiLine() ? "" : editor.getSelectedText(), isReplace);
}

/** Bind the keys only once the box has loaded. Otherwise, a search term could be typed into the code. */
export async function addSearch(editor) {
  await loadAce("ext-searchbox");
  const commands = new (ace.require("ace/keyboard/hash_handler").HashHandler)([
    {
      name: "find",
      bindKey: { win: "Ctrl-F", mac: "Command-F" },
      exec: () => openBox(editor, false),
      readOnly: true,
    },
    {
      name: "replace",
      bindKey: { win: "Ctrl-H", mac: "Command-Option-F" },
      exec: () => openBox(editor, true),
    },
  ]);
  editor.commands.addCommands(commands.commands);

  // After Esc or Tab, the focus is on the editor's frame, where Ace doesn't listen.
  const { scroller } = editor.renderer;
  ace.require("ace/lib/event").addCommandKeyListener(scroller, (event, modifiers, keyCode) => {
    const command = commands.findKeyCommand(modifiers, ace.require("ace/lib/keys").keyCodeToString(keyCode));
    if (!command || event.target !== scroller) return;
    event.preventDefault();
    editor.execCommand(command);
  });
}
