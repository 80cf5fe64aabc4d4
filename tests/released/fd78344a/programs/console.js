// Calls the function that release fd78344a added to `window.ftqueue`, and reads the fields of its result. It runs in the
// browser's console, on a page whose cluster has a leader and several nodes. It ends with an error at the first difference.
// New functions and fields do not matter to it.

/** @type {(what: string, value: unknown, expected: unknown) => void} */
const equals = (what, value, expected) => {
  const [is, wanted] = [JSON.stringify(value), JSON.stringify(expected)];
  if (is !== wanted) throw new Error(`${what} is ${is}, not ${wanted}`);
};
/** @type {(result: string, object: object, fields: string) => void} */
const reads = (result, object, fields) => {
  for (const field of fields.split(" ")) equals(`whether ${result} has ${field}`, field in object, true);
};

await ftqueue.submit("create_queue 78");
await ftqueue.look((await ftqueue.status()).now_ms);

const committed = await ftqueue.why("entry 1 is committed on node 2");
reads("why()", committed, "question answer run at_us causes parts previous_change_us next_change_us further");
equals("why().at_us", committed.at_us, (await ftqueue.past()).at_us);
equals("why().answer", committed.answer, committed.causes[0].text);
for (const cause of committed.causes) reads("why().causes[]", cause, "at_us text message");
const { message } = committed.causes.find((cause) => cause.message !== null);
reads("why().causes[].message", message, "from to kind label sent_us arrives_us");

const { parts } = await ftqueue.why("slowest call");
equals("whether a call has parts", parts.length > 0, true);
for (const part of parts) reads("why().parts[]", part, "key name us");

equals("whether a missing node is explained", await ftqueue.why("role of node 99").then(() => true, () => false), false);
await ftqueue.look();
