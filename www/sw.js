// The service worker stores complete builds of the site: its own build for visits without a network, and older builds
// while one of their pages is open.
//
// The page itself comes from the host, if the host answers soon and without an error. All other files are in a folder
// with the build's name. A stored file is therefore always the right one, and no page mixes two builds.
//
// The build of the site puts the constants `BUILD` and `FILES` in front of this text.

const SCOPE = self.registration.scope;
// Caches belong to the whole origin, and there may be another copy of this site under another path.
const PREFIX = `ftqueue ${SCOPE} `;
const CACHE = PREFIX + BUILD;
// How long to wait for the host's page if one is stored, in milliseconds.
const PATIENCE_MS = 3000;
// The cache has this entry if the host's last answer was another page, or none. See `control/builds.rs`.
const REPLACED = "replaced";

self.addEventListener("install", (event) => event.waitUntil(keep().then(() => self.skipWaiting())));
self.addEventListener("activate", (event) => event.waitUntil(forgetUnused().then(() => self.clients.claim())));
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

async function keep() {
  const cache = await caches.open(CACHE);
  await Promise.all(FILES.map(async (file) => {
    const answer = await fetch(file, { cache: "no-cache" });
    if (!(await isOurs(answer, file === "./" ? BUILD : null))) throw new Error(`the host has no ${file} of build ${BUILD}`);
    await cache.put(file, answer);
  }));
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
  const isGood = await Promise.race([asked.then(isToBeShown).catch(() => false), patience]);
  const kept = isGood ? null : await (await caches.open(CACHE)).match("./");
  return kept ?? asked;
}

/**
 * Reports whether the visitor gets this answer of the host. Notes whether it has replaced the site.
 * @param {Response} answer
 * @returns {Promise<boolean>}
 */
async function isToBeShown(answer) {
  // The host says that the site has moved or is gone.
  if (answer.type === "opaqueredirect" || answer.status === 410) return true;
  if (!answer.ok && answer.status !== 404) return false;
  const cache = await caches.open(CACHE);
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
  const kept = await (await caches.open(CACHE)).match(request, options);
  return kept ?? (await caches.match(request, options)) ?? fetch(request);
}

// Deletes the caches of older builds that no page uses. Each page holds a lock with the name of its cache. Caches are
// listed in the order of their creation, so those after this build's belong to a newer build that is being installed.
async function forgetUnused() {
  const { held = [] } = (await navigator.locks?.query()) ?? {};
  const names = await caches.keys();
  const older = names.slice(0, Math.max(names.indexOf(CACHE), 0));
  const unused = (name) => name.startsWith(PREFIX) && !held.some((lock) => lock.name === name);
  await Promise.all(older.filter(unused).map((name) => caches.delete(name)));
}
