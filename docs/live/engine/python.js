// Loads Python, with the parts of kvlab that a worker needs.
import { downloadNow, getFile, keepOnly, listOfFiles, live } from "./download.js";
import { unsignedHash } from "./murmur.js";

const REPORT_MS = 100; // the least time between two reports of progress

/** Import a module from its bytes. */
async function imported(bytes) {
  const url = URL.createObjectURL(new Blob([bytes], { type: "text/javascript" }));
  try {
    return await import(url);
  } finally {
    URL.revokeObjectURL(url);
  }
}

/** Return the bytes of these files. Call `report` with {state, loaded, total} while they arrive. */
async function getAll(files, report) {
  const sum = (numbers) => numbers.reduce((a, b) => a + b);
  const total = sum(files.map(({ size }) => size)), arrived = files.map(() => 0);
  let reportedAt = -REPORT_MS;
  const count = (at, bytes) => {
    arrived[at] = Math.min(bytes, files[at].size);
    if (performance.now() - reportedAt < REPORT_MS) return;
    reportedAt = performance.now();
    report({ state: "loading", loaded: sum(arrived), total });
  };
  const get = async (file, at) => {
    const bytes = await getFile(file, (size) => count(at, size));
    count(at, file.size);
    return bytes;
  };
  const all = await Promise.all(files.map(get));
  report({ state: "starting", loaded: total, total });
  return all;
}

/** Return the whole standard library, still packed, for an import that the site's build didn't foresee. */
function wholeLibrary(files, missing) {
  console.error(`The small library lacks ${missing}: see kvlab/web/publish/bundle/stdlib_subset.py`);
  return downloadNow(files["python-whole.zip"]);
}

/** Load Python, and let the offline copy wait meanwhile: both share one line (see ../../service-worker.js). */
export function loadPython(...wanted) {
  const loading = load(...wanted);
  const answered = () => loading.then(() => new Promise((resolve) => setTimeout(resolve))); // the requests that waited
  navigator.locks?.request("kvlab-python", { mode: "shared" }, answered).catch(() => {}); // who called gets the error
  return loading;
}

/**
 * Return Pyodide, with these parts unpacked: "store", "source", "lab" or "course" (see kvlab/web/publish/bundle/pack.py).
 * It calls `report` with {state, loaded, total} while the bytes arrive. `options` go to loadPyodide.
 */
async function load(names, report, options = {}) {
  const { files, lock, version } = await listOfFiles();
  if (version !== self.name) throw new Error("this site has changed"); // the page is older than this worker
  const runsReadersCode = names.includes("source"); // which may import any standard module
  const standard = runsReadersCode ? "python-whole.zip" : "python.zip";
  const wanted = ["pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm", standard, ...names.map((name) => `${name}.zip`)];
  // Pyodide gets only whole files. If a download breaks in its hands, it logs a warning and waits forever.
  const [loader, glue, wasm, library, ...parts] = await getAll(wanted.map((name) => files[name]), report);
  const [{ loadPyodide }, { default: createPyodideModule }] = await Promise.all([imported(loader), imported(glue)]);

  // Pyodide fetches its parts by name. Hand it the ones that we have.
  const answers = {
    "pyodide.asm.wasm": new Response(wasm, { headers: { "Content-Type": "application/wasm" } }),
    "python.zip": new Response(library),
  };
  const fetchAnything = self.fetch;
  self.fetch = async (resource, init) => answers[String(resource).split("/").pop()] ?? fetchAnything(resource, init);
  const python = await loadPyodide({
    indexURL: live.href,
    stdLibURL: new URL("python.zip", live).href,
    createPyodideModule,
    lockFileContents: lock,
    packageBaseUrl: live.href,
    ...options,
  });
  self.fetch = fetchAnything;
  for (const part of parts) python.unpackArchive(part, "zip", { extractDir: "/kvlab" });
  python.runPython("import sys; sys.path.insert(0, '/kvlab')");
  if (runsReadersCode) python.pyimport("kvlab.web.stdin_stub").install();
  else python.pyimport("kvlab.web.stdlib_fallback").install((missing) => wholeLibrary(files, missing));
  python.pyimport("mmh3").javascript_hash = unsignedHash;
  await keepOnly(Object.values(files));
  return python;
}

/** A Python error is a whole traceback. Its last line says what happened. */
export const lastLine = (error) => String(error.message ?? error).trim().split("\n").pop();
