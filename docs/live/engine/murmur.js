// MurmurHash3_x86_32, for kvlab/web/publish/bundle/murmur.py. Source: Austin Appleby's algorithm, public domain.

const rotated = (number, bits) => (number << bits) | (number >>> (32 - bits));
const mixed = (block) => Math.imul(rotated(Math.imul(block, 0xcc9e2d51), 15), 0x1b873593);

/** Read up to four bytes as a little-endian number. */
function blockAt(bytes, start) {
  let block = 0;
  for (let at = Math.min(start + 4, bytes.length) - 1; at >= start; at--)
    block = (block << 8) | bytes.charCodeAt(at);
  return block;
}

/** `bytes` is a string with one character for each byte. Python hands that over without a proxy. */
export function unsignedHash(bytes, seed) {
  const whole = bytes.length - (bytes.length % 4);
  let hash = seed;
  for (let start = 0; start < whole; start += 4)
    hash = (Math.imul(rotated(hash ^ mixed(blockAt(bytes, start)), 13), 5) + 0xe6546b64) | 0;
  hash ^= mixed(blockAt(bytes, whole)) ^ bytes.length;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
