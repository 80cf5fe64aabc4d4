// Keeps the log files of the nodes where the browser stores none. This Worker lives as long as the page, so a crash of a node erases nothing.
//
// A node has a port to it. It first gets its two files, or `null` if there are none. Then it posts `[file, at, bytes]` to write,
// `[file, length]` to shorten, and `0` to flush. The answer `0` says that everything before that flush is kept.

/** @typedef {{ bytes: Uint8Array, length: number }} LogFile `bytes` has room to grow. */

/** @type {Map<string, Map<number, LogFile[]>>} By epoch and node. */
const epochs = new Map();
/** @type {Map<number, MessagePort>} */
const ports = new Map();
/** The epoch of the last order. An undo of a rollback returns to it. */
let lastEpoch = "";

/** @type {(bytes?: Uint8Array) => LogFile} */
const fileOf = (bytes = new Uint8Array()) => ({ bytes, length: bytes.length });

/**
 * @param {LogFile} file
 * @param {[number, Uint8Array?]} change
 * @returns {void}
 */
function apply(file, [at, bytes]) {
  const end = at + (bytes?.length ?? 0);
  if (end > file.bytes.length) {
    const larger = new Uint8Array(2 * end);
    larger.set(file.bytes);
    file.bytes = larger;
  }
  if (bytes) file.bytes.set(bytes, at);
  else file.bytes.fill(0, end, file.length);
  file.length = bytes ? Math.max(file.length, end) : end;
}

/**
 * Takes an order of the page. With a port, a node opens its files; with `logs`, an epoch begins; else a node's files are deleted.
 * @param {MessageEvent<{ epoch: string, node: number, port?: MessagePort, logs?: [number, Uint8Array][] }>} event
 */
self.onmessage = ({ data: { epoch, node, port, logs } }) => {
  if (logs) {
    for (const old of epochs.keys()) if (old !== lastEpoch) epochs.delete(old);
    epochs.set(epoch, new Map(logs.map(([id, log]) => [id, [fileOf(log), fileOf()]])));
  }
  const disks = epochs.get(epoch) ?? new Map();
  epochs.set(lastEpoch = epoch, disks);
  if (logs) return;
  // What a crashed node has posted can still be on its way. None of it was flushed, and none may reach the files of its next life.
  const old = ports.get(node);
  if (old) Object.assign(old, { onmessage: null }).close();
  if (!port) return void disks.delete(node);
  ports.set(node, port);
  /** @type {LogFile[] | undefined} */
  const found = disks.get(node);
  port.postMessage(found?.map(({ bytes, length }) => bytes.slice(0, length)) ?? null);
  const files = found ?? [fileOf(), fileOf()];
  disks.set(node, files);
  port.onmessage = ({ data }) => (data ? apply(files[data[0]], data.slice(1)) : port.postMessage(0));
};
