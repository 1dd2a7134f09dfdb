// Moves `else:`, `elif`, `except` and `finally:` under their header when the reader types the colon.
import { enclosing, hasOpenBracket, logicalLines, textToCursor } from "./python-lines.js";

const CLAUSE = /^(else\s*|finally\s*|elif\b.+|except\b.*):$/;

/** The headers that each clause can follow. */
const FOLLOWS = {
  elif: ["if", "elif"],
  else: ["if", "elif", "except", "for", "while"],
  except: ["try", "except"],
  finally: ["try", "except", "else of try"],
};

const keywordOf = (line) => line?.code.match(/^(?:async\s+)?(\w+)/)?.[1];
const isLoop = (line) => ["for", "while"].includes(keywordOf(line));

/** Return the statement before this one in the same block, if any. */
function previous(lines, line) {
  const above = lines.findLast(({ row, indent }) => row < line.row && indent <= line.indent);
  return above?.indent === line.indent ? above : undefined;
}

function kindOf(lines, line) {
  const keyword = keywordOf(line);
  return keyword === "else" && keywordOf(previous(lines, line)) === "except" ? "else of try" : keyword;
}

/** Return the header that the last line has to move under, if it has to move. */
function headerFor(lines) {
  const clause = lines.at(-1);
  const fits = (line) => FOLLOWS[keywordOf(clause)].includes(kindOf(lines, line));
  if (fits(previous(lines, clause))) return undefined;
  const around = enclosing(lines);
  const scope = around.findIndex((line) => ["def", "class"].includes(keywordOf(line)));
  const headers = (scope < 0 ? around : around.slice(0, scope)).filter(fits);
  return headers.find((line) => !isLoop(line)) ?? headers[0]; // a loop with an `else` is rare
}

function dedent(editor) {
  const { session } = editor;
  const { row, column } = editor.getCursorPosition();
  if (!/^\s*(#|$)/.test(session.getLine(row).slice(column))) return;
  const lines = logicalLines(textToCursor(editor));
  const clause = lines.at(-1);
  if (!clause || !CLAUSE.test(clause.code) || hasOpenBracket(clause.code)) return;
  const header = clause.row === row && headerFor(lines);
  if (!header) return;
  const selectionBefore = editor.selection.toJSON();
  session.markUndoGroup(); // Ctrl-Z takes back only our guess, and keeps what the reader has typed
  session.remove(new ace.Range(row, header.indent, row, clause.indent));
  // Without these, undo would select the indentation, and the next key would replace it.
  const selectionAfter = editor.selection.toJSON();
  Object.assign(session.getUndoManager().lastDeltas, { selectionBefore, selectionAfter });
  editor.mergeNextCommand = false;
}

export function addDedent(editor) {
  editor.commands.on("afterExec", ({ command, args }) => {
    if (command.name === "insertstring" && args === ":" && !editor.inMultiSelectMode) dedent(editor);
  });
}
