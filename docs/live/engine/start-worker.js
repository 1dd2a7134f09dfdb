// Starts the workers that load Python.

/** The build that this page belongs to. `make site` fills it in. A worker starts later, maybe with files of a newer one. */
const VERSION = "";

const PATIENCE_S = 30; // how long a worker may wait for the next byte of a download

/**
 * Start a script in a worker. `hear` gets what it posts, and `fail` the reason if it can't load Python.
 * Return its `postMessage` and `terminate`.
 *
 * A browser keeps the last pages for its Back button, with their workers, and each Python takes many megabytes. With
 * `restart`, the worker ends when the reader leaves the page, and that function is called if they come back.
 */
export function startWorker(script, hear, fail, restart = null) {
  const worker = new Worker(new URL(script, import.meta.url), { type: "module", name: VERSION });
  let waited = 0; // in seconds. One long timer would also count the time that a laptop sleeps
  const downloading = setInterval(() => ++waited < PATIENCE_S || giveUp(`nothing arrived for ${PATIENCE_S} seconds`), 1000);

  function terminate() {
    clearInterval(downloading);
    worker.terminate();
    removeEventListener("pagehide", leave);
  }

  function leave({ persisted }) {
    if (!persisted) return;
    terminate();
    addEventListener("pageshow", restart, { once: true });
  }

  /** End the worker first, or its other downloads would go on to report progress. */
  function giveUp(error) {
    terminate();
    failed(error);
  }

  function failed(error) {
    fail(self.DecompressionStream ? error : "it needs a browser from 2023 or newer");
  }

  worker.onmessage = ({ data }) => {
    if (data.state === "failed") return giveUp(data.error);
    if (data.state === "loading") waited = 0;
    else clearInterval(downloading);
    hear(data);
  };
  worker.onerror = (event) => {
    event.preventDefault();
    clearInterval(downloading);
    failed(event.message || "its script didn't arrive, or the browser couldn't start it");
  };
  if (restart) addEventListener("pagehide", leave);
  return { postMessage: (message) => worker.postMessage(message), terminate };
}
