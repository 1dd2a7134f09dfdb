// Finds the reader's own names that are in scope at the cursor.
import { docstringOf } from "./members.js";
import { enclosing, logicalLines, textToCursor } from "./python-lines.js";

const DEFINITION = /^(?:async\s+)?(def|class)\s+(\w+)/;
const IMPORT = /^(?:from\s+\S+\s+)?import\s(.*)/;
const TARGETS = /^(?!.*?\w\s*\([^=]*=)([\w\s,()*]+?)(?::[^=]+)?=(?!=)/;
const LOOP = /\bfor\s([\w\s,()*]+?)\sin\b/g;
const NAMED = /\bas\s+(\w+)|(\w+)\s*:=/g;
const INNER_BRACKETS = /[([{][^([{]*?[)\]}]/g;

const wordsIn = (code = "") => code.match(/[A-Za-z_]\w*/g) ?? [];

/** Return the names that a statement binds. Those of a comprehension count only in the cursor's own line. */
function boundBy(code, isAtCursor) {
  const imported = code.match(IMPORT)?.[1].split(",");
  if (imported) return imported.flatMap((one) => wordsIn(one.split(/\sas\s/).at(-1)).slice(0, 1));
  const loops = [...code.matchAll(LOOP)].filter(
    ({ index }) => isAtCursor || /^(async\s+)?$/.test(code.slice(0, index)),
  );
  return [
    ...wordsIn(code.replace(/^(else|try|finally)\s*:\s*/, "").match(TARGETS)?.[1]),
    ...loops.flatMap(([, targets]) => wordsIn(targets)),
    ...[...code.matchAll(NAMED)].map(([, after, before]) => after ?? before),
  ];
}

function parametersOf({ code }) {
  let list = code.slice(code.indexOf("(") + 1);
  while (list.match(INNER_BRACKETS)) list = list.replace(INNER_BRACKETS, ""); // in a type or a default
  return list
    .split(")")[0]
    .split(",")
    .flatMap((one) => wordsIn(one).slice(0, 1));
}

/** Return each line with the `def` or `class` that it belongs to. At the top of the file, there is none. */
function withScopes(lines) {
  const open = [];
  return lines.map((line) => {
    while (open.length && open.at(-1).indent >= line.indent) open.pop();
    const scope = open.at(-1);
    if (DEFINITION.test(line.code)) open.push(line);
    return { ...line, scope: scope?.row };
  });
}

const entry = (name, kind, { row }) => ({ name, help: `Your ${kind}, line ${row + 1}`, usage: name });

function definition(lines, line, rows) {
  const [, keyword, name] = line.code.match(DEFINITION);
  const found = entry(name, keyword === "def" ? "function" : "class", line);
  const usage = keyword === "def" ? `${name}(${parametersOf(line).join(", ")})` : name;
  return { name, help: docstringOf(lines, line, rows) ?? found.help, usage };
}

/** Return the names of the functions around the cursor, and then those at the top of the file. */
export function namesAtCursor(editor) {
  const rows = editor.session.doc.getAllLines();
  const lines = withScopes(logicalLines(rows.join("\n")));
  const above = logicalLines(`${textToCursor(editor)}x`); // the letter gives an empty line its indent
  const headers = enclosing(above).filter(({ code }) => DEFINITION.test(code));
  const scopes = headers.filter(({ code }, depth) => depth === 0 || !code.startsWith("class")); // as in Python

  function namesOf(line) {
    if (DEFINITION.test(line.code)) return definition(lines, line, rows);
    const kind = IMPORT.test(line.code) ? "import" : "variable";
    return boundBy(line.code, line.row === above.at(-1).row).map((name) => entry(name, kind, line));
  }

  const names = [...scopes, undefined].flatMap((header) => [
    ...(header?.code.match(DEFINITION)[1] === "def" ? parametersOf(header) : []).map((name) =>
      entry(name, "parameter", header),
    ),
    ...lines.filter(({ scope }) => scope === header?.row).flatMap(namesOf),
  ]);
  return names.filter(({ name }, index) => names.findIndex((other) => other.name === name) === index);
}
