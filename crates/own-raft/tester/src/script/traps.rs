//! The faults that pick single messages, each to provoke the break of one rule. None changes a message, or makes one up.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use super::{Since, Stage, drop_if, is_request_for_vote, touches};
use crate::clients::Request;
use crate::fields::{Append, Rpc};
use crate::network::Action;
use crate::problem::Problem;
use crate::session::Session;
use crate::transcript::{Sent, name};

/// The number of entries that a deposed leader is left with.
const TAIL: usize = 4;
/// The same for a log that must stay the longest, although the next leaders add [`TAIL`] writes and a no-op each.
const LONG_TAIL: usize = 4 * TAIL;
/// A leader that sends no empty append for so long sends none while a follower lacks entries.
const HEARTBEATS_WITHIN: Duration = Duration::from_millis(1_500);
/// The most leaders in a row that get the chance to bring all logs up to date.
const LEADERS_MAX: usize = 5;

fn append_in(sent: &Sent) -> Option<&Append> {
    match &sent.rpc {
        Rpc::Append(append) => Some(append),
        _ => None,
    }
}

fn has_entries(sent: &Sent) -> bool {
    append_in(sent).is_some_and(|append| append.entries.as_ref().is_none_or(|entries| !entries.is_empty()))
}

/// Returns the term of an answer that agrees.
fn agrees_in(sent: &Sent) -> Option<u64> {
    match sent.rpc {
        Rpc::Answer { term, is_ok: true, is_pre_vote: false, .. } => Some(term),
        _ => None,
    }
}

/// Returns the index at which an append ends, as its program counts.
fn end_of(sent: &Sent) -> Option<i64> {
    let append = append_in(sent)?;
    let count = append.entries.as_ref().map_or(0, Vec::len);
    Some(append.previous_index.unwrap_or(0).saturating_add(count as i64))
}

/// Reports whether a follower has accepted an append that ends at or after an index. An answer without an id counts for the latest append.
fn has_confirmed(session: &Session<'_>, since: Since, follower: usize, index: i64) -> bool {
    let mut ends = HashMap::new();
    for sent in since.sent(session) {
        if let Some(end) = end_of(sent).filter(|_| sent.to == follower) {
            ends.insert((sent.from, sent.msg_id), end);
            ends.insert((sent.from, None), end);
        } else if sent.from == follower
            && agrees_in(sent).is_some()
            && ends.get(&(sent.to, sent.in_reply_to)).is_some_and(|end| *end >= index)
        {
            return true;
        }
    }
    false
}

/// Reports whether each follower has confirmed the furthest append that the leader has sent since an instant.
fn are_logs_level(session: &Session<'_>, since: Since) -> bool {
    let is_current = |sent: &&Sent| append_in(sent).is_some_and(|append| append.term == term_of(session));
    let end = since.sent(session).filter(is_current).filter_map(end_of).max();
    end.zip(session.leader).is_some_and(|(end, (_, leader))| {
        (0..session.options.nodes).all(|node| node == leader || has_confirmed(session, since, node, end))
    })
}

/// Counts the appends that followers have accepted since a leader last sent entries that reach further than its earlier ones.
fn idle_answers(session: &Session<'_>, since: Since, leader: usize) -> usize {
    let mut ends = HashMap::new();
    let mut count = 0;
    for sent in since.sent(session) {
        if sent.from == leader && has_entries(sent) {
            let known = ends.entry(sent.to).or_default();
            if end_of(sent) > *known {
                *known = end_of(sent);
                count = 0;
            }
        } else if sent.to == leader && agrees_in(sent).is_some() {
            count += 1;
        }
    }
    count
}

fn term_of(session: &Session<'_>) -> u64 {
    session.leader.map_or(0, |(term, _)| term)
}

impl Stage<'_, '_> {
    /// Lets each candidate receive the vote of only one node. `action` delivers that vote.
    pub(super) fn one_vote(&mut self, action: Action) -> Result<(), Problem> {
        let (leader, old) = (self.leader, term_of(self.session));
        let often = if action == Action::Repeat { ", twice" } else { "" };
        let text = format!("{} is cut off, and each candidate receives only one vote{often}", name(leader));
        // Whether the latest request of each candidate still lacks its vote, with its term.
        let mut waiting = HashMap::new();
        let since = self.begin(&text, move |sent| match sent.rpc {
            _ if touches(sent, leader) => Action::Drop,
            Rpc::RequestVote { term, is_pre_vote: false, .. } => {
                let known = waiting.entry(sent.from).or_insert((term, true));
                if known.0 < term {
                    *known = (term, true);
                }
                Action::Pass
            }
            _ => match agrees_in(sent).and(waiting.get_mut(&sent.to)) {
                Some((_, lacks_vote)) => {
                    if std::mem::take(lacks_vote) {
                        action
                    } else {
                        Action::Drop
                    }
                }
                None => Action::Pass,
            },
        });
        // A vote in a later term shows that the first candidate has had its time.
        self.until(|session| {
            let votes = since.sent(session).filter(|sent| !touches(sent, leader));
            term_of(session) > old || votes.filter_map(agrees_in).collect::<HashSet<_>>().len() > 1
        })
    }

    pub(super) fn late_append(&mut self) -> Result<(), Problem> {
        let (leader, term, mut held) = (self.leader, term_of(self.session), HashSet::new());
        self.begin(&format!("one append of {} to each follower waits", name(leader)), move |sent| {
            let is_first = sent.from == leader && has_entries(sent) && held.insert(sent.to);
            if is_first { Action::Hold } else { Action::Pass }
        });
        // The first writes can be in the appends that wait.
        for _ in 0..2 {
            self.write_new_registers()?;
        }
        let text = format!("{} is cut off, and its old appends arrive", name(leader));
        let since = self.begin(&text, move |sent| drop_if(touches(sent, leader)));
        self.session.network.release(since.at_us, term);
        self.until(|session| term_of(session) > term)
    }

    pub(super) fn figure_8(&mut self) -> Result<(), Problem> {
        // An entry of the heir's own term would commit the old ones by right.
        self.session.clients.is_quiet = true;
        self.level_logs()?;
        let (leader, nodes) = (self.leader, self.session.options.nodes);
        let (heir, absent) = ((leader + 1) % nodes, (leader + 2) % nodes);
        let text = format!("the entries of {} reach only {}", name(leader), name(heir));
        let since =
            self.begin(&text, move |sent| drop_if(is_request_for_vote(sent) || has_entries(sent) && sent.to != heir));
        self.session.clients.write_new_register(leader);
        self.until(|session| {
            let after = since.sent(session).skip_while(|sent| sent.to != heir || !has_entries(sent));
            after.filter(|sent| sent.from == heir && agrees_in(sent).is_some()).count() > 1
        })?;
        self.elect(heir, Some(absent))?;
        // The heir needs some rounds to copy its entries, and to tell its commit index.
        let since = Since::now(self.session);
        self.until(|session| idle_answers(session, since, heir) >= 4 * nodes.saturating_sub(2))
    }

    pub(super) fn stale_tail(&mut self) -> Result<(), Problem> {
        self.session.clients.is_quiet = true;
        self.level_logs()?;
        let (deposed, old) = (self.leader, term_of(self.session));
        let text = format!("{} is cut off, and takes writes that it cannot commit", name(deposed));
        self.begin(&text, move |sent| drop_if(touches(sent, deposed)));
        let mut keys: Vec<usize> = (0..TAIL).map(|_| self.session.clients.write_new_register(deposed)).collect();
        self.until(|session| term_of(session) > old)?;
        keys.extend(self.write_new_registers()?);

        let text = format!("{} receives only appends without entries", name(deposed));
        let since =
            self.begin(&text, move |sent| drop_if(sent.from == deposed || sent.to == deposed && has_entries(sent)));
        // A leader can repeat its entries many times between two heartbeats. Only these arrive, and only the first ends the old term.
        let is_heartbeat = |sent: &Sent| sent.to == deposed && append_in(sent).is_some() && !has_entries(sent);
        let (began_us, most_us) = (since.at_us, HEARTBEATS_WITHIN.as_micros() as u64);
        self.until(|session| since.count_sent(session, is_heartbeat) > 2 || session.now_us() > began_us + most_us)?;

        // A third leader must search for the last common entry, and can send a batch that ends before it.
        let term = term_of(self.session);
        let text = format!("the leader's appends are lost, and the next leader repairs the log of {}", name(deposed));
        self.begin(&text, move |sent| {
            drop_if(
                append_in(sent).is_some_and(|it| it.term <= term) || sent.from == deposed && is_request_for_vote(sent),
            )
        });
        self.until(|session| term_of(session) > term)?;
        self.level_logs()?;

        // Only a leader's answers show what it has applied.
        self.elect(deposed, None)?;
        self.write_new_registers()?;
        keys.iter().for_each(|key| self.session.clients.ask(deposed, *key, Request::Read));
        self.until(|session| !session.clients.has_errands())
    }

    pub(super) fn longer_log(&mut self) -> Result<(), Problem> {
        self.session.clients.is_quiet = true;
        self.level_logs()?;
        let deposed = self.leader;
        let old = term_of(self.session);
        let text = format!("{} is cut off, and takes more writes than the next leader", name(deposed));
        self.begin(&text, move |sent| drop_if(touches(sent, deposed)));
        for _ in 0..LONG_TAIL {
            self.session.clients.write_new_register(deposed);
        }
        self.until(|session| term_of(session) > old)?;
        self.write_new_registers()?;

        // The refusals of its appends tell the deposed leader of the new term. Some programs ignore an old append
        // without an answer, so one heartbeat arrives, too. More of them would keep the node from starting an election.
        let text = format!("{} receives no entries, and only it can ask for votes", name(deposed));
        let mut has_heard = false;
        let mut has_asked = false;
        let since = self.begin(&text, move |sent| {
            let is_request = is_request_for_vote(sent);
            has_asked |= is_request && sent.from == deposed;
            if sent.to == deposed && append_in(sent).is_some() {
                return drop_if(has_entries(sent) || std::mem::replace(&mut has_heard, true));
            }
            // Some voters refuse every candidate while they hear a leader, so the appends end when the node asks.
            drop_if(sent.from != deposed && (is_request || has_asked && append_in(sent).is_some()))
        });
        // The voters can have started an election in the same term themselves, so the node asks twice.
        let refusals_wanted = 2 * (self.session.options.nodes - 1);
        let is_refusal = |sent: &&Sent| sent.to == deposed && matches!(sent.rpc, Rpc::Answer { is_ok: false, .. });
        self.until(|session| {
            let election = since.sent(session).skip_while(|sent| sent.from != deposed || !is_request_for_vote(sent));
            let has_won = session.leader.is_some_and(|(term, leader)| term > old && leader == deposed);
            has_won || election.filter(is_refusal).count() >= refusals_wanted
        })
    }

    /// Waits until each follower has the leader's whole log. A node that lags cannot win the election that a fault plans for it.
    fn level_logs(&mut self) -> Result<(), Problem> {
        for _ in 0..LEADERS_MAX {
            let (since, term) = (Since::now(self.session), term_of(self.session));
            // Some leaders look for the end of a follower's log only when they have a new entry for it.
            self.write_new_registers()?;
            self.until(|session| term_of(session) > term || are_logs_level(session, since))?;
            // A node that returns with a high term deposes the leader. The next one has got no new entry, so it gets writes of its own.
            if term_of(self.session) == term {
                break;
            }
        }
        self.leader = self.session.leader.map_or(self.leader, |(_, leader)| leader);
        Ok(())
    }

    /// Lets only one node lead, and waits until it does.
    fn elect(&mut self, heir: usize, absent: Option<usize>) -> Result<(), Problem> {
        let cut = absent.map(|node| format!("{} is cut off, and ", name(node))).unwrap_or_default();
        let mut has_asked = false;
        self.begin(&format!("{cut}only {} can ask for votes and send entries", name(heir)), move |sent| {
            has_asked |= sent.from == heir && is_request_for_vote(sent);
            // Heartbeats keep the others in their term until the heir asks. Otherwise they may stay ahead of it for many terms.
            let is_stopped = has_asked || sent.to == heir || has_entries(sent);
            let is_rival = sent.from != heir && (is_request_for_vote(sent) || append_in(sent).is_some() && is_stopped);
            drop_if(is_rival || absent.is_some_and(|node| touches(sent, node)))
        });
        self.until(|session| session.leader.is_some_and(|(_, leader)| leader == heir))
    }

    /// Writes some new registers at the leader, and waits for the answers. Returns their keys.
    fn write_new_registers(&mut self) -> Result<Vec<usize>, Problem> {
        let leader = self.session.leader.map_or(self.leader, |(_, leader)| leader);
        let keys = (0..TAIL).map(|_| self.session.clients.write_new_register(leader)).collect();
        self.until(|session| !session.clients.has_errands())?;
        Ok(keys)
    }
}
