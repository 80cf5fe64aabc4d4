//! Sends the story of the shown run while the page wants it. The page tells the live run by itself.

mod limit;
mod replay;

use std::collections::BTreeMap;
use std::rc::{Rc, Weak};

use node::codec;
use page_protocol::{Check, Finding, FromRecorder, Harm, LIVE, RunId, restates_rule};
use raft_core::{Duration, Instant};
use story::journal::{Author, ToldAct, just_before};
use story::{Claim, Recall, Teller, ToldRun};
use trace::Guarantee;

pub use self::limit::StoryLimit;
use self::replay::Replay;
use super::Recording;
use crate::run::{GOES_ON, Run};

/// The most bytes of recorded inputs that the recorder replays for a story. The story of a longer run begins later.
const TOLD_BYTES_MAX: usize = 2 * 1024 * 1024;
/// The most bytes that the recorder replays for the story of a saved visit. It tells a file only once, so it can afford a higher limit.
/// A shown story exceeds it if the episodes of the person need that.
const VISIT_BYTES_MAX: usize = 16 * 1024 * 1024;
/// So many of the last episodes are sent, and so many of the person.
const EPISODES_MAX: usize = 60;
/// The recorder replays so many steps at once, enough for a new branch. It replays the rest in small steps.
const FIRST_STEPS: usize = 16_000;
const LATER_STEPS: usize = 400;
/// A branch runs for at most this long after an action, so that the consequence has an end.
const CONSEQUENCE_MAX: Duration = Duration::from_millis(20_000);

/// Whether the page wants stories, and the work on one.
#[derive(Default)]
pub(super) struct Stories {
    pub(super) are_wanted: bool,
    /// What was told last, or is being told, with the identity of its run.
    subject: Option<(Subject, Weak<()>)>,
    telling: Option<Replay>,
    limit: Option<StoryLimit>,
}

/// The part of a run that a story is about. The recorder makes a new story when this part changes.
#[derive(Clone, Copy, PartialEq)]
struct Subject {
    run: RunId,
    acts: usize,
    shared_until: Option<Instant>,
    until: Instant,
    is_violated: bool,
    findings: usize,
    limit: Option<StoryLimit>,
}

impl Recording {
    /// Reports whether the page waits for a story.
    pub fn is_telling(&self) -> bool {
        self.stories.telling.is_some()
    }

    /// Starts to send the story of each run that is shown, or stops that.
    pub(crate) fn send_stories(&mut self, are_wanted: bool) {
        self.stories = Stories { are_wanted, ..Stories::default() };
    }

    /// Reports whether the page shows stories.
    pub fn sends_stories(&self) -> bool {
        self.stories.are_wanted
    }

    /// Ends the story of one run early, or of none.
    pub fn limit_story(&mut self, limit: Option<StoryLimit>) {
        self.stories.limit = limit;
    }

    /// Begins the story of the shown run, unless the page has it.
    pub(super) fn follow_shown_run(&mut self) {
        let run = self.run_shown();
        if !self.stories.are_wanted || run.id == LIVE {
            (self.stories.subject, self.stories.telling) = (None, None);
            return;
        }
        let (subject, identity) = (self.subject(run), Rc::downgrade(&run.identity));
        let is_told = |(told, of): &(Subject, Weak<()>)| *told == subject && of.ptr_eq(&identity);
        if !self.stories.subject.as_ref().is_some_and(is_told) {
            self.stories.telling = Some(self.replay_of(run, subject));
            self.stories.subject = Some((subject, identity));
            self.tell(FIRST_STEPS);
        }
    }

    /// Tells a little more of the story. Returns whether more remains.
    pub(crate) fn continue_story(&mut self) -> bool {
        if self.is_telling() {
            self.follow_shown_run();
            self.tell(LATER_STEPS);
        }
        self.is_telling()
    }

    fn subject(&self, run: &Run) -> Subject {
        let acts = run.branch.as_ref().map_or(&[][..], |branch| &branch.acts);
        // A person who acts after a violation wants to see what follows.
        let is_last = |at: &Instant| acts.last().is_none_or(|(acted, _)| at > acted) && *at <= run.end();
        // The link to a dare goes on to the harm, as its sender has seen it.
        let is_dare = run.linked.is_some() && run.has_acts_of(Author::Lesson) && run.has_acts_of(Author::Person);
        // An edit can take wrong steps for ever without harm.
        let violation = (run.first_violation()).filter(|first| !(run.is_edited() && restates_rule(first.guarantee)));
        let violation = violation.map(|violation| violation.at);
        let harms = run.harms();
        // After a wrong step, the story goes on to the harm.
        let violation = violation.filter(|at| is_last(at) && !is_dare && harms.iter().all(|(harmed, _)| harmed <= at));
        // The story of a visit goes on, as it did on the page that has recorded it.
        let violation = violation.filter(|_| run.journal.is_none());
        let is_live = |run: &Run| (self.lineage(self.live(), Instant::NEVER)).any(|(live, _)| live.id == run.id);
        let is_shared = self.lineage(run, run.end()).any(|(run, _)| is_live(run));
        let limit = self.stories.limit.filter(|limit| limit.run == run.id);
        Subject {
            run: run.id,
            acts: acts.len(),
            shared_until: is_shared.then(|| self.fork_point(run, run.end())),
            until: limit.map_or(violation.unwrap_or(run.end()), |limit| limit.drawn_until.min(run.end())),
            is_violated: violation.is_some(),
            findings: run.findings().len(),
            limit,
        }
    }

    /// Tells a run after one instant and up to another, at once. It need not be one of the stored runs.
    pub fn narrate(&self, run: &Run, after: Instant, until: Instant, recall: &Recall) -> Teller {
        self.completed(run, self.replay(run, after, until, recall)).teller
    }

    /// Sends the story of a run from which the live cluster is about to continue, unless the page has told it up to that instant.
    pub(super) fn send_new_past(&mut self, source: RunId, at: Instant) {
        let Some(run) = self.runs.get(&source).map(|run| self.run_at(run, at)) else {
            return;
        };
        if !self.stories.are_wanted || run.id == self.run_at(self.live(), at).id {
            return;
        }
        // The story begins before the fork, because it must know what was unfinished there.
        let replay = self.completed(run, self.replay(run, Instant(0), at, &Recall::default()));
        let (episodes, lanes) = replay.teller.interrupt(at);
        let told = ToldRun {
            run: LIVE,
            shared_until: Some(self.fork_point(run, at)),
            is_what_if: false,
            until: at,
            node_count: 0,
            episodes,
            lanes,
            journal: replay.journal,
        };
        self.out.push(FromRecorder::Story(codec::encode(&told)));
    }

    /// Returns the story of the shown run at once.
    pub fn shown_story(&self) -> ToldRun {
        let run = self.run_shown();
        let subject = self.subject(run);
        self.told(run, self.completed(run, self.replay_of(run, subject)), subject)
    }

    fn completed(&self, run: &Run, mut replay: Replay) -> Replay {
        while let Some(part) = replay.next_run() {
            replay.advance(self.runs.get(&part).unwrap_or(run));
        }
        replay
    }

    /// Prepares a story. That of a link begins with its first episode, or where a branch leaves it.
    fn replay_of(&self, run: &Run, subject: Subject) -> Replay {
        let mut fork = Instant::NEVER;
        for (part, _) in self.lineage(run, subject.until).filter(|_| subject.shared_until.is_none()) {
            match part.linked.as_ref().filter(|linked| linked.change.is_none()) {
                Some(linked) => {
                    return self.replay(run, just_before(linked.from).min(fork), subject.until, &linked.recall);
                }
                None => fork = part.left(),
            }
        }
        let (after, until) = (subject.shared_until.unwrap_or_default(), subject.until);
        let after = self.beginning(run, after, until, self.before_clicks(run, after, until));
        self.replay_after(run, after, until, &Recall::default())
    }

    /// Returns the last instant before the clicks that the story of a visit tells, so that no load pushes them out.
    fn before_clicks(&self, run: &Run, after: Instant, until: Instant) -> Option<Instant> {
        run.journal.as_ref()?;
        let (journal, first) = (self.journal(run, None, until), after.max(self.first_known(run)));
        let clicks = journal.actions(until).filter(|(at, action)| *at > first && action.author == Author::Person);
        clicks.rev().take(EPISODES_MAX).last().map(|(at, _)| just_before(at))
    }

    /// Returns the instant after which a story can begin, at the earliest `after`. The limit of bytes does not move it beyond `latest`.
    fn beginning(&self, run: &Run, after: Instant, until: Instant, latest: Option<Instant>) -> Instant {
        let parts = |from: Instant| (self.lineage(run, until)).filter(move |(_, until)| *until >= from);
        let bytes = |from| -> usize {
            let readers = parts(from).map(|(run, until)| run.checked_run.tape.reader(from.max(run.left()), until));
            readers.map(|reader| reader.bytes()).sum()
        };
        let bytes_max = if run.journal.is_some() { VISIT_BYTES_MAX } else { TOLD_BYTES_MAX };
        let mut from = after.max(self.first_known(run));
        while until.since(from) > GOES_ON && bytes(from) > bytes_max {
            from = from + Duration(until.since(from).0 / 2);
        }
        let from = from.min(latest.unwrap_or(from));
        let first = parts(from).last().map_or(run, |(first, _)| first);
        // A recovery, or the click that starts the first node, comes before the first state.
        let mut clicks = first.journal.iter().flat_map(|journal| journal.actions(first.first_state()));
        let click =
            clicks.find(|(_, action)| action.author == Author::Person && matches!(action.acts[0], ToldAct::Start(_)));
        let cause = first.recovered_at().or(click.map(|(at, _)| at));
        from.max(cause.map_or(first.first_state(), just_before)).min(until)
    }

    fn replay(&self, run: &Run, after: Instant, until: Instant, recall: &Recall) -> Replay {
        self.replay_after(run, self.beginning(run, after, until, None), until, recall)
    }

    fn replay_after(&self, run: &Run, after: Instant, until: Instant, recall: &Recall) -> Replay {
        let parts = Vec::from_iter(self.lineage(run, until).filter(|(_, until)| *until >= after));
        let first = parts.last().map_or(run, |(first, _)| first);
        let (mut teller, nodes) = self.teller_at(first, after);
        if let Some((since, edits)) = run.checked_run.tape.ablations.edited() {
            teller.set_edits(since, edits);
        }
        let (earlier, journal) = (self.journal(first, Some(after), after), self.journal(run, Some(after), until));
        teller.continue_after(&earlier, recall);
        // A branch can begin with actions at this very instant.
        let known = earlier.entries().iter().rev().take_while(|(at, _)| *at == after).count();
        for (at, record) in journal.entries().iter().skip_while(|(at, _)| *at < after).skip(known) {
            teller.add(*at, record.clone());
        }
        let inputs = parts.iter().rev().map(|&(part, until)| {
            // A reader begins with the states after an instant.
            let from = if part.id == first.id { after } else { just_before(part.left()) };
            (part.id, part.checked_run.tape.reader(from, until), until)
        });
        Replay { teller, lacks_setup: journal.setup_at(until).is_none(), journal, parts: inputs.collect(), nodes }
    }

    /// Returns a teller that knows the nodes at an instant of a run's own tape, and those that run.
    fn teller_at(&self, run: &Run, at: Instant) -> (Teller, BTreeMap<raft_core::NodeId, node::Node>) {
        let moment = run.checked_run.tape.cluster_at(at);
        let count = moment.nodes.iter().map(|(id, _)| id.0).max();
        let mut teller = Teller::new(at, count.unwrap_or_default());
        for (id, running) in &moment.nodes {
            if let Some(mut node) = running
                .as_ref()
                .and_then(|node| node::Node::load(&node.save()).ok())
                .or_else(|| Some(self.disk_at(run, *id, at)?.starts_as))
            {
                let by_scenario = run.scenario_cuts.as_ref().map(|cuts| cuts.cut_from(*id, at));
                let cut = by_scenario.unwrap_or_else(|| moment.cut_from(*id, Some(&node)));
                teller.introduce(&mut node, running.is_some(), cut);
            }
        }
        (teller, moment.nodes.into_iter().filter_map(|(id, node)| Some((id, node?))).collect())
    }

    /// Replays about so many steps, and sends the story if it is finished.
    fn tell(&mut self, steps_max: usize) {
        let (Some(mut replay), &Some((subject, _))) = (self.stories.telling.take(), &self.stories.subject) else {
            return;
        };
        let mut steps = 0;
        while steps < steps_max {
            match replay.next_run().map(|part| self.runs.get(&part)) {
                Some(Some(run)) => steps += replay.advance(run),
                Some(None) => drop(replay.parts.pop_front()),
                None => return self.finish_story(replay, subject),
            }
        }
        self.stories.telling = Some(replay);
    }

    fn finish_story(&mut self, replay: Replay, subject: Subject) {
        let Some(run) = self.runs.get_mut(&subject.run) else {
            return;
        };
        let acted = run.branch.as_ref().and_then(|branch| Some(branch.acts.last()?.0));
        let is_recent = acted.is_some_and(|at| subject.until.since(at) < CONSEQUENCE_MAX);
        if replay.teller.story.is_open() && (run.is_own || run.is_acted_on) && is_recent && !subject.is_violated {
            run.extend(subject.until + GOES_ON);
            if run.end() > subject.until {
                self.view.is_stale = true;
                return self.follow_shown_run();
            }
        }
        let told = self.told(&self.runs[&subject.run], replay, subject);
        self.out.push(FromRecorder::Story(codec::encode(&told)));
    }

    fn told(&self, run: &Run, replay: Replay, subject: Subject) -> ToldRun {
        let node_count = run.checked_run.tape.members().map(|id| id.0).max();
        let until = (subject.limit).map_or(subject.until, |limit| limit.told_until.min(subject.until));
        let (mut episodes, lanes) = match subject.limit {
            Some(limit) => limit.finish(replay.teller, until),
            None => replay.teller.finish(until, violation_of(run).filter(|_| subject.is_violated)),
        };
        if run.lacks_rule() {
            story::abridged::drop_idle(&mut episodes);
        }
        if run.has_calls_in_moves() {
            story::abridged::abridge(&mut episodes);
        }
        // A finding in the episode of a question could answer it.
        let asked = (subject.limit.filter(|limit| limit.is_asked)).and_then(|_| Some(episodes.last()?.began));
        let first = (subject.shared_until).unwrap_or(run.linked.as_ref().map_or(Instant(0), |linked| linked.from));
        let mut findings = run.findings();
        findings.retain(|(at, finding)| {
            let is_closing = subject.is_violated && *at == until && closes(finding);
            (first..=until).contains(at) && asked.is_none_or(|began| *at < began) && !is_closing
        });
        story::harm::tell(&mut episodes, findings);
        let mut statements = run.damage_statements();
        if run.is_edited() || !statements.is_empty() {
            statements.extend(run.is_edited().then(|| run.edit_statements()).into_iter().flatten());
            statements.retain(|(at, _)| (first..=until).contains(at) && asked.is_none_or(|began| *at < began));
            story::edited_episodes::tell(&mut episodes, statements);
        }
        story::keep_last_episodes(&mut episodes, EPISODES_MAX);
        let leaves_link = run.linked.as_ref().map_or_else(
            || self.lineage(run, until).any(|(part, _)| part.linked.is_some()),
            |linked| linked.change.is_some(),
        );
        ToldRun {
            run: subject.run,
            shared_until: subject.shared_until,
            is_what_if: subject.shared_until.is_some() || run.is_acted_on || leaves_link,
            until,
            node_count: node_count.unwrap_or_default(),
            episodes,
            journal: replay.journal,
            lanes,
        }
    }
}

/// Reports whether a finding at the first violation only repeats the claim about that.
pub fn closes(finding: &Finding) -> bool {
    matches!(finding, Finding::WrongStep { check: Check::Guarantee(..), .. } | Finding::Harm(Harm::TwoLeaders { .. }))
}

/// Returns the claim about the first violation of a run.
pub fn violation_of(run: &Run) -> Option<Claim> {
    let violation = run.failures().violation?;
    let guarantee = violation.guarantee;
    let leaders = run.harms().into_iter().find_map(|(_, harm)| match harm {
        Harm::TwoLeaders { first, second, .. } if guarantee == Guarantee::ElectionSafety => Some((first, second)),
        _ => None,
    });
    Some(Claim::Violated {
        guarantee,
        node: leaders.map(|(_, second)| second).or(violation.node),
        rival: leaders.map(|(first, _)| first),
    })
}
