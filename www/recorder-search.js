// Searches for a future, through all states, or for a run without a rule, in a Worker of its own, with the recorder's module. The
// page sends one job, and terminates the Worker when the search is over.
import init, { raft_events_without, search_all_states, search_futures } from "./recorder.js";

const searches = {
  "all-states": search_all_states,
  /** @param {string} rule */
  "raft-events": (rule) => self.postMessage(raft_events_without(rule)),
};
const search = searches[self.name] ?? search_futures;

/** @param {MessageEvent<[string, Uint8Array, Uint8Array] | [string]>} event The page's build, the cluster's state and the job; or a rule. */
self.onmessage = ({ data }) => init().then(() => search(...data)).catch((error) => self.reportError(error));
