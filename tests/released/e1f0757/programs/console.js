// Calls the functions that release e1f0757 added to `window.ftqueue`, and reads the fields that it added. It runs in the
// browser's console, on a page whose cluster has a leader and only its founders. It ends with an error at the first
// difference. New functions and fields do not matter to it.

/** @type {(what: string, value: unknown, expected: unknown) => void} */
const equals = (what, value, expected) => {
  const [is, wanted] = [JSON.stringify(value), JSON.stringify(expected)];
  if (is !== wanted) throw new Error(`${what} is ${is}, not ${wanted}`);
};
/** @type {(result: string, object: object, fields: string) => void} */
const reads = (result, object, fields) => {
  for (const field of fields.split(" ")) equals(`whether ${result} has ${field}`, field in object, true);
};
/** @type {(result: string, cluster: { configuration: object, features: object, nodes: object[] }) => void} */
const readsCluster = (result, cluster) => {
  reads(`${result}.configuration`, cluster.configuration, "voters next_voters learners joint");
  reads(`${result}.features`, cluster.features, "pre_vote check_quorum stretch_timeouts leave_stalled_disk");
  reads(`${result}.features`, cluster.features, "change_members rejoin_as_learner quiet_commit");
  for (const node of cluster.nodes) {
    reads(`${result}.nodes[]`, node, "configuration configuration_index deaf priority rejoining stretch");
  }
};

const before = await ftqueue.status();
readsCluster("status()", before);
const founders = before.configuration.voters;
const [voter, learner] = [founders.length + 1, founders.length + 2];

equals("addNode()", await ftqueue.addNode(), voter);
equals("addNode({ learner: true })", await ftqueue.addNode({ learner: true }), learner);
const grown = await ftqueue.status();
equals("the voters", grown.configuration.voters, [...founders, voter]);
equals("the learners", grown.configuration.learners, [learner]);

equals("whether a learner may lead", await ftqueue.makeLeader(learner).then(() => true, () => false), false);
equals("makeLeader()", await ftqueue.makeLeader(voter), voter);
equals("removeNode()", await ftqueue.removeNode(learner), learner);
equals("the learners after the removal", (await ftqueue.status()).configuration.learners, []);

await ftqueue.look(grown.now_ms);
readsCluster("past()", await ftqueue.past());
await ftqueue.look();
