// Adds Ace's scripts and our styles to the page.
function load(tag, properties) {
  return new Promise((resolve, reject) => {
    const onerror = () => reject(new Error("The editor didn't load. Reload the page to try again."));
    document.head.append(
      Object.assign(document.createElement(tag), properties, { onload: resolve, onerror }),
    );
  });
}

/** Load a file of Ace. It's a classic script, which leaves its name in the page. */
export const loadAce = (name) => load("script", { src: new URL(`../../vendor/${name}.js`, import.meta.url) });

export const loadStyles = (name) => load("link", { rel: "stylesheet", href: new URL(name, import.meta.url) });
