//! The rules by which entries are stored, confirmed, committed and applied.

use causes::Topic;
use raft_core::{AppendEntriesReply, AppendOutcome, Event, Line, LogIndex, Message, NodeId, Role, Rule, Source, Term};
use story::quorum::Threshold;

use super::draft::{Draft, compared, term_at, term_name};
use crate::messages::RuleUse;
use crate::work::transition::{Core, Transition};

pub(in crate::work) fn own_entry(step: &Transition, index: LogIndex) -> RuleUse {
    let id = step.id();
    let term = step.after.view().term;
    let rule = "Only the leader decides the order. It adds each entry to the end of its own log, and sends copies. Stored is not yet committed.";
    Draft::new(&step.before, format!("{id} stores entry {index}."), rule, Source::AppendEntries)
        .fact("It is the leader of its term.", format!("currentTerm {}", term.0))
        .explained_by(Topic::Leads)
        .about([(id, index)])
        .code("own-entry", &[("self.hard_state.term", &term.0), ("index", &index)])
        .done()
}

/// Returns the rule by which a follower takes or refuses an append, unless it has ignored the message.
pub(in crate::work) fn append(step: &Transition) -> Option<RuleUse> {
    let (leader, Message::AppendEntries(append)) = step.message.as_ref()? else {
        return None;
    };
    let id = step.id();
    let view = step.before.view();
    let previous = append.prev_log_index;
    // A node that may have lost its disk asks for admission before it reads an append.
    let mut outcome = (!view.is_rejoining).then(|| format!("{id} restarts its timer, and stores nothing new."));
    let mut is_refusal = false;
    for event in &step.events {
        match event {
            Event::Ignored { .. } => return None,
            Event::AppendRefused { .. } => {
                (outcome, is_refusal) = (Some(format!("{id} refuses the message of {leader}.")), true)
            }
            Event::Appended { first: index, last, .. } if index == last => {
                outcome = Some(format!("{id} stores entry {index}."))
            }
            Event::Appended { first, last, .. } => outcome = Some(format!("{id} stores entries {first} to {last}.")),
            _ => {}
        }
    }
    let rule = "A follower refuses a leader whose term is older than its own. It takes entries only if it has the entry before them. Then both logs are equal up to there.";
    let draft = Draft::new(&step.before, outcome?, rule, Source::AppendEntries)
        .sent_by(*leader)
        .refusal(is_refusal)
        .check_term(append.term, view.term);
    if append.term < view.term {
        return Some(
            draft
                .code("stale-leader", &[("ours", &view.term.0), ("append.term", &append.term.0)])
                .line(&step.before, Line::ObeysLeader, &[("their_term", &append.term.0), ("our_term", &view.term.0)])
                .edited(&step.before, Line::ObeysLeader, &[append.term.0, view.term.0])
                .switch(Rule::RefuseStaleAppend)
                .done(),
        );
    }
    if previous < view.snapshot_index() {
        let values = compared(("prevLogIndex", previous.0), ("lastIncludedIndex", view.snapshot_index().0));
        let draft = draft.fact("Its snapshot has the previous entry.", values).explained_by_entry(previous);
        return Some(
            draft
                .code(
                    "previous-in-snapshot",
                    &[("prev_log_index", &previous), ("self.log.base()", &view.snapshot_index())],
                )
                .done(),
        );
    }
    let ours = term_at(&step.before, previous);
    let (lack, values) = match ours {
        Some(ours) => (
            "Its previous entry is from another term.",
            compared(("prevLogTerm", append.prev_log_term.0), (&term_name(previous), ours.0)),
        ),
        None => (
            "Its log ends before the previous entry.",
            compared(("prevLogIndex", previous.0), ("log.length", view.last_index().0)),
        ),
    };
    let arguments =
        [ours.is_some().into(), append.prev_log_term.0, ours.unwrap_or_default().0, append.entries.len() as u64];
    let found = format!("{:?}", ours.map(|term| term.0));
    let draft = draft
        .check(ours == Some(append.prev_log_term), ["It has the previous entry.", lack], values)
        .explained_by_entry(previous)
        .about([(*leader, previous), (id, previous.min(view.last_index()))])
        .code(
            "append-mismatch",
            &[
                ("prev_log_index", &previous),
                ("self.log.term_at(prev_log_index)", &found),
                ("prev_log_term", &append.prev_log_term.0),
            ],
        );
    Some(
        draft
            .line(&step.before, Line::ContinuesLog, &[])
            .edited(&step.before, Line::ObeysLeader, &[append.term.0, view.term.0])
            .edited(&step.before, Line::ContinuesLog, &arguments)
            .switch(Rule::CheckPreviousEntry)
            .done(),
    )
}

pub(super) fn truncation(step: &Transition, index: LogIndex, theirs: Term) -> Option<RuleUse> {
    let id = step.id();
    let view = step.before.view();
    let leader = step.message.as_ref()?.0;
    let ours = term_at(&step.before, index)?;
    let rule = "Where a follower’s log contradicts the leader’s, the leader’s wins. A dropped entry is never a committed one, because the leader has all that earlier terms committed.";
    let edit = step.before.edits().of(Line::DropsTail);
    let conflicts = [(ours != theirs).into()];
    let drops_tail = step.before.config().rules.drop_tail_on_conflict;
    let outcome = if edit.map_or(drops_tail, |edit| edit.decide(&conflicts) != 0) {
        format!("{id} drops its log from entry {index} on.")
    } else {
        format!("{id} replaces entry {index}, and keeps any entries after the leader’s.")
    };
    let draft = Draft::new(&step.before, outcome, rule, Source::Repair)
        .sent_by(leader)
        .check(
            ours != theirs,
            ["The leader’s entry is from another term.", "The leader has the same entry."],
            compared((&term_name(index), ours.0), ("entry.term", theirs.0)),
        )
        .explained_by_entry(index)
        .about([(id, index), (leader, index)])
        .code(
            "append-truncate",
            &[("index", &index), ("self.log.last_index()", &view.last_index()), ("first_new.term", &theirs.0)],
        );
    Some(draft.edited(&step.before, Line::DropsTail, &conflicts).switch(Rule::DropTailOnConflict).done())
}

pub(super) fn confirmation(step: &Transition, follower: NodeId, index: LogIndex) -> Option<RuleUse> {
    let id = step.id();
    let known = step.before.view().progress.iter().find(|peer| peer.id == follower)?.match_index;
    let rule = "A leader cannot see other disks. It counts a copy only when the follower has confirmed it.";
    let (outcome, index) = match &step.message {
        // An edit can count another index than the confirmed one.
        Some((
            _,
            Message::AppendEntriesReply(AppendEntriesReply { outcome: AppendOutcome::Matched { match_index }, .. }),
        )) if !step.before.edits().is_empty() => {
            (format!("{id} counts the log of {follower} up to entry {index}."), *match_index)
        }
        _ => (format!("{id} notes that {follower} has confirmed entry {index}."), index),
    };
    let draft = Draft::new(&step.before, outcome, rule, Source::AppendEntries)
        .sent_by(follower)
        .check(
            index > known,
            ["The reply confirms more than before.", "The reply confirms nothing new."],
            compared(("matchIndex", index.0), (&format!("matchIndex[{}]", follower.0), known.0)),
        )
        .explained_by(|_| Topic::Entry(follower, index.max(LogIndex(1))))
        .about([(follower, index)])
        .code("confirmation", &[("match_index", &index), ("progress.match_index", &known)])
        .line(&step.before, Line::MatchIndex, &[("known", &known), ("confirmed", &index)]);
    let last = step.before.view().last_index();
    Some(draft.edited(&step.before, Line::MatchIndex, &[known.0, index.min(last).0, last.0]).done())
}

pub(super) fn retry(step: &Transition, follower: NodeId, refused: LogIndex, next: LogIndex) -> RuleUse {
    let id = step.id();
    let rule =
        "If a follower refuses, the leader goes back in its log until both agree, and sends everything from there.";
    Draft::new(&step.before, format!("{id} sends {follower} its log from entry {next} on."), rule, Source::Repair)
        .sent_by(follower)
        .fact("The logs differ.", format!("prevLogIndex {refused}"))
        .explained_by(|id| Topic::NextIndex(id, follower))
        .about([(id, refused), (follower, refused)])
        .code("retry", &[("next_index", &next), ("refused", &refused)])
        .done()
}

pub(super) fn commit(step: &Transition, from: LogIndex, index: LogIndex, copies: &[NodeId]) -> Option<RuleUse> {
    let id = step.id();
    let term = term_at(&step.after, index)?;
    let draft =
        commit_checks(&step.before, format!("{id} commits its log up to entry {index}."), (index, term), copies)
            .code("commit-count", &[("to", &index), ("self.commit_index", &from)])
            .line(&step.before, Line::CopiesNeeded, &[("voters", &step.before.view().configuration.voters().count())]);
    Some(own_term_code(draft, &step.after, term, from).switch(Rule::FullMajority).done())
}

/// Returns why a leader has not committed one of its entries.
pub(in crate::work) fn held_commit(core: &Core, index: LogIndex) -> Option<RuleUse> {
    let view = Some(core.view()).filter(|view| view.role == Role::Leader && view.commit_index < index)?;
    let id = view.id;
    let term = view.entry(index)?.term;
    let own = if core.config().rules.wait_for_fsync { view.durable_index } else { view.last_index() };
    let ends = || view.progress.iter().map(|peer| (peer.id, peer.match_index)).chain([(id, own)]);
    let holders =
        |index: LogIndex| -> Vec<NodeId> { ends().filter(|(_, end)| *end >= index).map(|(id, _)| id).collect() };
    let is_on_majority = |index: &LogIndex| {
        let holders = holders(*index);
        Threshold::on(Line::CopiesNeeded, core)
            .count(view.configuration, &|id| holders.contains(&id))
            .weakest()
            .is_enough()
    };
    let reached = ends().map(|(_, end)| end).filter(is_on_majority).fold(view.commit_index, LogIndex::max);
    let draft = commit_checks(core, format!("{id} does not commit entry {index} yet."), (index, term), &holders(index))
        .refusal(true);
    Some(
        match term_at(core, reached)? {
            _ if reached < index => draft
                .code(
                    "commit-count",
                    &[("to", &reached), ("own_copy", &own), ("self.commit_index", &view.commit_index)],
                )
                .switch(Rule::FullMajority),
            term if term != view.term || core.edits().of(Line::MayCommit).is_some() => {
                own_term_code(draft, core, term, view.commit_index).switch(Rule::CommitOwnTermOnly)
            }
            _ => draft
                .check(false, ["", "A node that has lost its disk does not count yet."], String::new())
                .code("commit-count", &[("own_copy", &own), ("self.commit_index", &view.commit_index)]),
        }
        .done(),
    )
}

fn commit_checks(core: &Core, outcome: String, (index, term): (LogIndex, Term), copies: &[NodeId]) -> Draft {
    let view = core.view();
    let (rule, source) = if term < view.term {
        (
            "A majority is not enough for an entry of an earlier term: a node without it could still win and overwrite it. It is committed only with an entry of the leader’s own term.",
            Source::EarlierTerms,
        )
    } else {
        (
            "An entry of the leader’s term is committed when a majority has confirmed that it is on their disks. Then no node without it can win a later term.",
            Source::Commits,
        )
    };
    Draft::new(core, outcome, rule, source)
        .check_majority(
            core,
            Line::CopiesNeeded,
            copies,
            ["A majority has confirmed it.", "Too few have confirmed it."],
        )
        .explained_by(|id| Topic::Committed(Some(id), index))
        .about(copies.iter().map(|id| (*id, index)))
        .check(
            term == view.term,
            ["It is from the leader’s own term.", "It is from an earlier term."],
            compared((&term_name(index), term.0), ("currentTerm", view.term.0)),
        )
        .explained_by_entry(index)
        .about([(view.id, index)])
}

/// Adds the lines that decide about an entry of this term, while the log is committed up to `committed`.
fn own_term_code(draft: Draft, core: &Core, term: Term, committed: LogIndex) -> Draft {
    let ours = core.view().term.0;
    let oldest = term_at(core, committed.next()).unwrap_or_default();
    draft
        .code("commit-term", &[("term", &term.0), ("self.hard_state.term", &ours)])
        .line(core, Line::MayCommit, &[("entry_term", &term.0), ("our_term", &ours)])
        .edited(core, Line::MayCommit, &[term.0, oldest.0, ours])
}

pub(super) fn learned_commit(step: &Transition, index: LogIndex) -> Option<RuleUse> {
    let (leader, Message::AppendEntries(append)) = step.message.as_ref()? else {
        return None;
    };
    let id = step.id();
    let known = step.before.view().commit_index;
    let matched = append.prev_log_index.0 + append.entries.len() as u64;
    let rule = "A follower counts no copies. It takes over the leader’s commit index, as far as their logs are known to be equal.";
    let draft =
        Draft::new(&step.before, format!("{id} learns that entry {index} is committed."), rule, Source::AppendEntries)
            .sent_by(*leader)
            .check(
                append.leader_commit > known,
                ["The leader has committed more.", "The leader has committed nothing new."],
                compared(("leaderCommit", append.leader_commit.0), ("commitIndex", known.0)),
            )
            .explained_by(Topic::CommitIndex)
            .about([(id, index)])
            .code(
                "append-commit",
                &[
                    ("leader_commit", &append.leader_commit),
                    ("self.log.last_index()", &step.after.view().last_index()),
                    ("matched", &matched),
                ],
            )
            .line(
                &step.before,
                Line::FollowerCommit,
                &[("leader_commit", &append.leader_commit), ("last_new_index", &matched)],
            );
    let arguments = [append.leader_commit.0, matched, step.after.view().last_index().0];
    Some(draft.edited(&step.before, Line::FollowerCommit, &arguments).switch(Rule::CommitBoundedByMatch).done())
}

pub(super) fn apply(step: &Transition, first: LogIndex, last: LogIndex) -> RuleUse {
    let id = step.id();
    let committed = step.after.view().commit_index;
    let rule = "Each node applies committed entries to its queues, in the order of the log. Equal logs therefore give equal queues.";
    Draft::new(&step.before, format!("{id} applies its log up to entry {last}."), rule, Source::AppendEntries)
        .check(
            committed >= last,
            ["The entry is committed.", "The entry is not committed."],
            compared(("commitIndex", committed.0), ("lastApplied", first.prev().0)),
        )
        .explained_by(|id| Topic::Committed(Some(id), last))
        .about([(id, last)])
        .code("apply-entry", &[("first", &first), ("count", &(last.0 - first.0 + 1))])
        .done()
}
