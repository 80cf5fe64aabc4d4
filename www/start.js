// The first code of the page. It sets the theme, the unfolded parts and the sizes of the panels before the first frame, and then starts the
// page.
//
// If the page cannot start, this file says why, without help from the code that did not start. The document itself
// contains no script, because the site's security policy forbids that.

// Browsers separate stored data by host, not by folder, so each copy of the site stores everything under a name of its
// own. The copy that is opened first has the plain name, and with it the data of releases that had only this name.
// A saved page can have any address, and stores no files.
const isSaved = "savedPage" in globalThis;
const FOLDER = isSaved ? "saved" : encodeURIComponent(new URL("./", document.baseURI).pathname);
const FIRST = "ftqueue-first";
const siteName = (first) => first === FOLDER ? "ftqueue" : `ftqueue${FOLDER}`;
let firstFolder = FOLDER;

// The name of an empty file says which copy was first. Local storage only repeats this for the first frame: two tabs can
// write to it at once, and other pages of the host may clear it.
const nameSite = async () => {
  try {
    if (!isSaved) await navigator.locks.request(FIRST, async () => {
      const root = await navigator.storage.getDirectory();
      const names = [];
      for await (const name of root.keys()) names.push(name);
      const mark = names.find((name) => name.startsWith(FIRST));
      if (mark) firstFolder = mark.slice(FIRST.length);
      // The site's data was cleared while this copy ran, and its nodes have written new files since.
      else if (names.includes(siteName(null))) firstFolder = null;
      else await root.getFileHandle(FIRST + firstFolder, { create: true });
    });
  } catch {
    // Without files, local storage decides.
  }
  document.documentElement.dataset.site = siteName(firstFolder);
  try {
    if (firstFolder && !isSaved) localStorage.setItem(FIRST, firstFolder);
  } catch {
    // Without storage, copies share nothing.
  }
};

try {
  firstFolder = localStorage.getItem(FIRST) ?? FOLDER;
} catch {
  // As above.
}

let storedLanguage;
let storedPreset;
let storedParts;
try {
  const stored = (key) => localStorage.getItem(`${siteName(firstFolder)}-${key}`);
  storedLanguage = stored("lang");
  // Earlier releases stored one of two layouts.
  storedPreset = stored("view");
  storedParts = stored("unfolded");
  const theme = new URLSearchParams(location.search).get("theme") || stored("theme");
  if (theme === "dark" || theme === "light") document.documentElement.dataset.theme = theme;
  // The sizes that a person has chosen: see `views/layout/splitter.rs`.
  for (const size of ["queue", "top", "side"]) {
    const px = parseFloat(stored(size));
    if (px > 0) document.documentElement.style.setProperty(`--${size}-px`, `${px}px`);
  }
} catch {
  // Without storage, the page uses the system's theme and the original sizes.
}

// See `control/layout.rs`. A shared instant and a frame open unfolded, and an episode folded.
const query = new URLSearchParams(location.search);
const link = /^#(?:%20)*(run|episode|what-if)(=|%3D)/.exec(location.hash)?.[1];
if (link) document.documentElement.dataset.link = link;
const preset = [query.get("view"), query.get("embed") === "page" && "simple", (link === "run" || query.has("embed")) && "workbench", link && "simple", storedParts === null && storedPreset]
  .find((name) => name === "simple" || name === "workbench");
document.documentElement.dataset.view = preset ?? "simple";
document.documentElement.dataset.unfolded = { simple: "", workbench: "queue logs timeline tools" }[preset] ?? storedParts ?? "";

// The first wish that the site can meet decides the language: see `control/language.rs`.
document.documentElement.lang = [query.get("lang"), storedLanguage, ...navigator.languages, "en"]
  .map((tag) => tag?.toLowerCase().split("-")[0])
  .find((code) => `,${document.documentElement.dataset.languages}`.includes(`,${code}=`));

// While this lock is held, the service worker keeps the files of this build for the page, even if the host has a newer
// build. Without locks, it does not.
const { build } = document.documentElement.dataset;
if (!isSaved) navigator.locks?.request(`ftqueue ${new URL("./", document.baseURI)} ${build}`, { mode: "shared" }, () => new Promise(() => {})).catch(() => {});

const failedToStart = (why) => {
  const message = document.getElementById("start-message");
  if (!message) return;
  message.setAttribute("role", "alert");
  message.textContent = `The page could not start: ${why}`;
};
window.addEventListener("error", (event) => {
  // The page works without scripts that load in the background.
  if (event.target instanceof HTMLScriptElement && event.target.async) return;
  if (event.target instanceof HTMLScriptElement) failedToStart("part of it did not load. Check the connection and reload the page.");
  else if (event.message) failedToStart(`${event.message}. Reload the page; if that does not help, use a current browser.`);
}, true);

// The browser needs a while to open its files for the first time. Meanwhile, the page loads.
const siteNamed = nameSite();

const start = async () => {
  const missing =
    typeof WebAssembly !== "object" ? "WebAssembly" :
    typeof Worker !== "function" ? "Web Workers" :
    typeof MessageChannel !== "function" ? "message channels" : null;
  if (missing) return failedToStart(`this browser has no ${missing}. Use a current Chromium, Firefox or Safari.`);
  if (!isSaved && (location.protocol === "file:" || self.origin === "null")) {
    if ("processes" in window) return failedToStart("it has no origin. A frame with “sandbox” also needs “allow-same-origin”.");
    // A page without an origin may load neither modules nor Workers from its folder. The site as one file needs none.
    return location.replace(`ftqueue.html${location.search}${location.hash}`);
  }
  try {
    const { default: init, open_page } = await import("./page.js");
    await Promise.all([init(), siteNamed]);
    await open_page();
  } catch (error) {
    failedToStart(`${error.message ?? error}. Reload the page; if that does not help, use a current browser.`);
  }
};
if (isSaved) start();
else document.addEventListener("DOMContentLoaded", start);
// The first screen is whole by then.
window.addEventListener("ftqueue-started", () => import("./viewer-start.js").catch(() => {}));
