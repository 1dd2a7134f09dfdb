// Lets the reader type over a closing bracket that is there already. Ace does that only in the line that opened it.
import { count, onlyCode, textToCursor } from "./python-lines.js";

const PAIRS = { ")": [/\(/g, /\)/g], "]": [/\[/g, /\]/g], "}": [/\{/g, /\}/g] };

/** Return how many blank characters stand between the cursor and this bracket. -1: typing it adds a needed one. */
function gapBefore(editor, bracket) {
  const text = editor.session.doc.getAllLines().join("\n");
  const before = textToCursor(editor);
  const code = onlyCode(text);
  const [opening, closing] = PAIRS[bracket];
  const isInCode = onlyCode(before + bracket).endsWith(bracket);
  const gap = text.slice(before.length).search(/\S/);
  const isNext = gap >= 0 && text[before.length + gap] === bracket;
  return isInCode && isNext && count(closing, code) >= count(opening, code) ? gap : -1;
}

/** Move the cursor behind the bracket. One that stands on a later line comes up to the cursor's line. */
function typeOver(editor, gap) {
  const { session } = editor;
  const cursor = editor.getCursorPosition();
  const bracket = session.doc.indexToPosition(session.doc.positionToIndex(cursor) + gap);
  const keepsItsIndent = bracket.row > cursor.row && !session.getLine(cursor.row).trim();
  const blank = keepsItsIndent
    ? new ace.Range(cursor.row, 0, bracket.row, 0)
    : ace.Range.fromPoints(cursor, bracket);
  session.remove(blank);
  editor.selection.moveTo(cursor.row, (keepsItsIndent ? bracket.column : cursor.column) + 1);
}

export function addTypeOver(editor) {
  editor.commands.on("exec", (event) => {
    const isBracket = event.command.name === "insertstring" && Object.hasOwn(PAIRS, event.args);
    if (!isBracket || editor.inMultiSelectMode || !editor.selection.isEmpty()) return;
    const gap = gapBefore(editor, event.args);
    if (gap < 0) return;
    event.preventDefault();
    typeOver(editor, gap);
  });
}
