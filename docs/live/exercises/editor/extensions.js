// What the editor gets after its first paint. A reader can type and check without any of it.
import { addTypeOver } from "./brackets.js";
import { addCompletion } from "./completion.js";
import { addDedent } from "./dedent.js";
import { loadStyles } from "./load.js";
import { addSearch } from "./search.js";
import { addSyntaxCheck } from "./syntax-check.js";

export async function addExtensions(editor, engine) {
  addDedent(editor);
  addTypeOver(editor);
  await loadStyles("extensions.css");
  addSyntaxCheck(editor, engine);
  await addSearch(editor);
  await addCompletion(editor);
}
