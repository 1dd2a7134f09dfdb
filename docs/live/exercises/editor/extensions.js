// What the editor gets after its first paint. A reader can type and check without any of it.
import { addCompletion } from "./completion.js";
import { addDedent } from "./dedent.js";
import { loadStyles } from "./load.js";
import { addSearch } from "./search.js";

export async function addExtensions(editor) {
  addDedent(editor);
  await loadStyles("extensions.css");
  await addSearch(editor);
  await addCompletion(editor);
}
