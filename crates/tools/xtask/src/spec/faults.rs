//! Lists the faults that each model must find when they are put into `Raft.tla`.

use anyhow::{Result, ensure};

/// A change of the specification that makes it unsafe.
pub(super) struct Fault {
    /// The name of the missing rule if the core has a switch for it, or else a description.
    pub(super) without: &'static str,
    /// A text of the specification, and its replacement.
    edit: (&'static str, &'static str),
    /// The models that must find the fault, each with the invariant that must fail.
    pub(super) found_by: &'static [(&'static str, &'static str)],
}

impl Fault {
    /// Returns the specification with this fault.
    pub(super) fn put_into(&self, specification: &str) -> Result<String> {
        let (text, replacement) = self.edit;
        let count = specification.matches(text).count();
        ensure!(count == 1, "Raft.tla must have `{text}` once, and has it {count} times");
        Ok(specification.replace(text, replacement))
    }
}

pub(super) const FAULTS: &[Fault] = &[
    Fault {
        without: "a majority for a commit",
        edit: ("AreMajority(Copies(n, i), node[n].log)", "TRUE"),
        found_by: &[
            ("quick", "CommittedIsDurable"),
            ("slow-disks", "CommittedIsDurable"),
            ("rejoin", "CommittedIsDurable"),
        ],
    },
    Fault {
        without: "full_majority",
        edit: (r"2 * Cardinality(nodes \cap voters) >", r"2 * Cardinality(nodes \cap voters) + 2 >"),
        found_by: &[("quick", "LeaderHasMandate")],
    },
    Fault {
        without: "vote_once",
        edit: (r"node[n].vote \in {None, m.from}", "TRUE"),
        found_by: &[("quick", "ElectionSafety")],
    },
    Fault {
        without: "persist_vote",
        edit: ("Booted(d) == d @@", "Booted(d) == [vote |-> None] @@ d @@"),
        found_by: &[("quick", "ElectionSafety")],
    },
    Fault {
        without: "compare_logs_before_voting",
        edit: ("IsUpToDate(m, node[n].log)", "TRUE"),
        found_by: &[("quick", "LeaderCompleteness")],
    },
    Fault {
        without: "compare_term_before_length",
        edit: ("IsUpToDate(m, node[n].log)", "m.last >= Len(node[n].log)"),
        found_by: &[("figure-8", "LeaderCompleteness")],
    },
    Fault {
        without: "commit_own_term_only",
        edit: ("TermAt(node[n].log, i) = node[n].term", "TRUE"),
        found_by: &[("figure-8", "LeaderCompleteness")],
    },
    Fault {
        without: "wait_for_fsync",
        edit: ("THEN Agree(disk[n].log, node[n].log, i)", "THEN TRUE"),
        found_by: &[("slow-disks", "CommittedIsDurable")],
    },
    Fault {
        without: "a flush before an acknowledgement",
        edit: ("Agree(disk[n].log, Theirs(m), m.last)", "Agree(s.log, Theirs(m), m.last)"),
        found_by: &[("slow-disks", "CommittedIsDurable")],
    },
    Fault {
        without: "a flush before a vote",
        edit: (r"disk[n].term = term /\ disk[n].vote = vote", r"node[n].term = term /\ node[n].vote = vote"),
        found_by: &[("slow-disks", "LeaderHasMandate")],
    },
    Fault {
        without: "new votes after a pre-vote",
        edit: (r#"!.role = "candidate","#, r#"!.role = "candidate", !.votes = node[n].votes,"#),
        found_by: &[("pre-vote", "ElectionSafety")],
    },
    Fault {
        without: "a commit before a snapshot",
        edit: (r"node[n].base < i /\ i <= node[n].commit", r"node[n].base < i /\ i <= Len(node[n].log)"),
        found_by: &[("snapshots", "StateMachineSafety")],
    },
    Fault {
        without: "the log of an installed snapshot",
        edit: ("!.log = SubSeq(Theirs(m), 1, m.last),", ""),
        found_by: &[("snapshots", "StateMachineSafety")],
    },
    Fault {
        without: "ignore_old_snapshot",
        edit: (
            r"m.last > node[n].commit /\ ~Agree(node[n].log, Theirs(m), m.last)",
            r"(m.last <= node[n].commit \/ ~Agree(node[n].log, Theirs(m), m.last))",
        ),
        found_by: &[("old-messages", "CommittedIsDurable")],
    },
    Fault {
        without: "truncate_only_on_conflict",
        edit: ("~Agree(node[n].log, Theirs(m), i)", "TRUE"),
        found_by: &[("old-messages", "CommittedIsDurable")],
    },
    Fault {
        without: "commit_by_both_majorities",
        edit: (
            "AreMajority(Copies(n, i), node[n].log)",
            r"LET old == Members(node[n].log).old IN 2 * Cardinality(Copies(n, i) \cap old) > Cardinality(old)",
        ),
        found_by: &[("members", "CommittedIsDurable")],
    },
    Fault {
        without: "elect_by_both_majorities",
        edit: (
            r"AreMajority(node[n].votes \cup {n}, node[n].log)",
            r"LET old == Members(node[n].log).old IN 2 * Cardinality((node[n].votes \cup {n}) \cap old) > Cardinality(old)",
        ),
        found_by: &[("members", "LeaderHasMandate")],
    },
    Fault {
        without: "a count of only the voters",
        edit: (r"Cardinality(nodes \cap voters)", "Cardinality(nodes)"),
        found_by: &[("members", "ElectionSafety")],
    },
    Fault {
        without: "catch_up_after_wipe",
        edit: ("StartFrom(n, Empty(Nobody))", "StartFrom(n, Empty(None))"),
        found_by: &[("wipe", "ElectionSafety"), ("rejoin", "CommittedIsDurable")],
    },
    Fault {
        without: "the entry of an admission",
        edit: (r"a.index <= s.commit /\ Agree(disk[n].log, s.log, a.index)", "TRUE"),
        found_by: &[("rejoin", "CommittedIsDurable")],
    },
    Fault {
        without: "the identity of disks",
        edit: ("m.disks[n] <= DiskOf(node[n].log, n)", "TRUE"),
        found_by: &[("replaced-disk", "ElectionSafety"), ("two-disks", "DisksDiffer")],
    },
    Fault {
        without: "the identity in a vote",
        edit: ("m.disks[n] = 0", r#"m.disks[n] = 0 \/ m.type = "Vote""#),
        found_by: &[("replaced-disk", "LeaderCompleteness")],
    },
    Fault {
        without: "the identity of a rejoining disk",
        edit: ("m.disks[n] <= a.index", "TRUE"),
        found_by: &[("two-disks", "DisksDiffer")],
    },
];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::fs;
    use std::path::Path;

    use super::*;

    #[test]
    fn each_fault_fits_the_specification_and_each_model_has_one() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../spec");
        let specification = fs::read_to_string(folder.join("Raft.tla")).unwrap();
        let mut tested = BTreeSet::new();
        for fault in FAULTS {
            fault.put_into(&specification).unwrap();
            tested.extend(fault.found_by.iter().map(|(model, _)| Path::new(model).with_extension("cfg")));
        }
        assert_eq!(tested, BTreeSet::from_iter(site::files::list(&folder.join("models")).unwrap()));
    }
}
