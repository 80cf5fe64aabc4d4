// Writes the whole site into one HTML file, which `saved-loader.js` opens. The crate `site-file` writes the same format.
import { siteFile } from "./page.js";

/**
 * @param {string} name
 * @returns {Promise<Blob>}
 */
async function fetched(name) {
  // In a saved page, the address of a style sheet is that of a blob, which its policy lets nobody fetch.
  const answer = await fetch(globalThis.savedPage ? name : siteFile(name));
  if (!answer.ok) throw new Error(`${name}: ${answer.status}`);
  return answer.blob();
}

/**
 * Returns the element with a file. It has only Base64, so no content can end it.
 * @param {string} name
 * @param {Blob} content
 * @returns {Promise<string>}
 */
async function block(name, content) {
  const packed = await new Response(content.stream().pipeThrough(new CompressionStream("deflate"))).blob();
  const reader = new FileReader();
  await new Promise((onload, onerror) => Object.assign(reader, { onload, onerror }).readAsDataURL(packed));
  return `<script type="text/plain" data-file="${name}">${String(reader.result).split(",")[1]}</script>\n`;
}

/**
 * Returns the file, and whether it is from the optimized site.
 * @param {string} address What it opens: a query, a fragment, or nothing.
 * @param {Uint8Array<ArrayBuffer>} [attached] The file that this address calls `saved-run`.
 * @returns {Promise<[Blob, boolean]>}
 */
export async function pack(address, attached) {
  /** @type {string[]} */
  const names = JSON.parse(await (await fetched("saved-files.json")).text());
  const blocks = names.map(async (name) => block(name, await fetched(name)));
  if (address) blocks.push(block("address", new Blob([address])));
  if (attached) blocks.push(block("saved-run", new Blob([attached])));
  const parts = await Promise.all([fetched("saved-head.txt"), ...blocks, '<script type="text/plain" id="end-of-file"></script>\n']);
  return [new Blob(parts, { type: "text/html" }), names.includes("page-parts.js")];
}
