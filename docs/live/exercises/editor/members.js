// Finds what `self` has in the reader's own class.
import { enclosing, logicalLines, textToCursor } from "./python-lines.js";

const CLASS = /^class\s+(\w+)(?:\[.*?\])?\s*(?:\((.*)\))?/;
const METHOD = /^(async\s+)?def\s+(\w+)\s*\(/;
const FIELD = /^(\w+)\s*(?::\s*\S|=(?!=))/;
const TARGETS = /^(?:self\.\w+\s*[,=]\s*)*self\.\w+\s*(?::[^=]+)?=(?!=)/;

function bodyOf(lines, header) {
  const below = lines.filter(({ row }) => row > header.row);
  const end = below.findIndex(({ indent }) => indent <= header.indent);
  return end < 0 ? below : below.slice(0, end);
}

/** Return the first line of the docstring below this header, if it has one. */
export function docstringOf(lines, header, rows) {
  const [first] = bodyOf(lines, header);
  return rows[first?.row]?.match(/^\s*"""(.+?)("""|$)/)?.[1].replaceAll("`", "");
}

function method(lines, line, rows) {
  const [, isAsync, name] = line.code.match(METHOD);
  const parameters = rows[line.row].match(/\(\s*(?:self\b,?\s*)?(.*)\)/)?.[1] ?? "…";
  return {
    name,
    help: docstringOf(lines, line, rows) ?? `Your method, line ${line.row + 1}`,
    usage: `${isAsync ? "await " : ""}self.${name}(${parameters})`,
  };
}

const attribute = (name, { row }) => ({
  name,
  help: `Your attribute, line ${row + 1}`,
  usage: `self.${name}`,
});

function definedIn(lines, header, rows) {
  const body = bodyOf(lines, header);
  return body.flatMap((line) => {
    if (line.indent > body[0].indent) {
      const targets = line.code.match(TARGETS)?.[0] ?? "";
      return [...targets.matchAll(/self\.(\w+)/g)].map(([, name]) => attribute(name, line));
    }
    if (METHOD.test(line.code)) return method(lines, line, rows);
    return FIELD.test(line.code) ? attribute(line.code.match(FIELD)[1], line) : [];
  });
}

/** Return the members of the class at the cursor, and of its bases. `ofNode` are those of kvlab.Node. */
export function membersAtCursor(editor, ofNode) {
  const rows = editor.session.doc.getAllLines();
  const lines = logicalLines(rows.join("\n"));

  function membersOf(header) {
    const bases = header.code.match(CLASS)[2]?.match(/[\w.]+/g) ?? [];
    const inherited = bases.flatMap((base) => {
      const own = lines.findLast(({ row, code }) => row < header.row && code.match(CLASS)?.[1] === base);
      if (own) return membersOf(own);
      return ["kvlab.Node", "Node"].includes(base) ? ofNode : [];
    });
    return [...definedIn(lines, header, rows), ...inherited];
  }

  const header = enclosing(logicalLines(textToCursor(editor))).find(({ code }) => CLASS.test(code));
  const members = header ? membersOf(header) : [];
  const isFirst = ({ name }, index) => members.findIndex((other) => other.name === name) === index;
  return members.filter(isFirst).filter(({ name }) => !name.startsWith("__"));
}
