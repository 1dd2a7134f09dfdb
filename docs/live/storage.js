// This course's entries in localStorage. All courses of a host share that, so each name ends with the course's path.
//
// Up to 0.11.0, a name had no path, and nothing tells whose such a shared entry is. So a course reads the shared entries
// until its first write, and then takes a copy of them all. Invariant: no shared entry is ever changed or removed here.
import { unsignedHash } from "./engine/murmur.js";

const COURSE = new URL("../", import.meta.url).pathname.replaceAll(/%7e/gi, "~"); // a link may spell it either way

/** Return this course's name for an entry, such as "kvlab-progress /cs4/". */
export const ownName = (name) => `${name} ${COURSE}`;

/** Return a number that tells this text from others. */
export const fingerprint = (text) => unsignedHash(encodeURIComponent(JSON.stringify(text ?? null)), 0);

/**
 * The entry that the first write makes. `seen` has the fingerprint of each shared entry. `borrowed` names those that had
 * no room for a copy, which are still read where they are.
 */
const COPIED = ownName("kvlab-copied");
const copied = () => JSON.parse(localStorage.getItem(COPIED));

const sharedNames = () => Object.keys(localStorage).filter((name) => /^kvlab-\S+$/.test(name));

function fingerprints() {
  return Object.fromEntries(sharedNames().map((name) => [name, fingerprint(localStorage.getItem(name))]));
}

/** Return the shared text that counts while this course has none of its own, or null. */
function borrowed(name) {
  const isBorrowed = copied()?.borrowed.includes(name) ?? true;
  return isBorrowed ? localStorage.getItem(name) : null;
}

/** Copy all shared entries, or none: a part would use up the room that the next edit needs. */
function copyShared() {
  const names = sharedNames();
  const seen = fingerprints();
  try {
    for (const name of names) localStorage.setItem(ownName(name), localStorage.getItem(name));
    localStorage.setItem(COPIED, JSON.stringify({ seen, borrowed: [] }));
  } catch {
    for (const name of names) localStorage.removeItem(ownName(name));
    localStorage.setItem(COPIED, JSON.stringify({ seen, borrowed: names }));
  }
}

/** Return the text of an entry, or null. */
export function stored(name) {
  try {
    return (localStorage.getItem(ownName(name)) ?? borrowed(name)) || null;
  } catch {
    return null; // the browser doesn't allow it
  }
}

/** Store a text, or remove it if it's null. Throws if the storage is full or blocked. */
export function store(name, text) {
  if (!copied()) copyShared();
  if (text === borrowed(name)) localStorage.removeItem(ownName(name));
  else localStorage.setItem(ownName(name), text ?? ""); // an empty text hides a borrowed one
}

/** Return the names of this course's entries. */
export function storedNames() {
  try {
    const names = Object.keys(localStorage).map((name) => name.split(" ")[0]);
    return [...new Set(names)].filter((name) => name.startsWith("kvlab-") && stored(name));
  } catch {
    return [];
  }
}

/** Call `callback` when another tab has changed this entry. */
export function onStored(name, callback) {
  addEventListener("storage", ({ key }) => [name, ownName(name)].includes(key) && callback());
}

// -- pages of 0.11.0 or older, which still write the shared entries ------------------------------------

export const sharedText = (name) => localStorage.getItem(name);

/** Return the names of the shared entries that have changed since this course took its copy. */
export function changedShared() {
  try {
    const { seen } = copied() ?? {};
    return seen ? sharedNames().filter((name) => fingerprint(sharedText(name)) !== seen[name]) : [];
  } catch {
    return [];
  }
}

/** Note that the reader has dealt with those changes. Throws if the storage is full. */
export function markSharedSeen() {
  localStorage.setItem(COPIED, JSON.stringify({ ...copied(), seen: fingerprints() }));
}
