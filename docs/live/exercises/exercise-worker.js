// Runs the checks of the exercises. If the reader's code hangs it, the page ends it and starts another one.
import { lastLine, loadPython } from "../engine/python.js";

const waiting = [];
let answer = (request) => waiting.push(request);
self.onmessage = ({ data }) => answer(data); // before the first await, or early requests get lost

const plain = (value) => value.toJs?.({ dict_converter: Object.fromEntries }) ?? value;
try {
  const env = { HOME: "/tmp", PYTEST_DISABLE_PLUGIN_AUTOLOAD: "1" };
  const python = await loadPython(["source", "course"], (state) => self.postMessage(state), { env });
  const exercises = python.pyimport("kvlab.web.exercises").Exercises();
  const callbacks = {
    check: { report: (check) => self.postMessage({ check: plain(check) }), pulse: () => self.postMessage({}) },
    measure: { tell: (told) => self.postMessage({ told }) },
  };
  const call = (method, { chapter, name, data, ...details }) => {
    if (method === "figure") return python.pyimport("kvlab.web.json_api").ask(name, details.asked, details.details);
    if (!data) return exercises[method].callKwargs(chapter, { ...details, ...callbacks[method] });
    python.FS.writeFile(`/tmp/${name}`, data); // a file that the reader has chosen
    return exercises[method](`/tmp/${name}`);
  };
  answer = ({ id, method, ...details }) => {
    try {
      self.postMessage({ id, result: plain(call(method, details)) });
    } catch (error) {
      console.info(error.message); // all of it, for developers
      self.postMessage({ id, error: lastLine(error) });
    }
  };
  self.postMessage({ state: "ready" });
  waiting.splice(0).forEach((request) => answer(request));
} catch (error) {
  self.postMessage({ state: "failed", error: lastLine(error) });
}
