// Keeps the book for a reader without a network. The button in live/offline/ registers this worker, and the browser
// installs a new one for each build. Installing is downloading: if it fails, the old worker and its copy stay.
// The copy is only used when the server fails, so a reader who is online sees no stale page.

/** The `digest` and `size` of each file of the site. `make site` fills this in, so a new build is a new worker. */
const FILES = {};

const root = new URL("./", self.location);

// Another book on this host has its own caches. BOOK also names the channel to the pages, and the button's lock.
const BOOK = `kvlab-book ${root.pathname}`;
const ENGINE = `kvlab-engine ${root.pathname}`;

/** The caches that all books of a host shared in earlier versions, and what replaces each. */
const SHARED = { "kvlab-book": BOOK, "kvlab-engine": ENGINE };

/** The entry of BOOK that lists what the active worker needs. Pages compare it with the caches. */
const CONTENTS = new URL("offline-contents", root).href;

const PATIENCE_MS = 5000; // then the stored page opens, and the next requests don't wait
const STALLED_MS = 30_000; // how long a download may get no byte
const REPORT_MS = 200; // between two reports of progress
const PARALLEL = 4; // more downloads at a time would delay what the reader clicks

const pages = new BroadcastChannel(BOOK);
const files = new Map(Object.keys(FILES).map((path) => [path, describe(path)]));
let serverHangs = false;

/** Return where a file comes from, and where it's stored. Its key has its digest, so two builds fit side by side. */
function describe(path) {
  const { digest, size } = FILES[path];
  const url = new URL(path.replace(/(^|\/)index\.html$/, "$1"), root).href;
  if (path.endsWith(".bin")) return { path, digest, size, url, cacheName: ENGINE, key: url };
  return { path, digest, size, url, cacheName: BOOK, key: new URL(`${path}?${digest}`, root).href };
}

/** Why a download ended. live/offline/button.js has a sentence for each `reason`. */
class Failure extends Error {
  constructor(reason, details = {}) {
    super(reason);
    this.problem = { reason, ...details };
  }
}

async function hasDigest(blob, digest) {
  const hash = new Uint8Array(await crypto.subtle.digest("SHA-256", await blob.arrayBuffer()));
  const hex = [...hash].map((byte) => byte.toString(16).padStart(2, "0"));
  return hex.join("").startsWith(digest);
}

/** Return whether the right file is stored. An earlier version kept any answer, and a disk can lose a body. */
async function isStored({ key, cacheName, digest }) {
  const stored = await caches.match(key, { cacheName });
  if (!stored) return false;
  const check = stored.blob().then((blob) => hasDigest(blob, digest));
  return check.catch(() => false);
}

/** One attempt to store these files. It skips those that an earlier attempt has stored. */
class Download {
  constructor(wanted) {
    this.waiting = [...wanted];
    this.total = wanted.reduce((sum, file) => sum + file.size, 0);
    this.arrived = new Map();
    this.controller = new AbortController();
  }

  /** Throw the first failure, once nothing writes to the caches any more. */
  async run() {
    const work = () => this.storeWaiting().catch((error) => this.abort(error));
    const reporting = setInterval(() => this.reportProgress(), REPORT_MS);
    this.reportProgress();
    await Promise.all(Array.from({ length: PARALLEL }, work));
    clearInterval(reporting);
    this.controller.signal.throwIfAborted();
  }

  abort(error) {
    this.controller.abort(error);
  }

  async storeWaiting() {
    const { signal } = this.controller;
    while (this.waiting.length && !signal.aborted) {
      const file = this.waiting.pop();
      // A page that loads Python goes first, because the reader waits for it.
      await navigator.locks.request("kvlab-python", { signal }, () => {});
      if (!(await isStored(file))) await this.store(file);
      this.count(file, file.size);
    }
  }

  async store(file) {
    // The second try goes past the browser's own cache, which may have a wrong answer too.
    for (const httpCache of ["no-cache", "reload"]) {
      const blob = await this.fetch(file, httpCache);
      if (!(await hasDigest(blob, file.digest))) continue;
      const cache = await caches.open(file.cacheName);
      return cache.put(file.key, new Response(blob));
    }
    throw new Failure("changed", { path: file.path });
  }

  async fetch(file, httpCache) {
    const giveUp = () => this.abort(new Failure("network"));
    let timer = setTimeout(giveUp, STALLED_MS);
    try {
      const response = await fetch(file.url, { cache: httpCache, signal: this.controller.signal });
      if (!response.ok) throw new Failure("status", { path: file.path, status: response.status });
      const chunks = await readChunks(response, (size) => {
        clearTimeout(timer);
        timer = setTimeout(giveUp, STALLED_MS);
        this.count(file, size);
      });
      return new Blob(chunks, { type: contentType(file, response) });
    } catch (error) {
      throw error instanceof TypeError ? new Failure("network") : error;
    } finally {
      clearTimeout(timer);
    }
  }

  count(file, size) {
    this.arrived.set(file, Math.min(size, file.size));
  }

  reportProgress() {
    const loaded = [...this.arrived.values()].reduce((sum, bytes) => sum + bytes, 0);
    pages.postMessage({ progress: { loaded, total: this.total } });
  }
}

/** Read a body, and call `count` with the bytes that have arrived so far. */
async function readChunks(response, count) {
  const reader = response.body.getReader();
  const chunks = [];
  let size = 0;
  for (let next = await reader.read(); !next.done; next = await reader.read()) {
    chunks.push(next.value);
    size += next.value.length;
    count(size);
  }
  return chunks;
}

/** Browsers only run a module that has the right type, and some servers don't know `.mjs`. */
function contentType(file, response) {
  if (file.path.endsWith(".mjs")) return "text/javascript";
  return response.headers.get("Content-Type") ?? "";
}

/** Return whether a stored file is of this book. Another book may be in a folder below ours. */
function isOurs({ url }) {
  if (!url.startsWith(root.href)) return false;
  const [folder, ...rest] = url.slice(root.href.length).split("/");
  return !rest.length || [...files.keys()].some((path) => path.startsWith(`${folder}/`));
}

/** Call `act` with each entry of ours in the shared caches, its cache, and the name of the cache that replaces it. */
async function withShared(act) {
  for (const [name, successor] of Object.entries(SHARED)) {
    if (!(await caches.has(name))) continue;
    const cache = await caches.open(name);
    const ours = (await cache.keys()).filter(isOurs);
    for (const request of ours) await act(request, cache, successor);
  }
}

async function copyEntry(request, from, cacheName) {
  const cache = await caches.open(cacheName);
  await cache.put(request, await from.match(request));
}

async function install() {
  const { held } = await navigator.locks.query();
  const pressed = held.some((lock) => lock.name === BOOK); // otherwise, the browser has found an update
  if (!pressed && navigator.connection?.saveData) throw new Failure("saveData");
  await withShared(copyEntry);
  // An earlier version stored the pages unasked. An update doesn't add the engine to a copy that has none.
  const withEngine = await caches.has(ENGINE);
  const download = new Download([...files.values()].filter((file) => withEngine || file.cacheName === BOOK));
  pages.onmessage = ({ data }) => {
    if (data.stop) download.abort(new Failure("stopped"));
  };
  await download.run();
  await self.skipWaiting();
}

async function deleteOldFiles() {
  const current = new Set([...files.values()].map((file) => file.key));
  for (const name of [BOOK, ENGINE]) {
    if (!(await caches.has(name))) continue;
    const cache = await caches.open(name);
    const old = (await cache.keys()).filter((request) => !current.has(request.url));
    for (const request of old) await cache.delete(request);
  }
  await withShared((request, cache) => cache.delete(request));
}

async function activate() {
  await deleteOldFiles();
  const cache = await caches.open(BOOK);
  const contents = [...files.values()].map((file) => file.key);
  await cache.put(CONTENTS, new Response(JSON.stringify(contents)));
  await self.clients.claim();
}

/** Tell the open pages what went wrong, and fail. */
function report(error) {
  const reason = error.name === "QuotaExceededError" ? "quota" : "browser";
  pages.postMessage({ problem: error.problem ?? { reason, message: error.message } });
  throw error;
}

/** Return the stored copy of a page or a file, if there is one. */
async function findStored(request) {
  const url = new URL(request.url);
  const path = decodeURI(url.pathname.slice(root.pathname.length));
  if (files.has(`${path}/index.html`)) {
    url.pathname += "/";
    return Response.redirect(url); // as a server does
  }
  const file = files.get(path) ?? files.get(`${path}index.html`);
  return file && caches.match(file.key, { cacheName: file.cacheName });
}

/** Return the server's answer once all of it is here, because a connection can also hang halfway. */
async function fetchWhole(request) {
  const response = await fetch(request, { cache: "no-cache" });
  const body = await response.clone().blob();
  serverHangs = false;
  if (response.status !== 200 || request.mode === "navigate") return response;
  // A tab would keep this script in its memory, and later give it to a stored page of an older build.
  const headers = new Headers(response.headers);
  headers.set("Cache-Control", "no-cache");
  return new Response(body, { headers });
}

/** Ask the server. Take the stored copy if the server can't be reached, refuses, has an error, or doesn't answer. */
async function networkFirst(request) {
  const stored = await findStored(request).catch(() => null); // a broken cache must not hide the server
  if (!stored) return fetch(request, { cache: "no-cache" });
  const late = new Promise((resolve) => setTimeout(resolve, serverHangs ? 0 : PATIENCE_MS, "late"));
  const first = await Promise.race([fetchWhole(request), late]).catch(() => "failed");
  if (first instanceof Response && first.status < 400) return first;
  serverHangs = first === "late";
  return stored;
}

/** A worker can't look into the cache itself while an import blocks it (live/engine/download.js). */
async function cacheFirst(request) {
  return (await caches.match(request, { cacheName: ENGINE })) ?? fetch(request);
}

self.addEventListener("install", (event) => event.waitUntil(install().catch(report)));
self.addEventListener("activate", (event) => event.waitUntil(activate().catch(report)));
self.addEventListener("fetch", (event) => {
  const { method, url } = event.request;
  if (method !== "GET" || !url.startsWith(root.href)) return;
  if (!url.endsWith(".bin")) event.respondWith(networkFirst(event.request));
  else if (url.includes("/python-whole.zip-")) event.respondWith(cacheFirst(event.request));
});
