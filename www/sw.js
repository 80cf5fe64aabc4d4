// The service worker stores complete builds of the site: the newest for visits without a network, and older ones
// while one of their pages is open.
//
// The page itself comes from the host, if the host answers soon and without an error. All other files are in a folder
// with the build's name. A stored file is therefore always the right one, and no page mixes two builds.
//
// This script is the same for every build, and a page asks it to store its own. A new build must not need a new service
// worker: Chromium installs one only after its own check for updates, which has the lowest priority on a busy machine.

const SCOPE = self.registration.scope;
// Caches belong to the whole origin, and there may be another copy of this site under another path.
const PREFIX = `ftqueue ${SCOPE} `;
// How long to wait for the host's page if one is stored, in milliseconds.
const PATIENCE_MS = 3000;
// The cache has this entry if the host's last answer was another page, or none. See `control/builds.rs`.
const REPLACED = "replaced";

self.addEventListener("install", () => self.skipWaiting());
self.addEventListener("activate", (event) => event.waitUntil(self.clients.claim()));
self.addEventListener("message", (event) => event.waitUntil(keep(event.data).then(forgetUnused)));
self.addEventListener("fetch", (event) => {
  const { method, mode, url } = event.request;
  if (method !== "GET" || !url.startsWith(SCOPE)) return;
  const isPage = /^(index\.html)?([?#]|$)/.test(url.slice(SCOPE.length));
  if (!isPage) event.respondWith(piece(event.request));
  else if (mode === "navigate") {
    event.respondWith(page(event.request));
    event.waitUntil(forgetUnused());
  }
  // Other requests for the page check which build the host has, so the browser handles them.
});

/**
 * Stores a build, unless it is stored. Its page comes last, and so marks the build as complete.
 * @param {{ build: string, files: string[] }} request
 * @returns {Promise<void>}
 */
async function keep({ build, files }) {
  const cache = await caches.open(PREFIX + build);
  if (await cache.match("./")) return;
  const store = async (file) => {
    const answer = await fetch(file, { cache: "no-cache" });
    if (!(await isOurs(answer, file === "./" ? build : null))) throw new Error(`the host has no ${file} of build ${build}`);
    await cache.put(file, answer);
  };
  await Promise.all(files.map(store));
  await store("./");
}

/**
 * Returns the name of the cache with the newest complete build. Caches are listed in the order of their creation.
 * @returns {Promise<string | undefined>}
 */
async function newest() {
  for (const cacheName of (await caches.keys()).reverse()) {
    if (cacheName.startsWith(PREFIX) && (await caches.match("./", { cacheName }))) return cacheName;
  }
}

// Reports whether an answer comes from this site. Broken hosts answer too, and so do networks that want their terms
// accepted. A page must belong to this site (and to `build`, if it is given), and any other file must not be a page.
async function isOurs(answer, build) {
  if (!answer.ok || answer.redirected) return false;
  const isHtml = (answer.headers.get("content-type") ?? "").startsWith("text/html");
  if (build === null || !isHtml) return build === null && !isHtml;
  return (await answer.clone().text()).includes(` data-build="${build}`);
}

/**
 * Answers with the host's page, or with the stored one if the host fails. If another page or none is at this address,
 * the stored one opens once more, so that the visitor can save what the site has stored.
 * @param {Request} request
 * @returns {Promise<Response>}
 */
async function page(request) {
  const asked = fetch(request, { cache: "no-cache" });
  const patience = new Promise((resolve) => setTimeout(resolve, PATIENCE_MS));
  const cacheName = await newest();
  if (!cacheName) return asked;
  const isGood = await Promise.race([asked.then((answer) => isToBeShown(answer, cacheName)).catch(() => false), patience]);
  const kept = isGood ? null : await caches.match("./", { cacheName });
  return kept ?? asked;
}

/**
 * Reports whether the visitor gets this answer of the host. Notes whether it has replaced the site.
 * @param {Response} answer
 * @param {string} cacheName
 * @returns {Promise<boolean>}
 */
async function isToBeShown(answer, cacheName) {
  // The host says that the site has moved or is gone.
  if (answer.type === "opaqueredirect" || answer.status === 410) return true;
  if (!answer.ok && answer.status !== 404) return false;
  const cache = await caches.open(cacheName);
  if (await isOurs(answer, "")) {
    await cache.delete(REPLACED);
    return true;
  }
  if (await cache.match(REPLACED)) return true;
  await cache.put(REPLACED, new Response());
  return false;
}

async function piece(request) {
  const options = { ignoreSearch: true };
  // The icons have the same addresses in all builds.
  const kept = await caches.match(request, { ...options, cacheName: await newest() });
  return kept ?? (await caches.match(request, options)) ?? fetch(request);
}

// Deletes the caches of older builds that no page uses. Each page holds a lock with the name of its cache. Caches after
// the newest complete one belong to builds that are being stored.
async function forgetUnused() {
  const { held = [] } = (await navigator.locks?.query()) ?? {};
  const names = await caches.keys();
  const older = names.slice(0, Math.max(names.indexOf(await newest()), 0));
  const unused = (name) => name.startsWith(PREFIX) && !held.some((lock) => lock.name === name);
  await Promise.all(older.filter(unused).map((name) => caches.delete(name)));
}
