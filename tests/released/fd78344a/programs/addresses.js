// The setting that release fd78344a added to the address of the page. Each entry has an address, and a function that finds
// out on the opened page whether the settings took effect. `view` has no effect that a script can read from
// `window.ftqueue`, so the page only has to accept it.

/** @type {[string, () => Promise<boolean>][]} */
const addresses = [
  ["?nodes=1&view=simple", async () => (await ftqueue.status()).leader === 1],
  ["?nodes=3&view=workbench", async () => (await ftqueue.status()).leader !== null],
];
