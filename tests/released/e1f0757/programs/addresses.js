// The settings that release e1f0757 added to the address of the page. Each entry has an address, and a function that finds
// out on the opened page whether the settings took effect. `learn`, `embed`, `hall` and `lang` have no effect that a script
// can read from `window.ftqueue`, so the page only has to accept them.

/** @type {[string, () => Promise<boolean>][]} */
const addresses = [
  [
    "?nodes=1&prevote=off&check_quorum=0&stretch_timeouts=off&leave_stalled_disk=0&change_members=off&rejoin_as_learner=0&quiet_commit=off",
    async () => {
      const { features } = await ftqueue.status();
      const names = "pre_vote check_quorum stretch_timeouts leave_stalled_disk change_members rejoin_as_learner quiet_commit";
      return names.split(" ").every((name) => features[name] === false);
    },
  ],
  ["?nodes=3&prevote=on&check_quorum=1&priorities=1:90,3:0", async () => {
    const { features, nodes } = await ftqueue.status();
    return features.pre_vote && features.check_quorum && nodes.map((node) => node.priority).join() === "90,50,0";
  }],
  ["?nodes=1&learn=&hall=on&lang=en", async () => (await ftqueue.status()).leader === 1],
  ["?nodes=1&embed=cluster", async () => (await ftqueue.status()).leader === 1],
];
