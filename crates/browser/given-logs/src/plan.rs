//! Finds leaders that lead to given logs with their terms, votes and commit indexes.
//!
//! Like `history`, it goes from the last term to the first, and each node gets its entries as late as possible. But here it matters which
//! node led, and a node may need entries earlier: to lead, to get a given vote, or to be part of the majority for a commit. The search
//! tries the plainest choices first, and has a limit. So a failure proves nothing.

use page_protocol::GivenLogs;

use crate::details::{final_term, leader_log, may_stand, may_vote, reaches, votes_in};
use crate::reign::{Log, Reign, before_term, highest_term, last_term, logs_of, majority_of, rank};

/// The most leaders that one search tries. A person waits for it after each key.
const TRIES_MAX: usize = 4_000;
/// The most choices of a plan that are not the plainest.
const DETOURS_MAX: usize = 6;
/// The most plans that are offered to the real nodes.
const OFFERS_MAX: usize = 6;

/// A reign, with what it does to the leader's disk and to commit indexes.
#[derive(Clone, Debug)]
pub(crate) struct Turn {
    pub(crate) reign: Reign,
    /// The number of entries that the leader stores. It loses the others in a crash at the end of its term.
    pub(crate) stored: usize,
    /// The commit index with which the leader is elected.
    pub(crate) inherited: usize,
    /// The rows of the nodes that get their commit index in this term, each with that index.
    pub(crate) learners: Vec<(usize, usize)>,
    /// Whether the leader must keep its commit index. Otherwise it restarts at the end of its term.
    pub(crate) keeps_commit: bool,
}

impl Turn {
    pub(crate) fn plain(reign: &Reign) -> Turn {
        Turn { reign: reign.clone(), stored: reign.log.len(), inherited: 0, learners: Vec::new(), keeps_commit: false }
    }
}

/// What the later terms demand of a node.
#[derive(Clone)]
struct Need {
    /// The next log that it must have.
    log: Log,
    /// The later term in which it gets that log. Until then, its log can be empty. `None` if it must have that log already.
    comes_in: Option<u8>,
    /// The commit index that it must have already, or 0.
    commit: usize,
}

impl Need {
    fn log_now(&self) -> &[u8] {
        if self.comes_in.is_some() { &[] } else { &self.log }
    }
}

/// The votes of a later term.
#[derive(Clone)]
struct Poll {
    term: u8,
    winner: Option<usize>,
    /// The rank of each log before that term.
    ranks: Vec<(u8, usize)>,
}

/// The terms after some term.
#[derive(Clone)]
struct Draft<'a> {
    given: &'a GivenLogs,
    needs: Vec<Need>,
    polls: Vec<Poll>,
    /// Latest first.
    turns: Vec<Turn>,
}

/// Offers plans to `carry_out`, earliest turn first, and returns its first result.
pub(crate) fn search<T>(given: &GivenLogs, mut carry_out: impl FnMut(&[Turn]) -> Option<T>) -> Option<T> {
    let needs =
        given.nodes.iter().map(|node| Need { log: node.log.clone(), comes_in: None, commit: node.commit.unwrap_or(0) });
    let start = Draft { given, needs: needs.collect(), polls: Vec::new(), turns: Vec::new() };
    let terms = given.nodes.iter().filter_map(final_term);
    let top = terms.fold(highest_term(&logs_of(given)), u8::max);
    let mut result = None;
    for allows_loss in [false, true] {
        let mut search = Search {
            allows_loss,
            tries: TRIES_MAX,
            offers: OFFERS_MAX,
            accepts: &mut |turns| {
                result = carry_out(turns);
                result.is_some()
            },
        };
        if (0..=DETOURS_MAX).any(|detours| search.undo(&start, top + detours as u8, true, detours)) {
            break;
        }
    }
    result
}

struct Search<'a> {
    /// Whether a leader may lose entries that it has sent.
    allows_loss: bool,
    tries: usize,
    offers: usize,
    accepts: &'a mut dyn FnMut(&[Turn]) -> bool,
}

impl Search<'_> {
    /// Undoes this term and all earlier ones with exactly so many detours. Returns whether a plan was accepted.
    ///
    /// Terms of which nothing is given are all alike. So a leader without entries gets the latest of them, and `is_latest` says whether
    /// this is one.
    fn undo(&mut self, draft: &Draft, term: u8, is_latest: bool, detours: usize) -> bool {
        let is_too_late = |need: &Need| last_term(need.log_now()) > term;
        if self.tries == 0 || self.offers == 0 || draft.needs.iter().any(is_too_late) {
            return false;
        }
        if term == 0 {
            let is_new = detours == 0 && draft.needs.iter().all(|need| need.commit == 0);
            self.offers -= usize::from(is_new);
            return is_new && (self.accepts)(&Vec::from_iter(draft.turns.iter().rev().cloned()));
        }
        let given = draft.given;
        let is_given = given.nodes.iter().any(|node| final_term(node) == Some(term));
        let sent = leader_log(given, term);
        if sent.is_none() {
            let is_accepted = if is_given {
                (draft.clone().with_poll(term, None)).is_some_and(|next| self.undo(&next, term - 1, true, detours))
            } else {
                self.undo(draft, term - 1, false, detours)
            };
            if is_accepted || detours == 0 || !(is_given || is_latest) {
                return is_accepted;
            }
        }
        let mut cost = usize::from(sent.is_none());
        for (leader, log, inherited) in draft.choices(term, sent) {
            if cost > detours || self.tries == 0 {
                break;
            }
            self.tries -= 1;
            if let Some(next) = draft.clone().with_leader(term, leader, &log, inherited, self.allows_loss) {
                if self.undo(&next, term - 1, true, detours - cost) {
                    return true;
                }
                cost = 1;
            }
        }
        false
    }
}

impl Draft<'_> {
    /// Returns the possible leaders of a term, the plainest first: each with the log that it sends, and a commit index that it passes on.
    fn choices(&self, term: u8, sent: Option<&[u8]>) -> Vec<(usize, Log, usize)> {
        let mut logs = Vec::from_iter(sent);
        if sent.is_none() {
            logs.extend(self.needs.iter().map(Need::log_now).filter(|log| !log.is_empty()));
            logs.sort_by_key(|log| std::cmp::Reverse(rank(log)));
            logs.dedup();
        }
        let mut rows = Vec::from_iter((0..self.needs.len()).filter(|row| may_stand(self.given, *row, term)));
        rows.sort_by_key(|row| {
            let has_vote = votes_in(self.given, term).any(|(_, chosen)| chosen == *row);
            std::cmp::Reverse((self.needs[*row].log_now().len(), has_vote))
        });
        let mut commits = Vec::from_iter(self.needs.iter().map(|need| need.commit).chain([0]));
        commits.sort_unstable();
        commits.dedup();
        let mut choices = Vec::new();
        for (commit, log) in commits.into_iter().flat_map(|it| logs.iter().map(move |log| (it, log))) {
            let leaders = rows.iter().filter(|row| log.starts_with(self.needs[**row].log_now()));
            let leaders = leaders.filter(|_| commit <= before_term(log, term).len());
            choices.extend(leaders.map(|row| (*row, log.to_vec(), commit)));
        }
        choices
    }

    /// Undoes a term that this node has won.
    fn with_leader(mut self, term: u8, leader: usize, log: &[u8], passed_on: usize, allows_loss: bool) -> Option<Self> {
        let (given, elected_with) = (self.given, before_term(log, term));
        let committed = given.nodes.iter().map(|node| &node.log[..node.commit.unwrap_or(0)]);
        let mut earlier = committed.filter(|entries| last_term(entries) < term);
        earlier.all(|entries| log.starts_with(entries)).then_some(())?;

        let own = self.needs[leader].clone();
        let stored = if log.starts_with(&own.log) { &own.log } else { log };
        let loses_entries = stored.len() < log.len();
        // Only a restart takes an entry from a leader, and lets it stand in the very next term.
        let next_poll = self.polls.last().filter(|poll| poll.term == term + 1);
        let stands_next = next_poll.is_some_and(|poll| poll.winner == Some(leader))
            || votes_in(given, term + 1).any(|(_, chosen)| chosen == leader);
        let must_restart = loses_entries || log == elected_with || stands_next;
        if stored.len() < elected_with.len() || (loses_entries && !allows_loss) || (must_restart && own.commit > 0) {
            return None;
        }
        self.require(leader, stored, term)?;

        let is_old = |commit: usize| (1..=elected_with.len()).contains(&commit);
        if is_old(own.commit) && passed_on > 0 {
            return None;
        }
        let inherited = if is_old(own.commit) { own.commit } else { passed_on };
        let mut learners = self.commit_in(term, log, if own.commit > 0 { own.commit } else { log.len() })?;
        let mut copies = Vec::new();
        for (row, need) in self.needs.iter_mut().enumerate() {
            let length = need.log_now().len();
            let can_follow = row != leader && reaches(&given.nodes[row], term) && log.starts_with(&need.log);
            // An append would also bring the leader's commit index.
            let told = inherited.min(length);
            if can_follow && length > 0 && !(1..told).contains(&need.commit) {
                copies.push((row, length));
                need.comes_in = Some(term);
                if need.commit > 0 && need.commit == told {
                    learners.push((row, std::mem::take(&mut need.commit)));
                }
            }
        }
        if copies.is_empty() && log == elected_with {
            return None;
        }
        self.needs[leader] = Need { log: elected_with.to_vec(), comes_in: None, commit: inherited };
        self.turns.push(Turn {
            reign: Reign { term, leader, log: log.to_vec(), copies },
            stored: stored.len(),
            inherited,
            learners,
            keeps_commit: own.commit > 0,
        });
        self.with_poll(term, Some(leader))
    }

    /// Lets the leader commit the entries of its term at which commit indexes stand, up to `highest`. Returns the nodes that learn of it.
    fn commit_in(&mut self, term: u8, log: &[u8], highest: usize) -> Option<Vec<(usize, usize)>> {
        let (rows, old) = (0..self.needs.len(), before_term(log, term).len());
        let commits = rows.clone().map(|row| (row, self.needs[row].commit));
        let learners = Vec::from_iter(commits.filter(|(_, commit)| *commit > old));
        let Some(last) = learners.iter().map(|(_, commit)| *commit).max() else {
            return Some(learners);
        };
        let entries = log.get(..last).filter(|_| last <= highest)?;
        let holders = |draft: &Self| {
            let needs = draft.needs.iter();
            needs.filter(|need| need.log_now().starts_with(entries)).count()
        };
        for &(row, commit) in &learners {
            // A node gets all that it will keep, so that it can be part of the majority.
            let keeps_all = self.needs[row].log.starts_with(entries);
            self.require(row, if keeps_all { entries } else { &log[..commit] }, term)?;
            self.needs[row].commit = 0;
        }
        let mut helpers = rows.clone();
        while holders(self) < majority_of(rows.len()) {
            let mut with_helper = self.clone();
            if with_helper.require(helpers.next()?, entries, term).is_some() {
                *self = with_helper;
            }
        }
        Some(learners)
    }

    /// Demands that a node has these entries at the end of a term. Fails if that spoils a later term.
    fn require(&mut self, row: usize, entries: &[u8], term: u8) -> Option<()> {
        let need = &mut self.needs[row];
        let Some(until) = need.comes_in else {
            return (need.log.starts_with(entries) && reaches(&self.given.nodes[row], term)).then_some(());
        };
        // A later leader removes only entries that conflict with its own.
        if entries.len() > need.log.len() && entries.starts_with(&need.log) {
            return None;
        }
        (need.log, need.comes_in) = (entries.to_vec(), None);
        let affected = self.polls.iter_mut().filter(|poll| poll.term <= until);
        affected.for_each(|poll| poll.ranks[row] = rank(entries));
        self.keep_votes(row, term)
    }

    /// Checks the later elections with the present log of a voter. The candidate of its given vote gets newer entries if it needs them.
    fn keep_votes(&mut self, voter: usize, term: u8) -> Option<()> {
        let (given, node) = (self.given, &self.given.nodes[voter]);
        let poll = self.polls.iter().position(|poll| Some(poll.term) == final_term(node));
        if let Some((poll, chosen)) = poll.zip(node.vote) {
            let is_behind = |draft: &Self| draft.polls[poll].ranks[chosen] < draft.polls[poll].ranks[voter];
            if is_behind(self) {
                let (own, least) = (&self.needs[chosen].log, self.needs[voter].log_now());
                let parts = (1..=before_term(own, term + 1).len()).map(|length| &own[..length]);
                let entries = parts.chain([least]).find(|part| rank(part) >= rank(least))?.to_vec();
                self.require(chosen, &entries, term).filter(|()| !is_behind(self))?;
            }
        }
        let is_won = |Poll { term, winner, ranks }: &Poll| {
            winner.is_none_or(|winner| {
                let votes = |row: &usize| ranks[*row] <= ranks[winner] && may_vote(given, *row, winner, *term);
                (0..ranks.len()).filter(votes).count() >= majority_of(ranks.len())
            })
        };
        self.polls.iter().all(is_won).then_some(())
    }

    /// Undoes the votes of a term.
    fn with_poll(mut self, term: u8, winner: Option<usize>) -> Option<Self> {
        let ranks = self.needs.iter().map(|need| rank(need.log_now())).collect();
        self.polls.push(Poll { term, winner, ranks });
        let mut voters = votes_in(self.given, term).map(|(voter, _)| voter).chain(winner);
        voters.try_for_each(|voter| self.keep_votes(voter, term - 1))?;
        Some(self)
    }
}
