// Runs the checks of the exercises. If the reader's code hangs it, the page ends it and starts another one.
import { watchToken } from "../engine/cancel-token.js";
import { lastLine, loadPython } from "../engine/python.js";

const plain = (value) => value.toJs?.({ dict_converter: Object.fromEntries }) ?? value;
try {
  // With one hash seed, a loop over a set goes the same way in each worker.
  const env = { HOME: "/tmp", PYTHONHASHSEED: "0", PYTEST_DISABLE_PLUGIN_AUTOLOAD: "1" };
  const python = await loadPython(["source", "course"], (state) => self.postMessage(state), { env });
  const exercises = python.pyimport("kvlab.web.exercises").Exercises();
  const callbacks = {
    check: { report: (check) => self.postMessage({ check: plain(check) }) },
    measure: { tell: (told) => self.postMessage({ told }) },
  };
  let designChecks, isWanted;
  const askAboutDesign = ({ asked, request, token }) => {
    const tell = (activity) => self.postMessage({ activity: JSON.parse(activity) });
    isWanted = watchToken(token);
    designChecks ??= python.pyimport("kvlab.web.design_checks").DesignChecks(exercises.folder, tell, () => isWanted());
    return designChecks.ask(asked, request);
  };
  const call = (method, { chapter, name, data, ...details }) => {
    if (method === "design") return askAboutDesign(details);
    if (method === "figure") return python.pyimport("kvlab.web.json_api").ask(name, details.asked, details.details);
    if (!data) return exercises[method].callKwargs(chapter, { ...details, ...callbacks[method] });
    python.FS.writeFile(`/tmp/${name}`, data); // a file that the reader has chosen
    return exercises[method](`/tmp/${name}`, chapter);
  };
  self.onmessage = ({ data: { id, method, ...details } }) => {
    try {
      self.postMessage({ id, result: plain(call(method, details)) });
    } catch (error) {
      console.info(error.message); // all of it, for developers
      self.postMessage({ id, error: lastLine(error) });
    }
  };
  self.postMessage({ state: "ready" }); // the page sends no request before this
} catch (error) {
  self.postMessage({ state: "failed", error: lastLine(error) });
}
