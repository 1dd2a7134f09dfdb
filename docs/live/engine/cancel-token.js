// Lets a page tell a busy worker to stop. That worker hears no message, and shared memory needs HTTP headers that
// a static host doesn't send. But it can read a blob's URL without waiting, and the page can revoke that URL.

const POLL_MS = 150; // the least time between two reads

export const newToken = () => URL.createObjectURL(new Blob());
export const revoke = (token) => URL.revokeObjectURL(token);

function canRead(token) {
  const request = new XMLHttpRequest();
  try {
    request.open("GET", token, false);
    request.send();
  } catch {
    return false;
  }
  return request.status === 200;
}

/** In a worker: return a function that says whether the page still wants the work. Without a token, it always does. */
export function watchToken(token) {
  let [isWanted, readAt] = [true, performance.now()];
  return () => {
    if (token && isWanted && performance.now() - readAt >= POLL_MS) {
      isWanted = canRead(token);
      readAt = performance.now();
    }
    return isWanted;
  };
}
