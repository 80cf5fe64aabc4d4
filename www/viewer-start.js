// The ways into the view *Your own Raft*: its buttons, files that are dropped, lines that are pasted, and the address. The view
// itself is fetched when a person takes one of them.
import { ownScript, packPage, siteFile } from "./page.js";

/** @typedef {typeof import("./viewer.js")} Viewer */
/** @typedef {[string, Blob]} NamedFile */

// The page opens these itself: runs, and texts with a lesson or with the link of a run.
const OWN_NAME = /\.ftqr?$/i;
const OWN_TEXT = /^(FTQR|ftqrun)|^\s*(title|step)\s*:|#(run|episode|what-if)=/im;
// The view refuses more files than this, so there is no need to list a larger folder.
const FILES_MAX = 2001;
const NOT_LOADED = {
  en: "The view for your own Raft did not load. Check the connection and reload the page.",
  de: "Die Ansicht für dein eigenes Raft wurde nicht geladen. Prüfe die Verbindung und lade die Seite neu.",
};

/** @type {Promise<Viewer> | undefined} */
let loading;

/** @returns {Promise<Viewer>} */
async function load() {
  const { lang } = document.documentElement;
  const href = siteFile("viewer.css");
  const style = new Promise((onload, onerror) => {
    document.head.append(Object.assign(document.createElement("link"), { rel: "stylesheet", href, onload, onerror }));
  });
  const texts = lang === "en" ? "" : fetch(siteFile(`texts/${lang}/viewer.txt`)).then((answer) => answer.text(), () => "");
  const ready = import("./viewer.js").then((viewer) => viewer.default().then(() => viewer));
  const [viewer, catalogue] = await Promise.all([ready, texts, style]);
  viewer.create_dialog((script, name) => new Worker(ownScript(script), { type: "module", name }), packPage, catalogue);
  return viewer;
}

/**
 * @param {(viewer: Viewer) => void | Promise<void>} use
 * @returns {Promise<void>}
 */
async function withViewer(use) {
  document.documentElement.style.cursor = "progress";
  const viewer = await (loading ??= load()).catch(() => undefined);
  document.documentElement.style.cursor = "";
  if (viewer) return use(viewer);
  loading = undefined;
  alert(NOT_LOADED[document.documentElement.lang] ?? NOT_LOADED.en);
}

/**
 * Adds a file, or all files of a folder except hidden ones.
 * @param {FileSystemEntry} entry
 * @param {NamedFile[]} files
 * @returns {Promise<void>}
 */
async function collect(entry, files) {
  if (entry.isFile) {
    const file = await new Promise((done) => entry.file(done, () => done(undefined)));
    if (file) files.push([entry.fullPath.slice(1), file]);
    return;
  }
  const reader = entry.createReader();
  /** @type {() => Promise<FileSystemEntry[]>} */
  const more = () => new Promise((done) => reader.readEntries(done, () => done([])));
  for (let entries = await more(); entries.length > 0; entries = await more()) {
    for (const inner of entries) {
      if (files.length < FILES_MAX && !inner.name.startsWith(".")) await collect(inner, files);
    }
  }
}

/**
 * @param {[FileSystemEntry | null, File][]} dropped
 * @returns {Promise<void>}
 */
async function openDropped(dropped) {
  /** @type {NamedFile[]} */
  const files = [];
  for (const [entry, file] of dropped) {
    if (entry?.isDirectory) await collect(entry, files);
    else files.push([file.name, file]);
  }
  const isOwn = async ([name, file]) => OWN_NAME.test(name) || OWN_TEXT.test((await file.slice(0, 4096).text().catch(() => "")).replaceAll("\0", ""));
  const hasOwn = files.length > 0 && (await Promise.all(files.slice(0, 20).map(isOwn))).every(Boolean);
  if (!hasOwn) return withViewer((viewer) => viewer.open_files(files.sort(([a], [b]) => a.localeCompare(b))));
  document.querySelector("#own-raft")?.close();
  const own = new DataTransfer();
  for (const [, file] of files) own.items.add(file);
  Object.assign(document.querySelector("#open-run"), { files: own.files }).dispatchEvent(new Event("change", { bubbles: true }));
}

/** @returns {void} */
function followAddress() {
  const [, kind, value] = /^#(own-raft$|raft-logs=|check=)(.*)/.exec(location.hash) ?? [];
  if (kind === "own-raft") withViewer((viewer) => viewer.show_dialog());
  else if (kind === "raft-logs=") withViewer((viewer) => viewer.open_link(value));
  else if (kind) {
    // Only a name is allowed here: another address could name somebody else's file.
    const name = value.replace(/[^\w-]/g, "");
    const offered = fetch(name).then((answer) => (answer.ok ? answer.blob() : undefined), () => undefined);
    withViewer(async (viewer) => viewer.open_files([await offered].filter(Boolean).map((blob) => [name, new File([blob], name)])));
  }
}

document.addEventListener("click", ({ target }) => {
  if (target.closest?.("[data-do=own-raft]")) withViewer((viewer) => viewer.show_dialog());
});

window.addEventListener("drop", (event) => {
  const items = [...(event.dataTransfer?.items ?? [])].filter(({ kind }) => kind === "file");
  const dropped = items.map((item) => [item.webkitGetAsEntry(), item.getAsFile()]).filter(([, file]) => file);
  if (dropped.some(([, { name }]) => OWN_NAME.test(name))) document.querySelector("#own-raft")?.close();
  else if (dropped.length > 0) {
    event.preventDefault();
    event.stopPropagation();
    openDropped(dropped);
  }
}, true);

document.addEventListener("paste", (event) => {
  const text = event.clipboardData?.getData("text/plain") ?? "";
  const isElsewhere = event.target.closest?.("input, textarea") || document.querySelector("dialog[open]:not(#own-raft)");
  if (!isElsewhere && text.trim().includes("\n")) withViewer((viewer) => viewer.open_text(text));
});

window.addEventListener("hashchange", followAddress);
followAddress();
document.documentElement.dataset.viewer = "ready";
