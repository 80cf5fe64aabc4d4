// Searches for a future in a Worker of its own, with the recorder's module. The page sends one job, and terminates the
// Worker when the search is over.
import init, { search_futures } from "./recorder.js";

/** @param {MessageEvent<[string, Uint8Array, Uint8Array]>} event The page's build, the cluster's state and the job. */
self.onmessage = ({ data }) => init().then(() => search_futures(...data)).catch((error) => self.reportError(error));
