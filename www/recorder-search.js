// Runs the jobs of a search in a Worker of its own, with the recorder's module. The Worker's name says which search it is. The page
// terminates it when the search is over.
import init, { search } from "./recorder.js";

const NOTHING = new Uint8Array();
let ready;

/** @param {MessageEvent<[string, Uint8Array?, Uint8Array?]>} event The page's build, the cluster's state and the job; or a rule. */
self.onmessage = ({ data: [build, state = NOTHING, job = NOTHING] }) => {
  // Each job waits for the one before it, which may still fetch the code.
  ready = (ready ?? init())
    .then(() => search(self.name, build, state, job))
    .then((result) => result && self.postMessage(result))
    .catch((error) => self.reportError(error));
};
