//! The texts about configurations, their changes, and nodes that come back without their data.

use std::fmt::{self, Display, Formatter};

use crate::{
    ADDRESS_BYTES_MAX, Change, ChangeHold, Configuration, MEMBERS_MAX, MembershipEvent, NodeId, Refusal, RejoinEnd,
    Source, Standing,
};

/// Returns `1 2 5`, or a dash for no node.
fn numbers(nodes: &mut dyn Iterator<Item = NodeId>) -> String {
    let numbers: Vec<String> = nodes.map(|node| node.0.to_string()).collect();
    if numbers.is_empty() {
        "–".to_owned()
    } else {
        numbers.join(" ")
    }
}

impl Display for Configuration {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let (voters, next) = (numbers(&mut self.voters()), numbers(&mut self.next_voters()));
        if self.is_joint {
            write!(f, "old voters {voters} and new voters {next}")?;
        } else if self.is_changing() {
            write!(f, "voters {voters}, planned {next}")?;
        } else {
            write!(f, "voters {voters}")?;
        }
        if self.learners().next().is_some() {
            write!(f, "; learners {}", numbers(&mut self.learners()))?;
        }
        Ok(())
    }
}

impl Display for Standing {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Standing::Voter => "voter",
            Standing::Learner => "learner",
            Standing::Outside => "not a member",
        })
    }
}

impl Display for Change {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        if self.goals.is_empty() {
            return f.write_str("change addresses");
        }
        for (position, (node, goal)) in self.goals.iter().enumerate() {
            f.write_str(if position == 0 { "" } else { ", " })?;
            match goal {
                Standing::Voter => write!(f, "make {node} a voter")?,
                Standing::Learner => write!(f, "make {node} a learner")?,
                Standing::Outside => write!(f, "remove {node}")?,
            }
        }
        Ok(())
    }
}

impl Display for Refusal {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Refusal::MembersAreFixed => f.write_str("changes of the members are switched off"),
            Refusal::LastVoter => f.write_str("no voter would remain; add another one first"),
            Refusal::TooManyMembers => write!(f, "a cluster has at most {MEMBERS_MAX} members"),
            Refusal::BadMember(node) => {
                write!(
                    f,
                    "{node} needs a number above 0, one goal, and an address of at most {ADDRESS_BYTES_MAX} bytes"
                )
            }
            Refusal::NeedsUpgrade(node) => write!(f, "{node} runs an earlier version; upgrade it first"),
            Refusal::NotAVoter(node) => write!(f, "{node} is not a voter, so it cannot lead"),
            Refusal::NoSuccessor => f.write_str("no other voter can take over"),
            Refusal::TransferFailed(node) => {
                write!(
                    f,
                    "{node} did not become leader in time; check that it runs and is connected"
                )
            }
        }
    }
}

impl std::error::Error for Refusal {}

impl Display for ChangeHold {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            ChangeHold::NoCommitInTerm => f.write_str("no entry of the leader's own term is committed yet"),
            ChangeHold::InProgress => f.write_str("another change is in progress"),
            ChangeHold::CatchingUp(node) => write!(f, "{node} has not caught up yet"),
        }
    }
}

impl Display for MembershipEvent {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            MembershipEvent::ConfigurationAdopted { configuration, went_back: true, .. } => {
                write!(
                    f,
                    "Returned to an earlier configuration, because the later one was dropped: {configuration}"
                )
            }
            MembershipEvent::ConfigurationAdopted { index, configuration, .. } => {
                write!(f, "Uses the configuration of entry {index}: {configuration}")
            }
            MembershipEvent::ChangeHeld(reason) => write!(f, "A change of the members waits: {reason}"),
            MembershipEvent::ChangeRefused(reason) => write!(f, "Refused to change the members: {reason}"),
            MembershipEvent::StayedOut => {
                f.write_str("Hears no leader, but starts no election: this node is not a voter")
            }
            MembershipEvent::RejoinStarted => {
                f.write_str("Acts as a learner: it may have lost votes and entries with its disk")
            }
            MembershipEvent::RejoinAdmitted { node, index } => {
                write!(
                    f,
                    "{node} has an empty disk: it counts again when it has the committed entry {index}"
                )
            }
            MembershipEvent::RejoinWithoutLeader => {
                f.write_str("Too few members have their data: may vote for the most up-to-date log of all members")
            }
            MembershipEvent::RejoinEnded(reason) => f.write_str(match reason {
                RejoinEnd::CaughtUp => "May vote again: it has every entry that it can have acknowledged before",
                RejoinEnd::NewCluster => "May vote: the cluster is new, so it has promised nothing",
                RejoinEnd::Unsupported => "May vote without catching up: not all members support a wait",
            }),
        }
    }
}

impl MembershipEvent {
    pub(super) fn source(&self) -> Source {
        match self {
            MembershipEvent::ConfigurationAdopted { .. } => Source::Configurations,
            MembershipEvent::ChangeHeld(ChangeHold::CatchingUp(_)) | MembershipEvent::StayedOut => Source::Members,
            MembershipEvent::ChangeHeld(ChangeHold::NoCommitInTerm) => Source::Errata,
            MembershipEvent::ChangeHeld(ChangeHold::InProgress) => Source::MemberSafety,
            MembershipEvent::ChangeRefused(_)
            | MembershipEvent::RejoinStarted
            | MembershipEvent::RejoinAdmitted { .. }
            | MembershipEvent::RejoinWithoutLeader
            | MembershipEvent::RejoinEnded(_) => Source::FtQueue,
        }
    }
}
