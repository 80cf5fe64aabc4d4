// Searches for a future, or through all states, in a Worker of its own, with the recorder's module. The page sends one
// job, and terminates the Worker when the search is over.
import init, { search_all_states, search_futures } from "./recorder.js";

const search = self.name === "all-states" ? search_all_states : search_futures;

/** @param {MessageEvent<[string, Uint8Array, Uint8Array]>} event The page's build, the cluster's state and the job. */
self.onmessage = ({ data }) => init().then(() => search(...data)).catch((error) => self.reportError(error));
