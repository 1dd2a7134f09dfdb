// Reads the structure of Python that is still being typed. A parser would stop at the unfinished line.
const COMMENT = /#.*/;
const LONG_STRING = /("""|''')(?:\\.|\\\n|.|\n)*?(?:\1|$)/;
const SHORT_STRING = /(["'])(?:\\.|\\\n|.)*?(?:\2|(?=\n)|$)/;
const NO_CODE = new RegExp([COMMENT, LONG_STRING, SHORT_STRING].map(({ source }) => source).join("|"), "g");

/** Return the text with a quote for each character of a string, and a space for each one of a comment. */
export function onlyCode(text) {
  return text.replace(NO_CODE, (found) =>
    found.startsWith("#") ? " ".repeat(found.length) : found.replace(/./g, '"').replaceAll("\n", "\\\n"),
  );
}

export const count = (pattern, code) => code.match(pattern)?.length ?? 0;

/** Return whether this code has a bracket that isn't closed. */
export const hasOpenBracket = (code) => count(/[([{]/g, code) > count(/[)\]}]/g, code);

/** Return the logical lines: {row, indent, code}. One goes on below after an open bracket or a backslash. */
export function logicalLines(text) {
  const lines = [];
  for (const [row, code] of onlyCode(text).split("\n").entries()) {
    if (!code.trim()) continue;
    const last = lines.at(-1);
    const isDefinition = /^\s*(class|def|async def) /.test(code); // it ends a bracket that was never closed
    if (last && !isDefinition && (hasOpenBracket(last.code) || last.code.endsWith("\\"))) last.code += code;
    else lines.push({ row, indent: code.search(/\S/), code: code.trimStart() });
  }
  return lines;
}

/** Return the text from the top of the file to the cursor. */
export function textToCursor(editor) {
  const { row, column } = editor.getCursorPosition();
  const rows = editor.session.doc.getAllLines();
  return [...rows.slice(0, row), rows[row].slice(0, column)].join("\n");
}

/** Return the headers of the blocks around the last of these lines, the innermost first. */
export function enclosing(lines) {
  const headers = [];
  let { indent } = lines.at(-1);
  for (const line of lines.toReversed()) {
    if (line.indent >= indent) continue;
    headers.push(line);
    indent = line.indent;
  }
  return headers;
}
