// Runs Python and the store for the figures of a page. The first message says whose code to run: kvlab's, or the
// reader's. A later one may change that. Reports how much has arrived, then answers requests in order.
import { lastLine, loadPython } from "./python.js";

const waiting = [];
let answer = (request) => waiting.push(request), code, change;
const begun = new Promise((resolve) => (change = resolve));
// Before the first await, or early requests get lost.
self.onmessage = ({ data }) => {
  if (data.code === undefined) return answer(data);
  code = data.code;
  change();
};

try {
  await begun;
  const python = await loadPython([code ? "source" : "store"], (state) => self.postMessage(state));
  const engine = python.pyimport("kvlab.web.json_api");
  const runCode = () => code?.pieces && engine.run_pieces(code.stage, JSON.stringify(code.pieces));
  runCode();
  change = () => {
    try {
      runCode();
    } catch (error) {
      self.postMessage({ state: "failed", error: lastLine(error) });
    }
  };
  answer = ({ id, figure, method, details }) => {
    try {
      self.postMessage({ id, result: engine.ask(figure, method, details) });
    } catch (error) {
      console.info(error.message); // the whole traceback, for developers
      self.postMessage({ id, error: lastLine(error) });
    }
  };
  self.postMessage({ state: "ready" });
  waiting.splice(0).forEach((request) => answer(request));
} catch (error) {
  self.postMessage({ state: "failed", error: lastLine(error) });
}
