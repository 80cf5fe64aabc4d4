//! Says in one line each time that the role, the term or the leader of a node changes.
//!
//! Without a majority, a node stands several times a second, for hours. So after the first lines of such a time, it only reminds the reader, at
//! growing intervals.

use std::time::{Duration, Instant};

use node::node_names;
use raft_core::{Event, FollowReason, LeadershipEvent, MembershipEvent, NodeId, Role, Term};

use crate::term_name;

/// The number of changes without a leader that each get a line. An election with a split vote needs six.
const CHANGES_MAX: u32 = 8;
/// The shortest pause between two reminders. It applies if the number of votes has changed.
const NEWS_PAUSE: Duration = Duration::from_secs(1);
/// The first and the longest pause between two reminders without news.
const PAUSE_MIN: Duration = Duration::from_secs(5);
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// Follows the role of a node. Call [`Roles::follow`] with each event, and log the line that it returns.
#[derive(Default)]
pub(super) struct Roles {
    position: Option<Position>,
    /// The votes of the node's latest attempt to be elected.
    attempt: Option<Tally>,
    search: Search,
    /// Whether the node may not vote yet. It then stands only as the founder of a new cluster.
    is_rejoining: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Position {
    role: Role,
    term: Term,
    leader: Option<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Tally {
    /// The role in which the node has asked. A pre-candidate gets pre-votes.
    role: Role,
    votes: usize,
    needed: usize,
}

/// What the log has said since the node last knew a leader.
#[derive(Default)]
struct Search {
    changes: u32,
    /// The votes in the last reminder of a candidate.
    tally: Option<Tally>,
    as_candidate: Pace,
    as_follower: Pace,
}

/// The time of the last reminder, and the pause after it.
#[derive(Default)]
struct Pace(Option<(Instant, Duration)>);

impl Pace {
    /// Reports whether a reminder is due. If so, it counts as given.
    fn take_due(&mut self, now: Instant, is_news: bool) -> bool {
        let next_pause = match self.0 {
            None => PAUSE_MIN,
            Some((last, _)) if is_news && now >= last + NEWS_PAUSE => PAUSE_MIN,
            Some((last, pause)) if now >= last + pause => PAUSE_MAX.min(2 * pause),
            Some(_) => return false,
        };
        self.0 = Some((now, next_pause));
        true
    }
}

impl Roles {
    /// Returns the line for an event, if it gets one. `majority` is the number of votes that an election needs.
    pub(super) fn follow(&mut self, event: &Event, majority: usize, now: Instant) -> Option<String> {
        match *event {
            Event::BecameFollower { term, leader, reason } => {
                let role = Role::Follower;
                let why = leader.map_or_else(|| cause(reason), |_| String::new());
                self.change(Position { role, term, leader }, &why, now)
            }
            Event::BecamePreCandidate { term } => self.stand(Role::PreCandidate, term, majority, now),
            Event::BecameCandidate { term } => self.stand(Role::Candidate, term, majority, now),
            Event::BecameLeader { term, ref votes } => {
                let (role, leader) = (Role::Leader, None);
                let votes = format!(", with the votes of {}", node_names(votes));
                self.change(Position { role, term, leader }, &votes, now)
            }
            Event::VoteCounted { votes, needed, .. }
            | Event::Leadership(LeadershipEvent::PreVoteCounted { votes, needed, .. }) => {
                let attempt = self.attempt.as_mut()?;
                attempt.votes = votes.into();
                attempt.needed = needed.into();
                None
            }
            Event::Membership(ref change @ (MembershipEvent::RejoinStarted | MembershipEvent::RejoinEnded(_))) => {
                self.is_rejoining = *change == MembershipEvent::RejoinStarted;
                None
            }
            _ => None,
        }
    }

    /// Returns the line for the present state, if the events have not led to it.
    pub(super) fn catch_up(&mut self, role: Role, term: Term, leader: Option<NodeId>, now: Instant) -> Option<String> {
        let leader = leader.filter(|_| role == Role::Follower);
        self.change(Position { role, term, leader }, "", now)
    }

    fn stand(&mut self, role: Role, term: Term, needed: usize, now: Instant) -> Option<String> {
        let next = Position { role, term, leader: None };
        let failed = self.attempt.replace(Tally { role, votes: 1, needed });
        let is_again = self.position.is_some_and(|position| position.role == role);
        if !is_again && self.search.changes < CHANGES_MAX {
            return self.change(next, "", now);
        }
        self.position = Some(next);
        // A founder can have enough pre-votes, and still wait for the answers of the others.
        let failed = failed.filter(|failed| failed.votes < failed.needed)?;
        let is_news = self.search.tally != Some(failed);
        if !self.search.as_candidate.take_due(now, is_news) {
            return None;
        }
        self.search.tally = Some(failed);
        let why = if self.is_rejoining { ". New nodes vote only when enough founders run" } else { "" };
        Some(format!(
            "this node is still a candidate, {} {}: it got {} of the {} {} that it needs{why}",
            if role == Role::Candidate { "now in" } else { "and stays in" },
            term_name(term),
            failed.votes,
            failed.needed,
            if failed.role == Role::Candidate { "votes" } else { "pre-votes" },
        ))
    }

    fn change(&mut self, next: Position, detail: &str, now: Instant) -> Option<String> {
        if self.position.replace(next) == Some(next) {
            return None;
        }
        if next.role == Role::Leader || next.leader.is_some() {
            self.search = Search::default();
            self.attempt = None;
        } else if self.search.changes < CHANGES_MAX {
            self.search.changes += 1;
        } else if !self.search.as_follower.take_due(now, false) {
            return None;
        }
        let term = term_name(next.term);
        let state = match (next.role, next.leader) {
            (Role::Leader, _) => format!("the leader of {term}"),
            (Role::Candidate, _) => format!("a candidate in {term}, and asks for votes"),
            (Role::PreCandidate, _) => format!("a candidate, and asks for pre-votes before it leaves {term}"),
            (Role::Follower, Some(leader)) => format!("a follower in {term}, and {leader} leads"),
            (Role::Follower, None) => format!("a follower in {term}, and knows no leader"),
        };
        Some(format!("this node is {state}{detail}"))
    }
}

/// Returns the end of the line of a follower without a leader.
fn cause(reason: FollowReason) -> String {
    match reason {
        FollowReason::Booted | FollowReason::LeaderAppeared => String::new(),
        FollowReason::NewerTerm { from } => format!(": it has heard of this term from {from}"),
        FollowReason::NoMajority { silence } => {
            format!(": no majority has answered it for {:.0} ms", silence.as_millis_f64())
        }
        // The core speaks of a lost disk, but a founder that starts late has this reason, too.
        FollowReason::Rejoins => ": it must catch up before it may vote".to_owned(),
        reason => format!(": {reason}"),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// A round of a node without a leader.
    #[derive(Clone, Copy, Debug)]
    enum Round {
        PreVotes(u8),
        Votes(u8),
        OtherStands,
    }

    fn round() -> impl Strategy<Value = Round> {
        prop_oneof![(1..3_u8).prop_map(Round::PreVotes), (1..3_u8).prop_map(Round::Votes), Just(Round::OtherStands)]
    }

    /// One of five nodes, with a round every 200 ms.
    struct Log {
        roles: Roles,
        now: Instant,
        term: Term,
    }

    impl Log {
        fn new() -> Log {
            Log { roles: Roles::default(), now: Instant::now(), term: Term(0) }
        }

        fn line(&mut self, event: &Event) -> Option<String> {
            self.roles.follow(event, 3, self.now)
        }

        fn play(&mut self, round: Round) -> Option<String> {
            self.now += Duration::from_millis(200);
            if !matches!(round, Round::PreVotes(_)) {
                self.term = self.term.next();
            }
            let (term, voter, granted, needed) = (self.term, NodeId(2), true, 3);
            #[rustfmt::skip]
            let events = match round {
                Round::PreVotes(votes) => vec![
                    Event::BecamePreCandidate { term },
                    Event::Leadership(LeadershipEvent::PreVoteCounted { voter, granted, votes, needed }),
                ],
                Round::Votes(votes) => vec![Event::BecameCandidate { term }, Event::VoteCounted { voter, term, granted, votes, needed }],
                Round::OtherStands => vec![Event::BecameFollower { term, leader: None, reason: FollowReason::NewerTerm { from: voter } }],
            };
            Vec::from_iter(events.iter().filter_map(|event| self.line(event))).pop()
        }
    }

    #[test]
    fn an_hour_without_a_majority_has_about_a_line_a_minute() {
        for (rounds, expected) in [
            (&[Round::PreVotes(1)][..], "and stays in term 0: it got 1 of the 3 pre-votes"),
            (&[Round::Votes(1)], ": it got 1 of the 3 votes"),
            (&[Round::Votes(2), Round::OtherStands], ": it got 2 of the 3 votes"),
        ] {
            let mut log = Log::new();
            let hour = rounds.iter().cycle().take(5 * 3_600);
            let lines = Vec::from_iter(hour.filter_map(|round| log.play(*round)));
            let reminders = lines.iter().filter(|line| line.contains(expected)).count();
            assert!((55..70).contains(&reminders), "{lines:#?}");
            assert!(lines.len() < 70 * rounds.len(), "{lines:#?}");
        }
    }

    #[test]
    fn terms_count_from_a_restore() {
        let term = Term::first_of_epoch(1_988_073).next();
        let votes = vec![NodeId(1), NodeId(2)];
        assert_eq!(
            Log::new().line(&Event::BecameLeader { term, votes }).unwrap(),
            "this node is the leader of term 1 after the restore or recovery, with the votes of Node 1, Node 2"
        );
    }

    proptest! {
        #[test]
        fn each_leader_and_its_loss_get_a_line_and_no_search_floods(
            searches in prop::collection::vec((prop::collection::vec(round(), 1..300), 1..4_u8), 1..6),
        ) {
            let mut log = Log::new();
            for (rounds, winner) in searches {
                let lines = Vec::from_iter(rounds.iter().map(|round| log.play(*round)));
                prop_assert!(lines[0].is_some());
                let seconds = rounds.len() / 5;
                prop_assert!(lines.iter().flatten().count() <= CHANGES_MAX as usize + 2 + seconds + seconds / 5);
                let (term, leader) = (log.term, Some(NodeId(winner)));
                let (event, role, expected) = match winner {
                    1 => (Event::BecameLeader { term, votes: vec![NodeId(1)] }, Role::Leader, format!("the leader of {term},")),
                    _ => (
                        Event::BecameFollower { term, leader, reason: FollowReason::LeaderAppeared },
                        Role::Follower,
                        format!("a follower in {term}, and Node {winner} leads"),
                    ),
                };
                // A busy node omits events, and then only its state shows the change.
                let line = match rounds.len() % 2 {
                    0 => log.line(&event),
                    _ => log.roles.catch_up(role, term, leader, log.now).map(|line| line + ","),
                };
                prop_assert!(line.is_some_and(|line| line.contains(&expected)));
                prop_assert_eq!(log.roles.catch_up(role, term, leader, log.now), None);
            }
        }
    }
}
