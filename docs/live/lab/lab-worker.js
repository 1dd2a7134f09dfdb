// Runs the lab. It draws on the page's terminal, and gets its keys from there.
import { lastLine, loadPython } from "../engine/python.js";

let terminal = null;
self.onmessage = ({ data }) => {
  if (data.open) open(data.open);
  else if (data.keys) terminal?.receive(data.keys);
  else if (data.size) terminal?.resize(...data.size);
};

async function open({ stage, size, pieces, mydb }) {
  try {
    const env = { COLORTERM: "truecolor", HOME: "/tmp", LANG: "C.UTF-8", TERM: "xterm-256color" };
    env.TEXTUAL_DRIVER = "kvlab.web.terminal:PageDriver";
    const python = await loadPython(["source", "lab"], (state) => self.postMessage(state), { env });
    const lab = python.pyimport("kvlab.web.terminal");
    lab.PageDriver.page = (text) => self.postMessage({ text });
    lab.PageDriver.opened = (opened) => self.postMessage({ opened });
    lab.PageDriver.size = python.toPy(size);
    terminal = {
      receive: (keys) => lab.PageDriver.current?.receive(keys),
      resize: (columns, rows) => lab.PageDriver.current?.resize(columns, rows),
    };
    self.postMessage({ state: "ready" });
    await (mydb ? lab.open_mydb(mydb.chapter, mydb.text) : lab.open_lab(stage, JSON.stringify(pieces)));
    self.postMessage({ state: "ended" });
  } catch (error) {
    console.info(error.message);
    self.postMessage({ state: "failed", error: lastLine(error) });
  }
}
