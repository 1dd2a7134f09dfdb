// Runs in the worker of the theme's search, before the theme's own code. It reduces a question to its keywords.
// The theme takes each word as a prefix, so the "I" and "in" of "how do I hand in" would find half of the book.

const QUERY = 2; // the type of the theme's message
const WORD = /[\p{L}\d_']+(?:\.[\p{L}\d_]+)*/gu; // `self.each` is one word
const STEM_LETTERS_MIN = 3;
const WHOLE_WORD_BOOST = 2;

function isKeyword(word) {
  return !word.endsWith("n't") && Boolean(self.lunr.stopWordFilter(word));
}

/** Return the part of a word that its other forms begin with too: "debug" for "debugging". */
function prefixOf(word) {
  let stem = self.lunr.stemmer(new self.lunr.Token(word)).toString();
  while (!word.startsWith(stem)) stem = stem.slice(0, -1);
  return stem.length < STEM_LETTERS_MIN ? word : stem;
}

/** Return the query for a word. Where it stands whole, it counts more: "hand" in "hand in" beats "handoff". */
function clausesFor(word) {
  const prefix = prefixOf(word);
  return prefix === word ? `${word} ${word}^${WHOLE_WORD_BOOST}` : prefix;
}

self.addEventListener("message", ({ data: message }) => {
  if (message.type !== QUERY) return;
  const words = message.data.toLowerCase().replaceAll("’", "'").match(WORD) ?? [];
  const keywords = words.map((word) => word.replace(/'(s|m|ve)$/, "")).filter(isKeyword);
  if (keywords.length) message.data = keywords.map(clausesFor).join(" ");
});
