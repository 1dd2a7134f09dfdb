// Loads Python, with the parts of kvlab that a worker needs. Each part is fetched once, and then comes from the cache.
const live = new URL("../", import.meta.url);
const KEPT = `kvlab-engine ${new URL("../", live).pathname}`; // a cache. Another book on this host has its own

/** Open the browser's cache. Pages that came over plain HTTP have none, and private windows may refuse. */
async function openCache() {
  try {
    return await caches.open(KEPT);
  } catch {
    return null;
  }
}

/** Get one packed file, from the cache if it's there. Its name changes with its content, so it's never stale. */
async function fetched(cache, { name }) {
  const url = new URL(name, live);
  const found = await cache?.match(url);
  if (found) return found;
  let response;
  try {
    response = await fetch(url);
  } catch {
    throw new Error("the connection broke");
  }
  if (!response.ok) throw new Error(`the server answered ${response.status} for ${url.pathname}`);
  // A full disk must not stop the page: then the next visit downloads the file again.
  cache?.put(url, response.clone()).catch((error) => console.info(`${name} was not kept: ${error.message}`));
  return response;
}

/** Import a module from its text. */
async function imported(text) {
  const url = URL.createObjectURL(await text.blob());
  try {
    return await import(url);
  } finally {
    URL.revokeObjectURL(url);
  }
}

/** Load Python, and let the offline copy wait meanwhile: both share one line (see ../../service-worker.js). */
export function loadPython(...wanted) {
  const loading = load(...wanted);
  navigator.locks?.request("kvlab-python", { mode: "shared" }, () => loading).catch(() => {}); // who called gets the error
  return loading;
}

/**
 * Return Pyodide, with these parts unpacked: "store", "source", "lab" or "course" (see kvlab/web/publish/pack.py).
 * It calls `report` with {state, loaded, total} while the bytes arrive. `options` go to loadPyodide.
 */
async function load(names, report, options = {}) {
  const { files, lock, version } = await fetch(new URL("engine.json", live), { cache: "no-cache" }).then((found) => found.json());
  if (version !== self.name) throw new Error("this site has changed"); // the page is older than this worker
  const wanted = ["pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm", "python.zip", ...names.map((name) => `${name}.zip`)],
    total = wanted.reduce((sum, name) => sum + files[name].size, 0),
    cache = await openCache();
  let loaded = 0, reportedAt = 0;

  /** Unpack a file while it arrives, and count its bytes. */
  const get = async (name, type) => {
    const counted = new TransformStream({
      transform(chunk, controller) {
        loaded += chunk.length;
        controller.enqueue(chunk);
        if (loaded < total && performance.now() - reportedAt < 100) return;
        reportedAt = performance.now();
        report({ state: loaded < total ? "loading" : "starting", loaded, total });
      },
    });
    const response = await fetched(cache, files[name]);
    const stream = response.body.pipeThrough(counted).pipeThrough(new DecompressionStream("gzip"));
    return new Response(stream, { headers: { "Content-Type": type } });
  };
  const script = "text/javascript", archive = "application/zip";
  const parts = {
    "pyodide.asm.wasm": get("pyodide.asm.wasm", "application/wasm"),
    "python.zip": get("python.zip", archive),
  };
  const packed = names.map((name) => get(`${name}.zip`, archive).then((found) => found.arrayBuffer()));
  const [{ loadPyodide }, { default: createPyodideModule }] = await Promise.all([
    get("pyodide.mjs", script).then(imported),
    get("pyodide.asm.mjs", script).then(imported),
  ]);

  // Pyodide fetches its parts by name. Hand it the ones that are on their way.
  const fetchAnything = self.fetch;
  self.fetch = (resource, init) => parts[String(resource).split("/").pop()] ?? fetchAnything(resource, init);
  const python = await loadPyodide({
    indexURL: live.href,
    stdLibURL: new URL("python.zip", live).href,
    createPyodideModule,
    lockFileContents: lock,
    packageBaseUrl: live.href,
    ...options,
  });
  self.fetch = fetchAnything;
  for (const part of packed) python.unpackArchive(await part, "zip", { extractDir: "/kvlab" });
  python.runPython("import sys; sys.path.insert(0, '/kvlab')");
  if (names.includes("source")) python.pyimport("kvlab.web.no_keyboard").install(); // only that part runs the reader's code

  const current = new Set(Object.values(files).map(({ name }) => new URL(name, live).href));
  for (const { url } of (await cache?.keys()) ?? []) if (!current.has(url)) await cache.delete(url);
  return python;
}

/** A Python error is a whole traceback. Its last line says what happened. */
export const lastLine = (error) => String(error.message ?? error).trim().split("\n").pop();
