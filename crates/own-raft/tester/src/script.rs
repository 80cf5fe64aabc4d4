//! The scripted faults. Each waits for what it wants to provoke, so it suits fast and slow programs alike.

mod probe;
mod traps;

use std::time::Duration;

use netem::LinkSettings;
use observed::published::Record;

use crate::clients::{Ended, KEYS};
use crate::fields::Rpc;
use crate::network::Action;
use crate::options::Fault;
use crate::problem::Problem;
use crate::referee::Referee;
use crate::session::Session;
use crate::transcript::{Item, Sent, name};

/// How long a random fault lasts, and each step of a scripted one if no leader is known.
const PLAIN: Duration = Duration::from_secs(2);
/// How long the next fault waits for the verdict on the run so far.
const VERDICT_WITHIN: Duration = Duration::from_secs(1);

/// Plays all rounds, or up to the first violation.
pub(crate) fn play(session: &mut Session<'_>) -> Result<(), Problem> {
    let options = session.options;
    recover(session, None)?;
    if probe::run(session)?.is_break() {
        return Ok(());
    }
    let left =
        |session: &Session<'_>| Some(options.time_limit?.saturating_sub(Duration::from_micros(session.now_us())));
    let mut referee = Referee::default();
    let count = options.faults.len().saturating_mul(options.rounds as usize);
    for fault in options.faults.iter().cycle().take(count) {
        session.wait(options.interval.min(left(session).unwrap_or(Duration::MAX)), |_| false)?;
        if left(session) == Some(Duration::ZERO) {
            break;
        }
        let (is_raft, has_calls) = (session.leader.is_some(), options.rate > 0.0);
        let leader = session.leader.map_or(0, |(_, leader)| leader);
        let mut stage = Stage { session, leader };
        match fault {
            Fault::SplitVote => stage.split_vote()?,
            Fault::Lag => stage.lag()?,
            Fault::Cut => stage.cut()?,
            Fault::OneVote | Fault::RepeatedVote if !is_raft => continue,
            Fault::LateAppend | Fault::Figure8 | Fault::StaleTail | Fault::LongerLog if !is_raft || !has_calls => {
                continue;
            }
            Fault::OneVote => stage.one_vote(Action::Pass)?,
            Fault::RepeatedVote => {
                stage.one_vote(Action::Repeat).inspect_err(|problem| stage.session.explain_repetition(problem))?
            }
            Fault::LateAppend => stage.late_append()?,
            Fault::Figure8 => stage.figure_8()?,
            Fault::StaleTail => stage.stale_tail()?,
            Fault::LongerLog => stage.longer_log()?,
            Fault::Pause => stage.pause()?,
            Fault::Kill => stage.kill()?,
            Fault::Loss => stage.disturb("a quarter of all messages is lost", |link| link.loss = 0.25)?,
            Fault::Delay => {
                stage.disturb("messages take 20 to 60 ms", |link| (link.delay_us, link.jitter_us) = (20_000, 40_000))?
            }
            Fault::Reorder => {
                stage.disturb("messages overtake each other", |link| (link.jitter_us, link.reorder) = (40_000, true))?
            }
        }
        session.network.heal();
        session.clients.is_quiet = false;
        session.record(Record::new(session.now_us(), "", "heal"));
        referee.look_at(&session.transcript, options.nodes);
        session.wait(VERDICT_WITHIN, |_| !referee.is_busy())?;
        if referee.has_found_a_violation() {
            return Ok(());
        }
        recover(session, Some(fault.name()))?;
    }
    session.wait(left(session).unwrap_or_default(), |_| false)?;
    // A lost write shows only in a later read.
    let since = Since::now(session);
    session.wait(PLAIN, |session| since.has_for_each_key(session, |call| call.is_read && call.is_ok))?;
    // After `kill`, a node has lost its data, so even a correct Raft may forget the probe's write.
    if options.faults.contains(&Fault::Kill) {
        return Ok(());
    }
    probe::run(session).map(drop)
}

/// Waits until the cluster takes writes.
fn recover(session: &mut Session<'_>, after: Option<&'static str>) -> Result<(), Problem> {
    "no fault: waiting for writes".clone_into(&mut session.phase);
    let (since, waited) = (Since::now(session), session.options.patience.max(session.clients.time_for_writes()));
    if session.options.rate == 0.0 {
        // A program that only elects leaders so far sends no append.
        let leads = |sent: &Sent| matches!(sent.rpc, Rpc::Append(_));
        return session.wait(session.options.patience / 3, |session| since.sent(session).any(leads)).map(drop);
    }
    session.clients.last_error = None;
    if session.wait(waited, |session| since.has_written(session))? {
        return Ok(());
    }
    if let Some(node) = session.flooding_node() {
        return Err(Problem::Floods(node));
    }
    let error = session.clients.last_error.take();
    Err(Problem::NoProgress { waited, after, error, last_words: session.last_words() })
}

/// An instant of the test, for questions about what has happened since.
#[derive(Clone, Copy)]
struct Since {
    at_us: u64,
    calls: usize,
    items: usize,
}

impl Since {
    fn now(session: &Session<'_>) -> Since {
        Since { at_us: session.now_us(), calls: session.clients.ended.len(), items: session.transcript.len() }
    }

    /// Reports whether such a call has begun and ended for each register.
    fn has_for_each_key(self, session: &Session<'_>, is_such: impl Fn(&Ended) -> bool) -> bool {
        let calls = || session.clients.ended[self.calls..].iter().filter(|call| call.began_us >= self.at_us);
        (0..KEYS).all(|key| calls().any(|call| call.key == key && is_such(call)))
    }

    fn has_written(self, session: &Session<'_>) -> bool {
        self.has_for_each_key(session, |call| call.is_ok && !call.is_read)
    }

    fn count_sent(self, session: &Session<'_>, is_such: impl Fn(&Sent) -> bool) -> usize {
        self.sent(session).filter(|sent| is_such(sent)).count()
    }

    fn sent<'a>(self, session: &'a Session<'_>) -> impl Iterator<Item = &'a Sent> {
        session.transcript[self.items..].iter().filter_map(|(_, item)| match item {
            Item::Sent(sent) => Some(sent),
            _ => None,
        })
    }
}

struct Stage<'a, 'b> {
    session: &'a mut Session<'b>,
    /// The leader when the fault begins.
    leader: usize,
}

fn is_request_for_vote(sent: &Sent) -> bool {
    matches!(sent.rpc, Rpc::RequestVote { .. })
}

fn touches(sent: &Sent, node: usize) -> bool {
    sent.from == node || sent.to == node
}

fn drop_if(is_dropped: bool) -> Action {
    if is_dropped { Action::Drop } else { Action::Pass }
}

impl Stage<'_, '_> {
    /// Replaces the fault in force.
    fn begin(&mut self, text: &str, filter: impl FnMut(&Sent) -> Action + 'static) -> Since {
        let session = &mut *self.session;
        session.network.set_filter(filter);
        text.clone_into(&mut session.phase);
        session.record(Record::new(session.now_us(), "", "heal"));
        let text = Some(text.to_owned());
        session.record(Record { text, ..Record::new(session.now_us(), "", "fault") });
        Since::now(session)
    }

    /// Waits for a condition. A correct program need not fulfil it, so the script then goes on.
    fn until(&mut self, holds: impl FnMut(&Session<'_>) -> bool) -> Result<(), Problem> {
        let most = self.session.leader.map_or(PLAIN, |_| self.session.options.patience / 3);
        self.session.wait(most, holds).map(drop)
    }

    fn split_vote(&mut self) -> Result<(), Problem> {
        let (leader, others) = (self.leader, self.session.options.nodes.saturating_sub(2));
        let is_cut = move |sent: &Sent| touches(sent, leader);
        self.begin(&format!("{} is cut off, and requests for votes wait", name(leader)), move |sent| match sent.rpc {
            _ if is_cut(sent) => Action::Drop,
            Rpc::RequestVote { is_pre_vote: false, .. } => Action::Hold,
            _ => Action::Pass,
        });
        self.until(|session| session.network.contested_term(others).is_some())?;
        let since = self.begin(&format!("{} is cut off, and two candidates ask at once", name(leader)), move |sent| {
            drop_if(is_cut(sent))
        });
        if let Some(term) = self.session.network.contested_term(others) {
            self.session.network.release(since.at_us, term);
        }
        self.until(|session| since.has_written(session))
    }

    fn lag(&mut self) -> Result<(), Problem> {
        let (leader, nodes) = (self.leader, self.session.options.nodes);
        let late = (leader + 1) % nodes;
        let since = self
            .begin(&format!("{} is cut off, and misses writes", name(late)), move |sent| drop_if(touches(sent, late)));
        // After two elections, its term is ahead of the term in which the others will stand first.
        let asked =
            |session: &Session<'_>| since.count_sent(session, |sent| sent.from == late && is_request_for_vote(sent));
        self.until(|session| since.has_written(session) && asked(session) >= 2 * (nodes - 1))?;

        let text = format!("{} is cut off, and only {} can ask for votes", name(leader), name(late));
        let since = self
            .begin(&text, move |sent| drop_if(touches(sent, leader) || is_request_for_vote(sent) && sent.from != late));
        // The voters can have stood in that term themselves, so the late node asks twice.
        let is_answer = |sent: &Sent| sent.to == late && matches!(sent.rpc, Rpc::Answer { .. });
        self.until(|session| since.count_sent(session, is_answer) >= 2 * nodes.saturating_sub(2))?;

        let text = format!("{} is cut off, and {} cannot ask for votes", name(leader), name(late));
        let since = self
            .begin(&text, move |sent| drop_if(touches(sent, leader) || is_request_for_vote(sent) && sent.from == late));
        self.until(|session| since.has_written(session))
    }

    fn cut(&mut self) -> Result<(), Problem> {
        let (leader, nodes) = (self.leader, self.session.options.nodes);
        let is_with_leader = move |node: usize| (node + nodes - leader) % nodes < ((nodes - 1) / 2).max(1);
        let side = |wanted: bool| {
            (0..nodes).filter(|node| is_with_leader(*node) == wanted).map(name).collect::<Vec<_>>().join(" ")
        };
        let text = format!("the network is cut: {} | {}", side(true), side(false));
        let since = self.begin(&text, move |sent| drop_if(is_with_leader(sent.from) != is_with_leader(sent.to)));
        self.until(|session| {
            since.has_for_each_key(session, |call| call.is_ok && !call.is_read && !is_with_leader(call.node))
        })?;
        let since = Since::now(self.session);
        let has_ended = |session: &Session<'_>, is_read| {
            since.has_for_each_key(session, |call| call.node == leader && call.is_read == is_read)
        };
        self.until(|session| has_ended(session, true) && has_ended(session, false))
    }

    fn pause(&mut self) -> Result<(), Problem> {
        let since = self.begin(&format!("{} is suspended", name(self.leader)), |_| Action::Pass);
        self.session.set_paused(self.leader, true);
        let waited = self.until(|session| since.has_written(session));
        self.session.set_paused(self.leader, false);
        waited
    }

    fn kill(&mut self) -> Result<(), Problem> {
        let since = self.begin(&format!("{} is killed", name(self.leader)), |_| Action::Pass);
        self.session.kill(self.leader);
        self.until(|session| since.has_written(session))?;
        self.session.start_nodes(self.leader..self.leader + 1)
    }

    fn disturb(&mut self, text: &str, change: impl FnOnce(&mut LinkSettings)) -> Result<(), Problem> {
        let mut settings = LinkSettings::PERFECT;
        change(&mut settings);
        self.begin(text, |_| Action::Pass);
        self.session.network.set_links(settings);
        self.session.wait(PLAIN, |_| false).map(drop)
    }
}
