// Gets the engine's packed files (kvlab/web/publish/bundle/pack.py). Each is downloaded once, and then comes from a cache.
// A file's name changes with its content, so it's never stale.
export const live = new URL("../", import.meta.url);
const KEPT = `kvlab-engine ${new URL("../", live).pathname}`; // a cache. Another book on this host has its own
const OFFLINE_COPY = `kvlab-book ${new URL("../", live).pathname}`; // the cache of ../../service-worker.js

const BLOCKED_MAX_MS = 120_000; // the longest that a download may block a worker
const BROKE = "the connection broke";
const WRONG = "a wrong file arrived, maybe the sign-in page of your network";

/** Open the browser's cache. Pages that came over plain HTTP have none, and private windows may refuse. */
async function openCache() {
  try {
    return await caches.open(KEPT);
  } catch {
    return null;
  }
}

/** Return the whole answer as a Blob. Call `count` with the bytes that have arrived so far. */
async function download(url, cache, count = () => {}) {
  const chunks = [];
  let response, size = 0;
  try {
    response = await fetch(url, { cache });
    const reader = response.body.getReader();
    for (let next = await reader.read(); !next.done; next = await reader.read()) {
      chunks.push(next.value);
      size += next.value.length;
      count(size);
    }
  } catch (cause) {
    throw new Error(BROKE, { cause });
  }
  if (!response.ok) throw new Error(`the server answered ${response.status} for ${url.pathname}`);
  return new Blob(chunks);
}

/** Return the bytes in a packed file, or null if it's another file or a part of one. Gzip has a checksum. */
async function unpack(packed, size) {
  if (packed?.size !== size) return null;
  const unpacked = packed.stream().pipeThrough(new DecompressionStream("gzip"));
  return new Response(unpacked).arrayBuffer().catch(() => null);
}

/** Return engine.json: the packed `files`, the `version` of the site, and Pyodide's `lock` file. */
export async function listOfFiles() {
  const text = await (await download(new URL("engine.json", live), "no-store")).text();
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new Error(WRONG, { cause });
  }
}

/** Return the unpacked bytes of one of these files. Only a file that could be unpacked stays in the cache. */
export async function getFile({ name, size }, count) {
  const url = new URL(name, live), cache = await openCache();
  const kept = await cache?.match(url);
  if (kept) {
    const bytes = await kept.blob().then((packed) => unpack(packed, size), () => null);
    if (bytes) return bytes;
    await cache.delete(url); // an earlier version of the site kept any answer
  }
  for (const httpCache of ["default", "reload"]) { // the browser's own cache may have a wrong answer too
    const packed = await download(url, httpCache, count), bytes = await unpack(packed, size);
    if (!bytes) continue;
    // A full disk must not stop the page: then the next visit downloads the file again.
    await cache?.put(url, new Response(packed)).catch((error) => console.info(`${name} was not kept: ${error.message}`));
    return bytes;
  }
  throw new Error(WRONG);
}

/** Return one of these files, still packed. This blocks the worker, because Python's `import` can't await. */
export function downloadNow({ name, size }) {
  const request = new XMLHttpRequest();
  request.open("GET", new URL(name, live), false);
  Object.assign(request, { responseType: "arraybuffer", timeout: BLOCKED_MAX_MS });
  try {
    request.send();
  } catch (cause) {
    throw new Error(BROKE, { cause });
  }
  if (request.response?.byteLength !== size) throw new Error(WRONG);
  return request.response;
}

/** Remove all files from the cache but these. */
export async function keepOnly(files) {
  const cache = await openCache(), current = new Set(files.map(({ name }) => new URL(name, live).href));
  // An offline copy needs its own build's files until its update is whole. Then the service worker removes them.
  if (!cache || (await caches.has(OFFLINE_COPY))) return;
  for (const { url } of await cache.keys()) if (!current.has(url)) await cache.delete(url);
}
