// This text stands in front of the JavaScript that wasm-bindgen writes. It replaces the two ways in which text could
// become code: the browser's HTML parser, and scripts that are started by name.

const SIGNS = { amp: "&", lt: "<", gt: ">", quot: '"', "#x27": "'" };
const plain = (text) => text.replace(/&(amp|lt|gt|quot|#x27);/g, (_, sign) => SIGNS[sign]);

// Creates elements, attributes and texts from a template, but nothing that runs or fetches something. Only the
// framework uses this, for its own templates.
function fill(template, html) {
  const all = document.createDocumentFragment();
  let open = all;
  for (const [, end, tag, attributes, text] of html.matchAll(/<(\/?)([a-z]\w*)((?:\s+[^\s="<>]+(?:="[^"]*")?)*)\s*>|([^<]+|<)/gi)) {
    if (text) open.append(plain(text));
    else if (end) open = open.parentNode ?? all;
    else {
      if (/^(script|style|link|meta|base|iframe|frame|object|embed)$/i.test(tag)) throw new TypeError(`no <${tag}> is made from text`);
      const element = document.createElement(tag);
      for (const [, name, value = ""] of attributes.matchAll(/([^\s="]+)(?:="([^"]*)")?/g)) {
        if (/^(on|src|href|.*action)/i.test(name)) throw new TypeError(`no ${name} is made from text`);
        if (name === "style") element.style.cssText = plain(value);
        else element.setAttribute(name, plain(value));
      }
      open.append(element);
      if (!/^(br|hr|input|wbr)$/i.test(tag)) open = element;
    }
  }
  template.content.replaceChildren(all);
}

// The scripts that the site starts by name. They lie beside this file, except the service worker, which must lie beside
// the page.
const SCRIPTS = ["worker.js", "disk-keeper.js", "recorder-worker.js", "recorder-search.js", "viewer-worker.js", "sw.js"];
let policy;

// Returns the address of a script of this site. If the browser enforces Trusted Types, this goes through a policy;
// otherwise only the name is checked.
export function ownScript(name) {
  policy ??= globalThis.trustedTypes?.createPolicy("ftqueue", { createScriptURL }) ?? { createScriptURL };
  return policy.createScriptURL(name);
}

function createScriptURL(name) {
  if (!SCRIPTS.includes(name)) throw new TypeError(`${name} is no script of this site`);
  return new URL(name, name === "sw.js" ? document.baseURI : import.meta.url).href;
}

/**
 * Returns the address of a file of this build.
 * @param {string} name
 * @returns {string}
 */
export function siteFile(name) {
  return globalThis.savedPage?.styles.get(name) ?? new URL(name, import.meta.url).href;
}

/**
 * Returns the site as one HTML file: see `save-page.js`.
 * @param {string} address
 * @param {Uint8Array<ArrayBuffer>} [attached]
 * @returns {Promise<[Blob, boolean]>}
 */
export async function packPage(address, attached) {
  return (await import("./save-page.js")).pack(address, attached);
}
