// This replaces the service worker during development, and at an address that the site has left. A browser that has
// stored a built site from this address fetches this file and deletes what it has stored.
self.addEventListener("install", () => self.skipWaiting());
self.addEventListener("activate", (event) => event.waitUntil(retire()));

async function retire() {
  const names = await caches.keys();
  // Other copies of the site on this host keep their caches.
  const prefix = `ftqueue ${self.registration.scope} `;
  await Promise.all(names.filter((name) => name.startsWith(prefix)).map((name) => caches.delete(name)));
  await self.registration.unregister();
}
