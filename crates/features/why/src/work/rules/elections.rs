//! The rules of terms, timers, pre-votes and votes.

use std::fmt::Display;

use causes::Topic;
use raft_core::{Duration, Line, LogIndex, Message, NodeId, Role, Rule, Source, Term, VoteRefusal};

use super::draft::{Draft, against, compared, optional, term_at, term_name};
use crate::messages::RuleUse;
use crate::work::transition::Transition;

const PRE_VOTE: &str = "Before a node starts a term, it asks whether it could win. So a node that was cut off cannot depose a working leader.";

pub(super) fn timeout(step: &Transition, timeout: Duration) -> RuleUse {
    let id = step.id();
    let timeout = format!("{} ms", trace::timer_ms(timeout));
    let rule = "A node that hears no leader for a whole timeout takes it for dead. Each node draws its timeout at random, so one is usually first.";
    let draft = Draft::new(&step.before, format!("{id}’s timer runs out."), rule, Source::Elections);
    let draft = if step.is_by_hand {
        draft.fact("Its timer was fired by hand.", String::new())
    } else {
        let is_usual =
            [Line::RestartsTimer, Line::ObeysLeader].iter().all(|line| step.before.edits().of(*line).is_none());
        let fact =
            if is_usual { "It has heard no leader and given no vote." } else { "Nothing has restarted its timer." };
        draft.fact(fact, timeout.clone()).explained_by(Topic::Timer)
    };
    let asks_first = step.before.options().features.pre_vote;
    draft
        .code("follower-timeout", &[("self.timer.timeout", &timeout), ("self.options.features.pre_vote", &asks_first)])
        .done()
}

pub(super) fn pre_candidate(step: &Transition) -> RuleUse {
    let id = step.id();
    let view = step.before.view();
    let last_term = term_at(&step.before, view.last_index()).unwrap_or_default();
    Draft::new(&step.before, format!("{id} asks for pre-votes, and keeps its term."), PRE_VOTE, Source::PreVote)
        .code(
            "pre-vote-ask",
            &[
                ("term", &view.term.0),
                ("self.log.last_index()", &view.last_index()),
                ("self.log.last_term()", &last_term.0),
            ],
        )
        .switch(Rule::PreVoteKeepsTerm)
        .done()
}

pub(super) fn pre_vote_count(step: &Transition, votes: u8, needed: u8) -> RuleUse {
    let id = step.id();
    let stands = step.after.view().term > step.before.view().term;
    let outcome = if stands { format!("{id} wins the pre-vote.") } else { format!("{id} waits for more pre-votes.") };
    let mut draft = Draft::new(&step.before, outcome, PRE_VOTE, Source::PreVote)
        .refusal(!stands)
        .check(
            votes >= needed,
            ["Enough nodes would vote for it.", "Too few would vote for it so far."],
            against(votes.into(), needed.into()),
        )
        .explained_by(Topic::Role);
    if step.before.view().is_rejoining {
        draft = without_disk(draft);
    }
    draft.code("pre-vote-count", &[("tally.is_enough()", &(votes >= needed))]).done()
}

pub(super) fn candidate(step: &Transition, term: Term) -> RuleUse {
    let id = step.id();
    let rule = "A candidate enters the next term, in which all votes are free again. It votes for itself, and asks all others.";
    Draft::new(&step.before, format!("{id} starts term {} and asks for votes.", term.0), rule, Source::RequestVote)
        .code(
            "candidate-start",
            &[("term", &term.0), ("self.hard_state.term", &step.before.view().term.0), ("self.config.id", &id.0)],
        )
        .done()
}

/// Returns the rule for the answer to a request for a vote or a pre-vote.
pub(super) fn vote(step: &Transition, refusal: Option<VoteRefusal>) -> Option<RuleUse> {
    let (candidate, message) = step.message.as_ref()?;
    let (theirs, is_pre_vote) = match message {
        Message::RequestVote(it) | Message::RequestVoteNow(it) => ((it.last_log_term, it.last_log_index), false),
        Message::PreVote(it) => ((it.last_log_term, it.last_log_index), true),
        _ => return None,
    };
    let id = step.id();
    let term = message.term();
    let view = step.before.view();
    let outcome = match refusal {
        Some(_) => format!("{id} says no to {candidate}."),
        None if is_pre_vote => format!("{id} would vote for {candidate}."),
        None => format!("{id} gives its vote to {candidate}."),
    };
    let (rule, source) = match refusal {
        Some(VoteRefusal::Rejoining) => (super::others::REJOIN, Source::FtQueue),
        _ if is_pre_vote => (PRE_VOTE, Source::PreVote),
        Some(VoteRefusal::HearsLeader { .. }) => {
            ("A node that has just heard from its leader sees no need for an election.", Source::Members)
        }
        _ => (
            "A node has one vote in each term, and gives it only to a candidate whose log is at least as new as its own. So a leader has every entry that was committed in an earlier term.",
            Source::Votes,
        ),
    };
    let mut draft = Draft::new(&step.before, outcome, rule, source)
        .sent_by(*candidate)
        .refusal(refusal.is_some())
        .check_term(term, view.term);
    if term < view.term {
        let (name, ours) =
            if is_pre_vote { ("pre-vote-answer", "ours") } else { ("vote-stale", "self.hard_state.term") };
        return Some(draft.code(name, &[("request.term", &term.0), (ours, &view.term.0)]).done());
    }
    let hears = ["It hears no leader.", "It leads, or has just heard from the leader."];
    if let Some(VoteRefusal::HearsLeader { leader }) = refusal {
        let (name, call) = if is_pre_vote {
            ("pre-vote-answer", "self.heard_leader()")
        } else {
            ("vote-led", "self.protected_leader()")
        };
        let draft = draft.check(false, hears, format!("leaderId {}", leader.0)).explained_by(|_| Topic::Leads(leader));
        return Some(draft.code(name, &[(call, &optional(Some(leader)))]).switch(Rule::NoVoteWhileLed).done());
    }
    // A newer term frees the vote.
    let forgets = step.before.edits().decide(Line::ForgetsVote, &[term.0, view.term.0]) != 0;
    let given = if forgets { None } else { view.voted_for };
    draft = if is_pre_vote && !step.before.config().rules.no_vote_while_led {
        draft
    } else if is_pre_vote {
        draft.check(true, hears, String::new())
    } else {
        let values = format!("votedFor {}", given.map_or("–".to_owned(), |node| node.0.to_string()));
        draft
            .check(
                given.is_none_or(|node| node == *candidate),
                ["No other node has its vote.", "Its vote in this term is taken."],
                values,
            )
            .explained_by(Topic::Vote)
            .edited(&step.before, Line::IsVoteFree, &[given.is_some().into(), (given == Some(*candidate)).into()])
    };
    Some(
        match refusal {
            Some(VoteRefusal::AlreadyVoted { .. }) => draft
                .code("vote-once", &[("self.hard_state.voted_for", &optional(given)), ("candidate", &candidate.0)])
                .line(
                    &step.before,
                    Line::IsVoteFree,
                    &[("has_voted", &given.is_some()), ("voted_for_them", &(given == Some(*candidate)))],
                )
                .switch(Rule::VoteOnce),
            Some(VoteRefusal::Leading) => draft
                .code("vote-leading", &[("self.role", &format!("{:?}", view.role))])
                .switch(Rule::LeaderKeepsItsVote),
            Some(VoteRefusal::Rejoining) => without_disk(draft)
                .code("vote-rejoining", &[("their_last_term", &theirs.0.0), ("their_last_index", &theirs.1)]),
            _ => compare_logs(draft, step, *candidate, theirs),
        }
        .done(),
    )
}

fn without_disk(draft: Draft) -> Draft {
    draft.check(false, ["", "It may have lost its disk, and has not caught up."], String::new())
}

fn compare_logs(draft: Draft, step: &Transition, candidate: NodeId, theirs: (Term, LogIndex)) -> Draft {
    let view = step.after.view();
    // Only without a rule does a leader get here. It compares the log with which it was elected.
    let is_own = |entry: &&raft_core::Entry<_>| view.role == Role::Leader && entry.term == view.term;
    let last = LogIndex(view.last_index().0 - view.log.iter().rev().take_while(is_own).count() as u64);
    let ours = (term_at(&step.after, last).unwrap_or_default(), last);
    let values = if theirs.0 == ours.0 {
        compared(("lastLogIndex", theirs.1.0), ("log.length", ours.1.0))
    } else {
        compared(("lastLogTerm", theirs.0.0), (&term_name(last), ours.0.0))
    };
    let draft = draft
        .check(theirs >= ours, ["The candidate’s log is at least as new.", "The candidate’s log is older."], values)
        .explained_by_entry(last)
        .about([(candidate, theirs.1), (view.id, ours.1)])
        .edited(&step.before, Line::IsUpToDate, &[theirs.0.0, theirs.1.0, ours.0.0, ours.1.0])
        .switch(Rule::CompareLogsBeforeVoting);
    let at_caller: [(&str, &dyn Display); 4] = [
        ("their_last_term", &theirs.0.0),
        ("their_last_index", &theirs.1),
        ("our_last_term", &ours.0.0),
        ("our_last_index", &ours.1),
    ];
    if !step.before.follows(Line::IsUpToDate) {
        return draft.code("vote-log", &at_caller);
    }
    let names = Line::IsUpToDate.arguments().iter().map(|(name, _)| *name);
    let values: Vec<_> = names.zip(at_caller.map(|(_, value)| value)).collect();
    draft.line(&step.before, Line::IsUpToDate, &values)
}

pub(super) fn count(step: &Transition) -> RuleUse {
    let id = step.id();
    let view = step.after.view();
    let wins = view.role == Role::Leader;
    let outcome = if wins { format!("{id} becomes leader.") } else { format!("{id} waits for more votes.") };
    let rule = "A candidate needs the votes of more than half of all voters. Any two majorities share a node, so a term has at most one leader.";
    Draft::new(&step.before, outcome, rule, Source::RequestVote)
        .refusal(!wins)
        .check_majority(
            &step.before,
            Line::VotesNeeded,
            view.votes,
            ["A majority has voted for it.", "Too few have voted for it so far."],
        )
        .explained_by(Topic::Leads)
        .code("vote-count", &[("tally.is_enough()", &wins)])
        .line(&step.before, Line::VotesNeeded, &[("voters", &step.before.view().configuration.voters().count())])
        .switch(Rule::FullMajority)
        .done()
}

pub(super) fn newer_term(step: &Transition, term: Term) -> RuleUse {
    let id = step.id();
    let ours = step.before.view().term;
    let theirs = step.message.as_ref().map_or(term, |(_, message)| message.term());
    let rule = "A higher term in a message shows that a node is out of date. It enters that term as a follower, also if it was the leader.";
    let outcome = if theirs > ours || step.before.edits().is_empty() {
        format!("{id} enters {term} as a follower.")
    } else {
        format!("{id} becomes a follower.")
    };
    Draft::new(&step.before, outcome, rule, Source::HigherTerm)
        .sent_by(step.message.as_ref().map_or(id, |(sender, _)| *sender))
        .check(
            theirs > ours,
            ["The message has a higher term.", "The message has no higher term."],
            compared(("term", theirs.0), ("currentTerm", ours.0)),
        )
        .explained_by(Topic::Term)
        .code("higher-term", &[("message.term()", &theirs.0), ("self.hard_state.term", &ours.0)])
        .edited(&step.before, Line::StepsDown, &[theirs.0, ours.0])
        .edited(&step.before, Line::ForgetsVote, &[theirs.0, ours.0])
        .switch(Rule::NewerTermStepsDown)
        .done()
}

pub(super) fn follow(step: &Transition, leader: NodeId) -> RuleUse {
    let id = step.id();
    let view = step.before.view();
    let term = step.after.view().term;
    let known = if view.term == term { view.leader } else { None };
    let rule = "Only the winner of a term sends entries and heartbeats. A node that gets one follows the sender, and a candidate gives up.";
    Draft::new(&step.before, format!("{id} follows {leader}."), rule, Source::RequestVote)
        .sent_by(leader)
        .check_term(term, view.term)
        .code("follow", &[("self.leader", &optional(known)), ("leader", &leader.0)])
        .done()
}
