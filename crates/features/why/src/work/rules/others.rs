//! The rules of starts, clients, snapshots and members, and those that keep a leader in place or move it.

use causes::Topic;
use ftqueue::Sequence;
use raft_core::{Duration, Edit, Line, LogIndex, NodeId, ReadRound, Refusal, Rule, Source, Term};
use story::quorum::Threshold;

use super::draft::{Draft, compared, optional, term_at};
use crate::messages::RuleUse;
use crate::work::transition::{Core, Transition};

const TRANSFER: &str = "A leader brings another voter up to date, and asks it to start an election at once. It gives up after one timeout.";
pub(super) const REJOIN: &str = "A node without its disk has forgotten what it has confirmed, so it catches up before it votes. The dissertation (3.8) makes it a new member instead.";

/// Returns what a node that has just started knows.
pub(in crate::work) fn start(core: &Core) -> RuleUse {
    let view = core.view();
    let id = view.id;
    let base = view.snapshot_index();
    let rule = "A crash erases the queues and the commit index. When a leader says again what is committed, the node rebuilds its queues from its log.";
    let stored = if core.config().rules.persist_vote {
        "Term and vote are on the disk."
    } else {
        "The term is on the disk, but no vote is."
    };
    Draft::new(core, format!("{id} keeps only what is on its disk."), rule, Source::AppendEntries)
        .fact(stored, format!("currentTerm {}", view.term.0))
        .explained_by(Topic::Term)
        .fact("The log is on the disk.", format!("log.length {}", view.last_index()))
        .explained_by_entry(view.last_index())
        .about([(id, view.last_index())])
        .code("start", &[("snapshot_index", &base)])
        .switch(Rule::WaitForFsync)
        .done()
}

/// Returns how many of so many voters a decision needs.
pub(in crate::work) fn majority(core: &Core, voters: usize) -> RuleUse {
    let [votes, copies] = [Line::VotesNeeded, Line::CopiesNeeded].map(|line| Threshold::on(line, core).needed(voters));
    let outcome = if votes == copies {
        format!("A decision needs {votes} of {voters} voters.")
    } else {
        format!("An election needs {votes} of {voters} voters, and a commit needs {copies}.")
    };
    let rule = "Elections and commits need more than half of all voters, whether these run or not. So two groups can never both decide.";
    Draft::new(core, outcome, rule, Source::Elections)
        .line(core, Line::VotesNeeded, &[("voters", &voters)])
        .edited(core, Line::VotesNeeded, &[voters as u64])
        .edited(core, Line::CopiesNeeded, &[voters as u64])
        .switch(Rule::FullMajority)
        .done()
}

/// Returns how an edit decides with these arguments.
pub(in crate::work) fn decision(core: &Core, edit: &Edit, arguments: &[u64]) -> RuleUse {
    let id = core.view().id;
    let line = edit.line();
    Draft::new(core, format!("{id} follows the edited line."), line.reason(), line.source())
        .edited(core, line, arguments)
        .done()
}

/// Returns why a leader has every committed entry.
pub(in crate::work) fn complete_log(core: &Core) -> RuleUse {
    let id = core.view().id;
    completeness(core, format!("{id} has every committed write."))
}

/// Returns the rule that should have kept a node without a committed entry from leading.
pub(in crate::work) fn incomplete_log(core: &Core) -> RuleUse {
    let id = core.view().id;
    completeness(core, format!("{id} lacks a committed entry."))
}

fn completeness(core: &Core, outcome: String) -> RuleUse {
    let rule = "A commit needs a majority, and so does the election of any later term. These two share a node. It has the entry, and refuses a candidate with an older log.";
    Draft::new(core, outcome, rule, Source::Safety)
        .line(core, Line::VotesNeeded, &[("voters", &core.view().configuration.voters().count())])
        .switch(Rule::CompareLogsBeforeVoting)
        .done()
}

/// Returns why a leader that was replaced goes on.
pub(in crate::work) fn unaware(core: &Core) -> RuleUse {
    let id = core.view().id;
    let term = core.view().term;
    let rule = "A node knows only what messages tell it. An old leader goes on until it hears of a higher term, but it cannot commit without a majority.";
    Draft::new(core, format!("{id} still leads {term}."), rule, Source::Terms)
        .fact("No higher term has reached it.", format!("currentTerm {}", term.0))
        .explained_by(Topic::Term)
        .code("higher-term", &[("self.hard_state.term", &term.0)])
        .done()
}

/// Returns why a node ignores a leader whose log contradicts its own at `index`.
pub(in crate::work) fn protection(core: &Core, leader: NodeId, index: LogIndex) -> RuleUse {
    let id = core.view().id;
    let committed = core.view().commit_index;
    let rule = "A committed entry is final. With all rules, no leader contradicts one. A node that knows of the commit ignores a leader that does.";
    Draft::new(core, format!("{id} ignores {leader}."), rule, Source::FtQueue)
        .sent_by(leader)
        .refusal(true)
        .check(
            false,
            ["", "The leader has another entry where its own is committed."],
            compared(("index", index.0), ("commitIndex", committed.0)),
        )
        .explained_by(Topic::CommitIndex)
        .about([(id, index), (leader, index)])
        .code("contradiction", &[("self.commit_index", &committed)])
        .done()
}

pub(in crate::work) fn redirect(core: &Core, leader: NodeId) -> RuleUse {
    let node = core.view().id;
    let rule = "Only the leader takes requests. Any other node names the leader that it knows.";
    Draft::new(core, format!("{node} sends the client to {leader}."), rule, Source::Clients)
        .code("redirect", &[("self.leader", &optional(Some(leader)))])
        .done()
}

/// Returns why the second of two entries with the same write changes nothing.
pub(in crate::work) fn repeat(core: &Core, sequence: Sequence, [first, index]: [LogIndex; 2]) -> RuleUse {
    let id = core.view().id;
    let rule = "A client numbers its writes. The queues remember the last number and its answer, so a write that comes again counts once.";
    Draft::new(core, format!("Entry {index} repeats entry {first}, and changes nothing."), rule, Source::Clients)
        .fact("Both entries have the same client and number.", sequence.0.to_string())
        .explained_by_entry(index)
        .about([(id, first), (id, index)])
        .code("repeat", &[("sequence", &sequence.0)])
        .switch(Rule::DeduplicateInMachine)
        .done()
}

pub(super) fn read(step: &Transition, round: ReadRound) -> RuleUse {
    let id = step.id();
    let rule = "A leader may have been replaced without knowing it. So before it answers a read, a majority must answer a new round of heartbeats.";
    // Almost any missing rule can mislead it: a miscounted round, an old one, or a second leader of its term.
    let (outcome, finding) = if step.before.is_raft() {
        (format!("{id} knows that it still led when the read arrived."), "A majority has answered this round.")
    } else {
        (format!("{id} believes that it still leads."), "It counts this round as answered.")
    };
    Draft::new(&step.before, outcome, rule, Source::Clients)
        .fact(finding, format!("readRound {}", round.0))
        .explained_by(Topic::Leads)
        .code(
            "read",
            &[
                ("confirmed", &round.0),
                ("self.commit_index", &step.after.view().commit_index),
                ("applied", &step.after.view().last_applied),
            ],
        )
        .switch(Rule::ConfirmLeadershipBeforeRead)
        .done()
}

pub(super) fn snapshot(step: &Transition, index: LogIndex, term: Term) -> RuleUse {
    let id = step.id();
    let last = step.before.view().last_index();
    let rule = "The leader has deleted old entries, and kept only their result. A follower that needs one of them gets this snapshot instead.";
    let has_last_entry = term_at(&step.before, index) == Some(term);
    let edit = step.before.edits().of(Line::KeepsLog);
    let drops_log = step.before.config().rules.drop_log_behind_snapshot;
    let outcome = if edit.map_or(drops_log, |edit| edit.decide(&[has_last_entry.into()]) == 0) {
        format!("{id} replaces its log and its queues with the snapshot.")
    } else {
        format!("{id} replaces its queues with the snapshot, and keeps any later entries.")
    };
    Draft::new(&step.before, outcome, rule, Source::InstallSnapshot)
        .check(
            !has_last_entry,
            ["It lacks the snapshot’s last entry.", "It has the snapshot’s last entry."],
            compared(("lastIncludedIndex", index.0), ("log.length", last.0)),
        )
        .explained_by_entry(index)
        .about([(id, index)])
        .code("install", &[("index", &index), ("term", &term.0)])
        .edited(&step.before, Line::KeepsLog, &[has_last_entry.into()])
        .done()
}

pub(super) fn no_contact(step: &Transition, silence: Duration) -> RuleUse {
    let id = step.id();
    let silence = format!("{} ms", trace::timer_ms(silence));
    let rule = "A leader that no majority answers for a whole timeout gives up, so that clients look for another.";
    Draft::new(&step.before, format!("{id} stops leading."), rule, Source::CheckQuorum)
        .fact("No majority has answered it.", silence.clone())
        .explained_by(Topic::Role)
        .code(
            "check-quorum",
            &[
                ("silence", &silence),
                ("self.options.features.check_quorum", &step.before.options().features.check_quorum),
            ],
        )
        .done()
}

pub(in crate::work) fn stretch(core: &Core) -> RuleUse {
    let id = core.view().id;
    let rule = "A timeout must be longer than a round trip, or no election ends. A node that measures long delays makes its timeouts longer.";
    Draft::new(core, format!("{id} stretches its timeouts."), rule, Source::FtQueue)
        .code("stretch", &[("self.delays.tenths", &core.view().stretch_tenths)])
        .done()
}

pub(super) fn transfer(step: &Transition, to: NodeId) -> RuleUse {
    let from = step.id();
    Draft::new(&step.before, format!("{from} asks {to} to take over as leader."), TRANSFER, Source::Transfer)
        .code("transfer", &[("attempt.to", &to.0), ("self.log.last_index()", &step.after.view().last_index())])
        .switch(Rule::TransferHasDeadline)
        .done()
}

pub(super) fn failed_transfer(step: &Transition, refusal: Refusal) -> RuleUse {
    let node = step.id();
    let draft = Draft::new(&step.before, format!("{node} cannot hand over the lead."), TRANSFER, Source::Transfer);
    let name = if matches!(refusal, Refusal::TransferFailed(_)) { "transfer-end" } else { "transfer-refusal" };
    refused(draft, name, refusal)
}

pub(super) fn refused_change(step: &Transition, refusal: Refusal) -> RuleUse {
    let node = step.id();
    let rule = "A leader checks a change of the members before it writes it into its log.";
    refused(
        Draft::new(&step.before, format!("{node} refuses to change the members."), rule, Source::FtQueue),
        "change-refusal",
        refusal,
    )
}

fn refused(draft: Draft, code: &str, refusal: Refusal) -> RuleUse {
    draft
        .refusal(true)
        .check(false, ["", &refusal.to_string()], String::new())
        .code(code, &[("refusal", &format!("{refusal:?}"))])
        .done()
}

pub(in crate::work) fn members(core: &Core) -> RuleUse {
    let view = core.view();
    let id = view.id;
    let index = view.configuration_index;
    let rule = "The members are an entry of the log. New ones first catch up. Then old and new voters decide together, and at last only the new ones.";
    Draft::new(core, format!("{id} uses the members of entry {index}."), rule, Source::Members)
        .fact(&view.configuration.to_string(), String::new())
        .about([(id, index)])
        .code("members", &[("index", &index)])
        .switch(Rule::CommitByBothMajorities)
        .done()
}

pub(in crate::work) fn rejoin(core: &Core) -> RuleUse {
    let node = core.view().id;
    Draft::new(core, format!("Until it has caught up, {node} is only a learner."), REJOIN, Source::FtQueue)
        .code("vote-rejoining", &[])
        .switch(Rule::CatchUpAfterWipe)
        .done()
}
