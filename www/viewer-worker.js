// Reads, judges and draws the logs of another Raft, in a Worker. The first message has the files and the patterns. Each later one
// is a request in JSON, or the bytes of one of our own runs.
import init, { Reader } from "./viewer.js";

/** @typedef {[[string, Blob][], string | undefined] | string | Uint8Array} Message */

/** @type {Promise<Reader>} */
let reader = init().then(() => new Reader());
let timer = 0;

/**
 * @param {Reader} ready
 * @param {Message} message
 * @returns {Promise<Reader>}
 */
async function handle(ready, message) {
  if (typeof message === "string") ready.handle(message);
  else if (message instanceof Uint8Array) ready.show_ours(message);
  else {
    const [files, patterns] = message;
    for (const [name, blob] of files) {
      ready.add(name, await blob.arrayBuffer().then((buffer) => new Uint8Array(buffer), () => undefined));
    }
    ready.read(patterns);
  }
  // Gestures that wait are carried out first, and the timeline is drawn once for all of them.
  timer ||= setTimeout(() => {
    timer = 0;
    ready.flush();
  });
  return ready;
}

/** @param {MessageEvent<Message>} event */
self.onmessage = ({ data }) => {
  reader = reader.then((ready) => handle(ready, data));
  reader.catch((error) => self.reportError(error));
};
