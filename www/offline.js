// Has the service worker store this build, so that the next visit works without a network. Only built sites contain
// this file.
//
// The build of the site puts the constant `FILES` in front of this text: the build's files, relative to this one.
import { ownScript } from "./page.js";

// Storing the site would take bandwidth from the files that the first election needs. The page therefore says when to
// begin. It may fail to do so.
const LATE_MS = 5000;

/**
 * Asks the active service worker, if there is one. After a forced reload, it does not control the page.
 * @returns {Promise<void>}
 */
async function askToStore() {
  const files = FILES.map((file) => new URL(file, import.meta.url).href);
  const registration = await navigator.serviceWorker.getRegistration();
  registration?.active?.postMessage({ build: document.documentElement.dataset.build, files });
}

/** @returns {Promise<void>} */
async function keep() {
  // The first service worker takes over the page when it is installed, and so does one with a changed script.
  navigator.serviceWorker.addEventListener("controllerchange", askToStore);
  await askToStore();
  await navigator.serviceWorker.register(ownScript("sw.js"));
}

if ("serviceWorker" in navigator) {
  new Promise((begin) => {
    setTimeout(begin, LATE_MS);
    window.addEventListener("ftqueue-started", begin);
  }).then(keep).catch((error) => console.warn("The site will not work offline:", error));
}
