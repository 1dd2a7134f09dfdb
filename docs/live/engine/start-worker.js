// Starts the workers that load Python.

/** The build that this page belongs to. `make site` fills it in. A worker starts later, maybe with files of a newer one. */
const VERSION = "";

/** Start a script in a worker. `hear` gets what it posts, and `fail` the reason if it can't load Python. */
export function startWorker(script, hear, fail) {
  const failed = (error) => fail(self.DecompressionStream ? error : "it needs a browser from 2023 or newer");
  const worker = new Worker(new URL(script, import.meta.url), { type: "module", name: VERSION });
  worker.onmessage = ({ data }) => (data.state === "failed" ? failed(data.error) : hear(data));
  worker.onerror = (event) => {
    event.preventDefault();
    failed(event.message || "the browser couldn't start it");
  };
  return worker;
}
