// Places 10,000 keys on a ring of dots. The live figure draws them on a canvas, the still picture as SVG.
import { colorOf, svg } from "./shapes.js";

/**
 * Return x and y for each key, from -1 to 1. The angle follows the order of the hashes.
 * The golden ratio picks the radius, which spreads the dots evenly over the band.
 */
export function spots(keys, inner = 0.5) {
  const golden = (Math.sqrt(5) - 1) / 2;
  return Float32Array.from({ length: keys * 2 }, (_, i) => {
    const key = i >> 1,
      turn = (2 * Math.PI * key) / keys,
      r = Math.sqrt(inner ** 2 + (1 - inner ** 2) * ((key * golden) % 1));
    return i % 2 ? -r * Math.cos(turn) : r * Math.sin(turn);
  });
}

/** Show the keys of four servers, and a second ring that the reader doesn't know yet. It has every fourth dot. */
export function still(first, width) {
  const size = 300,
    half = size / 2,
    at = spots(first.keys),
    place = (part) => Math.round(half + part * (half - 4)),
    text = (y, kind, what) => `<text x="${half}" y="${y}" text-anchor="middle" class="${kind}">${what}</text>`;
  const rings = first.ways.map(({ name, owners: [now] }, i) => {
    const paths = {};
    for (let key = 0; key < first.keys; key += 4) {
      const color = i ? "var(--kv-rest)" : colorOf(`n${now[key]}`);
      paths[color] = `${paths[color] ?? ""}M${place(at[2 * key])} ${place(at[2 * key + 1])}h0`;
    }
    const dots = Object.entries(paths).map(([color, d]) => `<path class="kv-dots" stroke-width="3" stroke="${color}" d="${d}"/>`),
      count = i ? text(half + 12, "kv-large", "?") : text(half + 4, "kv-large", first.keys.toLocaleString("en")) + text(half + 26, "kv-muted", "keys");
    return `<g transform="translate(${i * (width - size)} 0)">${dots.join("")}${count}${text(size + 24, "kv-name", name)}</g>`;
  });
  return svg(width, size + 32, "10,000 keys on four servers, and another way to divide them.", rings.join(""), "img");
}
