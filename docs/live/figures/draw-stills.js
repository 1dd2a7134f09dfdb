// Draws the still picture of each recording, with the code that draws the live figure. `python -m kvlab.web.publish.stills` runs it.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";

const here = (name) => new URL(name, import.meta.url);
const read = (name) => readFileSync(here(name), "utf8");

// A picture in <img> can't see the page's styles, so it brings its own, for light and dark.
const css = read("figures.css");
const tokens = read("../../stylesheets/tokens.css");
const block = (selector) => tokens.slice(tokens.indexOf("{", tokens.indexOf(selector)) + 1, tokens.indexOf("}", tokens.indexOf(selector)));
const shapes = css.slice(css.indexOf("/* The picture"), css.indexOf("/* The controls below")).replace(/\[data-md-color-scheme[^}]*}/g, "");
const small = read("small.css").split("/* Their controls")[0].replace(/\/\*.*?\*\//g, "");
const logs = css.slice(css.indexOf("/* The servers of stage 10")).replace(/\/\*.*?\*\//g, "");
const style = (first) =>
  `<style>svg{${block(":root")}color:var(--kv-ink)}` +
  `@media(prefers-color-scheme:dark){svg{${block('[data-md-color-scheme="slate"]')}}}${shapes}${first.logs ? logs : first.element === "cluster" ? "" : small}</style>`;

for (const file of readdirSync(here("recordings/"))) {
  const first = JSON.parse(read(`recordings/${file}`));
  const { still } = await import(`./${first.logs ? "logs" : first.element}-drawing.js`);
  const drawn = still(first, 668).replace("<svg ", '<svg xmlns="http://www.w3.org/2000/svg" ').replace(/(<svg[^>]*>)/, `$1${style(first)}`);
  const folder = first.chapter ? `../../../chapters/${first.chapter}/` : "../../assets/images/";
  writeFileSync(here(`${folder}${file.replace(".json", ".svg")}`), `${drawn}\n`);
}
