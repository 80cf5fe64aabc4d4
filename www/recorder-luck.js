// Runs futures with other luck in a Worker of its own, with the recorder's module. The page sends batches, gets one result
// for each, and terminates the Worker when the curve is finished.
import init, { run_with_other_luck } from "./recorder.js";

let ready;

/** @param {MessageEvent<[string, Uint8Array, Uint8Array]>} event The page's build, the setup and the batch. */
self.onmessage = ({ data }) =>
  (ready ??= init()).then(() => self.postMessage(run_with_other_luck(...data))).catch((error) => self.reportError(error));
