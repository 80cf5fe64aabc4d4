//! Feeds a story and its cluster from a simulated world, as the page feeds them from its Workers.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use model::state::stage::live_story::{LiveStory, Restart, StoryInput};
use netem::LinkSettings;
use node::client::Failure;
use node::protocol::{LogPatch, NodeEvent, Recovery, Report, Storage};
use raft_core::{Duration, Features, Instant, NodeId, Options, Timing};
use sim::{FaultSpec, Scenario, World};
use story::cluster::Cluster;
use story::journal::{ActionId, Author, JournalAction, Record, Setup};
use story::{Story, ToldAct};
use trace::{CallNumber, ClientEvent, RunEventKind, SimulatedFault, UserAction};

use super::diary::{Called, Diary};
use super::oracle::Oracle;
use super::together::contradiction;

/// The page updates an open story at least this often.
const UPDATE_EVERY: Duration = Duration::from_millis(10);

/// A run ends after so many violations.
const VIOLATIONS_MAX: u32 = 200;

/// How the page sees the nodes.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Sight {
    /// The reports of a node are collected for up to this time.
    pub(super) late: Duration,
    /// Whether a crash loses the log.
    pub(super) in_memory: bool,
    /// If set, the nodes are server processes, and the page observes only so many.
    pub(super) processes: Option<u8>,
}

/// A world with a story. It checks each sentence when it is told, and each headline.
pub(super) struct Stage<'a> {
    scenario: &'a Scenario,
    sight: Sight,
    timing: Timing,
    pub(super) world: World<'a>,
    pub(super) cluster: Cluster,
    pub(super) live: LiveStory,
    /// How far the page's clock is behind those of the nodes, unless a report has moved it on.
    pub(super) skew: Duration,
    witnessed: Instant,
    /// The last instant at which the page's cluster has changed.
    changed: Instant,
    /// The settings of a link that is not cut.
    pub(super) link: LinkSettings,
    /// What all clients have done, for a recorder.
    pub(super) client_events: Vec<(Instant, u16, ClientEvent)>,
    /// The cut links after each change.
    cuts: Vec<(Instant, BTreeSet<(NodeId, NodeId)>)>,
    /// The node whose change the journal has already.
    acted_on: Option<NodeId>,
    pub(super) diary: Diary,
    /// The reports on their way to the page, with the instants of their arrival.
    reports: BTreeMap<NodeId, VecDeque<(Instant, Report)>>,
    /// The call that each busy client carries out, with its action if it is the person's.
    busy: BTreeMap<u16, (CallNumber, Option<ActionId>)>,
    /// The node on whose side the person calls. Without one, calls reach all nodes.
    pub(super) beside: Option<NodeId>,
    /// The author of the next acts.
    pub(super) author: Author,
    /// That node for the last call of each client.
    confined: BTreeMap<u16, Option<NodeId>>,
    /// The action of the call that is being submitted.
    submitting: Option<ActionId>,
    /// The planned fault that will roll the cluster back.
    rollback: Option<usize>,
    next_update: Instant,
    violations: u32,
    /// The sentences that were checked, by the number of their episode.
    checked: BTreeMap<u32, Vec<story::Sentence>>,
    /// All texts so far, and the kinds of their claims.
    pub(super) texts: BTreeSet<String>,
    pub(super) kinds: BTreeSet<String>,
    /// What was false.
    pub(super) errors: Vec<String>,
}

impl<'a> Stage<'a> {
    pub(super) fn new(scenario: &'a Scenario, sight: Sight) -> Stage<'a> {
        let observed = sight.processes.unwrap_or(scenario.settings.nodes);
        let mut cluster = Cluster::new((1..=observed).map(NodeId));
        cluster.options = Options::of(scenario.settings.features);
        cluster.set_rules(scenario.settings.rules);
        let mut stage = Stage {
            scenario,
            sight,
            timing: scenario.settings.timing,
            world: World::watched(scenario).unwrap(),
            cluster,
            live: LiveStory::new(observed, false),
            skew: Duration(0),
            witnessed: Instant(0),
            changed: Instant(0),
            link: LinkSettings::PERFECT,
            client_events: Vec::new(),
            cuts: vec![Default::default()],
            acted_on: None,
            diary: Diary { rules: scenario.settings.rules, ..Diary::default() },
            reports: BTreeMap::new(),
            busy: BTreeMap::new(),
            beside: None,
            author: Author::Person,
            confined: BTreeMap::new(),
            submitting: None,
            rollback: None,
            next_update: Instant(0),
            violations: 0,
            checked: BTreeMap::new(),
            texts: BTreeSet::new(),
            kinds: BTreeSet::new(),
            errors: Vec::new(),
        };
        stage.world.record_inputs();
        stage.note_setup();
        stage.collect(true);
        stage
    }

    pub(super) fn story(&self) -> &Story {
        &self.live.teller.story
    }

    /// Returns the time on the page's clock.
    pub(super) fn page_now(&self) -> Instant {
        Instant(self.world.now().0.saturating_sub(self.skew.0)).max(self.witnessed)
    }

    fn note_setup(&mut self) {
        let setup = Setup {
            timing: self.timing,
            rules: self.cluster.rules,
            features: self.cluster.options.features,
            has_disks: !self.sight.in_memory,
            delay_ms: self.link.delay_us / 1_000,
            ..Setup::default()
        };
        self.live.note_setup(self.page_now(), setup);
    }

    /// Carries out the acts of one click, and lets its instant end.
    pub(super) fn act(&mut self, acts: impl IntoIterator<Item = ToldAct>) {
        // As on the page, a click has an instant of its own.
        if self.page_now() == self.witnessed {
            self.run(Duration(1));
            self.witnessed = self.world.now();
        }
        let acts = Vec::from_iter(acts);
        acts.iter().for_each(|act| self.carry_out(act.clone()));
        for act in acts {
            if let ToldAct::Start(id) | ToldAct::SetPaused(id, _) | ToldAct::FireTimer(id) = act
                && self.diary.truth.present(id).is_none()
            {
                // The node refuses to start, or a planned fault crashes it in its next step.
                self.live.take(self.page_now(), StoryInput::Act(Author::Page, ToldAct::Crash(id)));
            }
        }
        self.live.end_gesture();
        self.run(Duration(1));
    }

    /// Writes an act into the journal, and carries it out. Skips a call if no client is free.
    pub(super) fn carry_out(&mut self, action: ToldAct) {
        let now = self.world.now();
        let beside = self.beside.filter(|_| matches!(action, ToldAct::Call(_)));
        let id = match action {
            ToldAct::Call(_) if !self.has_free_client() => return,
            ToldAct::Recover => {
                self.start_anew(now, Restart::Recovery);
                ActionId(0)
            }
            _ => self.live.act(
                self.page_now(),
                JournalAction { beside, ..JournalAction::new(ActionId(0), self.author, action.clone()) },
            ),
        };
        (self.changed, self.acted_on) = (now, action.node());
        let user_action = match action.clone() {
            ToldAct::Recover => UserAction::Recover,
            ToldAct::Crash(id) if self.sight.in_memory => UserAction::Wipe(id),
            ToldAct::Crash(id) => UserAction::Crash(id),
            ToldAct::Start(id) => UserAction::Start(id),
            ToldAct::Wipe(id) => UserAction::Wipe(id),
            ToldAct::SetPaused(id, paused) => UserAction::SetPaused(id, paused),
            ToldAct::FireTimer(id) => UserAction::FireTimer(id),
            ToldAct::Link { from, to, cut } => self.set_link(from, to, cut),
            ToldAct::Message(message, to, action) => UserAction::AlterMessage { to, message, action },
            ToldAct::GiveUp => UserAction::Simulate(SimulatedFault::GiveUp),
            ToldAct::CancelChange => unreachable!("only the live cluster cancels a change"),
            // The faults of the scenario change the network, and `set_timing` the timers.
            ToldAct::Set(setting) => return self.diary.settings.push(setting),
            ToldAct::Admin(request) => {
                self.diary.request = Some(request.clone());
                UserAction::Admin(request)
            }
            ToldAct::Call(operation) => {
                self.submitting = Some(id);
                self.diary.calls.push(Called {
                    id,
                    at: now,
                    operation: operation.clone(),
                    beside: self.beside,
                    result: None,
                });
                match self.beside {
                    Some(id) => UserAction::Simulate(SimulatedFault::Call(id, None, operation)),
                    None => UserAction::Submit(operation),
                }
            }
        };
        // A person may break Raft's guarantees, and the story must stay true.
        let _ = self.world.act(&user_action);
        self.collect(true);
        self.acted_on = None;
        if let ToldAct::Wipe(id) = action {
            self.cluster.forget(id);
        }
    }

    /// Reports whether a call would begin at once. The calls of one side share a client.
    fn has_free_client(&self) -> bool {
        let side = self.beside.map(|id| self.diary.side_of(id)).unwrap_or_default();
        let mut confined = self.busy.keys().filter_map(|client| self.confined[client]);
        self.busy.len() < usize::from(self.scenario.settings.clients) && !confined.any(|id| side.contains(&id))
    }

    pub(super) fn set_features(&mut self, features: Features) {
        let _ = self.world.act(&UserAction::SetFeatures(features));
        self.cluster.options.features = features;
        self.note_setup();
        self.collect(true);
    }

    pub(super) fn set_timing(&mut self, timing: Timing) {
        let _ = self.world.act(&UserAction::SetTiming(timing));
        self.timing = timing;
        self.note_setup();
        self.collect(true);
    }

    fn set_link(&mut self, from: NodeId, to: NodeId, cut: bool) -> UserAction {
        self.diary.cuts.remove(&(from, to));
        self.diary.cuts.extend(cut.then_some((from, to)));
        self.cluster.set(from, |node| {
            node.cut.retain(|peer| *peer != to);
            node.cut.extend(cut.then_some(to));
        });
        self.cuts.push((self.world.now(), self.diary.cuts.clone()));
        UserAction::SetLink { from, to, settings: LinkSettings { cut, ..self.link } }
    }

    /// Lets this time pass.
    pub(super) fn run(&mut self, time: Duration) {
        self.run_until(time, |_| false);
    }

    /// Lets time pass until `done` is true after an event, but at most `time`.
    pub(super) fn run_until(&mut self, time: Duration, done: impl Fn(&Stage) -> bool) {
        let end = self.world.now() + time;
        self.deliver();
        while self.world.now() < end && !done(self) && !self.is_wrecked() {
            let arrivals = self.reports.values().filter_map(|reports| Some(reports.front()?.0));
            let until = arrivals.fold(end.min(self.next_update), Instant::min);
            let mut has_news = false;
            match self.world.step(until) {
                Ok(true) => {
                    self.tell();
                    has_news = self.collect(false);
                }
                Ok(false) if self.world.run_until(until, |_| false).is_ok() => self.tell(),
                _ => has_news = self.go_on_after_violation(),
            }
            if self.deliver() || has_news || self.world.now() >= self.next_update {
                self.update();
            }
        }
    }

    /// Lets the world go on although a guarantee is violated, because the story must stay true then, too.
    fn go_on_after_violation(&mut self) -> bool {
        self.violations += 1;
        // An action without an effect makes the world read all deadlines again.
        let _ = self.world.act(&UserAction::Crash(NodeId(u8::MAX)));
        self.collect(true)
    }

    /// Reports whether the world's checkers object to so many steps that its time may stand still.
    pub(super) fn is_wrecked(&self) -> bool {
        self.violations > VIOLATIONS_MAX
    }

    /// Records what the last event or action has done, and sends reports. Reports whether the page knows of it at once.
    fn collect(&mut self, all_nodes: bool) -> bool {
        let now = self.world.now();
        let events: Vec<_> = self.world.take_events().collect();
        let mut node_events: BTreeMap<NodeId, Vec<(Instant, NodeEvent)>> = BTreeMap::new();
        let mut boots = BTreeMap::new();
        let (mut has_news, mut all_nodes) = (false, all_nodes);
        let is_rollback = |fault: usize| {
            (self.scenario.faults.get(fault)).is_some_and(|fault| matches!(fault.what, FaultSpec::GoBack { .. }))
        };
        for event in &events {
            match event.what {
                RunEventKind::FaultBegan { fault, .. } if is_rollback(fault) => self.rollback = Some(fault),
                RunEventKind::FaultEnded { fault } if self.rollback == Some(fault) => {
                    self.start_anew(self.scenario.faults[fault].at, Restart::Rollback);
                }
                _ => {}
            }
        }
        for event in events {
            let (client, call, result) = match event.what {
                RunEventKind::Reported { node, event: reported } => {
                    self.diary.events.push((event.at, node, reported.clone()));
                    node_events.entry(node).or_default().push((event.at, reported));
                    continue;
                }
                RunEventKind::Started { node, recovery, .. } => {
                    boots.insert(node, recovery);
                    continue;
                }
                RunEventKind::Invoked { client, call, operation } => {
                    self.client_events.push((self.page_now(), client, ClientEvent::Invoked(operation.clone())));
                    if let Some(id) = self.submitting {
                        self.live.take(self.page_now(), StoryInput::Record(Record::Begun(id, client, operation)));
                    }
                    self.confined.insert(client, self.submitting.and(self.beside));
                    self.busy.insert(client, (call, self.submitting.take()));
                    continue;
                }
                RunEventKind::Returned { client, call, result } => {
                    self.witnessed = now;
                    self.note_client(client, ClientEvent::Returned(result));
                    (client, call, result.map_err(Failure::Queue))
                }
                RunEventKind::GaveUp { client, call } => {
                    self.note_client(client, ClientEvent::GaveUp);
                    (client, call, Err(Failure::OutcomeUnknown))
                }
                _ => {
                    all_nodes = true;
                    continue;
                }
            };
            if let Some((_, Some(id))) = self.busy.remove(&client).filter(|(busy, _)| *busy == call) {
                let called = self.diary.calls.iter_mut().find(|called| called.id == id);
                called.into_iter().for_each(|called| called.result = Some((now, result)));
                has_news = true;
            }
        }
        for (_, client, (session, sequence)) in self.world.take_sent_writes() {
            self.note_client(client, ClientEvent::Sent(session, sequence));
        }
        let running = self.world.nodes().map(|node| node.view().id);
        for id in running.chain(self.diary.truth.ids()).collect::<BTreeSet<_>>() {
            if all_nodes || self.world.touched() == Some(id) || node_events.contains_key(&id) || boots.contains_key(&id)
            {
                has_news |= self.observe(id, boots.remove(&id), node_events.remove(&id).unwrap_or_default());
            }
        }
        has_news
    }

    fn note_client(&mut self, client: u16, event: ClientEvent) {
        let is_new =
            self.client_events.iter().rfind(|(_, own, _)| *own == client).is_none_or(|(.., last)| *last != event);
        self.client_events.push((self.page_now(), client, event.clone()));
        if is_new && let Some((_, Some(_))) = self.busy.get(&client) {
            self.live.take(self.page_now(), StoryInput::Record(Record::Client(client, event)));
        }
    }

    /// Records the state of one node, and sends its report. Reports whether it has stopped, started or paused.
    fn observe(&mut self, id: NodeId, recovery: Option<Recovery>, node_events: Vec<(Instant, NodeEvent)>) -> bool {
        let now = self.world.now();
        if recovery.is_some() {
            self.diary.record(now, id, None);
        }
        self.diary.record(now, id, self.world.nodes().find(|node| node.view().id == id));
        let life = self.diary.truth.life(id);
        let before = life[life.len() - 2].1.as_ref();
        if self.sight.processes.is_some_and(|observed| id.0 > observed) {
            return false;
        }
        if usize::from(id.0) > self.cluster.nodes().count() {
            self.cluster.set_node_count(id.0.into());
        }
        let (page_now, present) = (self.page_now(), self.diary.truth.present(id));
        let by_fault = match (before, present) {
            _ if self.acted_on == Some(id) => None,
            (Some(_), None) => Some(ToldAct::Crash(id)),
            (None, Some(_)) => Some(ToldAct::Start(id)),
            (Some(before), Some(state)) if before.status.paused != state.status.paused => {
                Some(ToldAct::SetPaused(id, state.status.paused))
            }
            _ => None,
        };
        if let Some(act) = by_fault {
            self.live.take(page_now, StoryInput::Act(Author::Page, act));
            self.live.end_gesture();
        }
        self.changed = now;
        let reports = self.reports.entry(id).or_default();
        let Some(state) = self.diary.truth.present(id) else {
            reports.clear();
            self.cluster.stopped(id, now, None);
            return before.is_some();
        };
        let status = &state.status;
        if before.is_none() {
            reports.clear();
            let storage = match self.sight {
                Sight { processes: Some(_), in_memory, .. } => Storage::Process { pid: 1, in_memory },
                Sight { in_memory: true, .. } => Storage::Memory { why: String::new() },
                _ => Storage::Opfs,
            };
            let resumed = Recovery {
                hard_state: status.durable_hard_state,
                snapshot_index: status.snapshot_index,
                last_index: status.last_index,
                bytes: 0,
                dropped_bytes: 0,
                wall_ms: 0.0,
            };
            self.live.take(page_now, StoryInput::Booting(id));
            self.cluster.starting(id, 0);
            self.cluster.booted(id, storage, recovery.unwrap_or(resumed));
        }
        let is_new = before.is_none_or(|before| before.status.paused != status.paused);
        if is_new {
            self.cluster.set(id, |node| node.paused = status.paused);
        }
        let has_same_log = before.is_some_and(|before| {
            std::rc::Rc::ptr_eq(&before.log, &state.log) && before.status.snapshot_index == status.snapshot_index
        });
        let log = (!has_same_log).then(|| LogPatch { from: status.snapshot_index.next(), entries: state.log.to_vec() });
        let report =
            Report { now, status: status.clone(), events: node_events, log, queues: Some(state.queues.clone()) };
        // Each node is late by its own share of the time, so the reports of different nodes overtake each other.
        let due = now + Duration(self.sight.late.0 * (u64::from(id.0) % 3 + 1) / 3);
        let due = reports.back().map_or(due, |(earlier, _)| *earlier);
        reports.push_back((due, report));
        is_new
    }

    /// Stores the reports that have arrived. Reports whether there was one.
    fn deliver(&mut self) -> bool {
        let (now, mut has_any) = (self.world.now(), false);
        for (&id, reports) in &mut self.reports {
            while let Some((_, report)) = reports.pop_front_if(|(due, _)| *due <= now) {
                self.witnessed = self.witnessed.max(report.now);
                self.live.take(now, StoryInput::Report(id, Box::new(report.clone())));
                self.cluster.report(id, report);
                has_any = true;
            }
        }
        has_any
    }

    /// Forgets the nodes and the calls, and all that was told or committed after `to`.
    fn start_anew(&mut self, to: Instant, reason: Restart) {
        let now = self.world.now();
        self.live.take(to, StoryInput::Resumed(reason));
        self.note_setup();
        self.checked.values_mut().for_each(|told| told.retain(|sentence| sentence.at <= to));
        self.check_sentences();
        self.diary.committed.retain(|(at, ..)| *at <= to);
        let is_open = |called: &Called| called.result.is_none_or(|(at, _)| at > to);
        let open = self.diary.calls.extract_if(.., |called| is_open(called));
        self.diary.abandoned.extend(open.map(|called| called.operation));
        self.busy.values_mut().for_each(|(_, action)| *action = None);
        self.reports.clear();
        for id in self.diary.truth.ids() {
            self.diary.record(now, id, None);
            self.cluster.stopped(id, now, None);
            self.cluster.forget(id);
        }
        self.cluster.forget_configuration();
    }

    /// Calls the roll, and tells the instants that are complete.
    fn tell(&mut self) {
        let now = self.page_now();
        for (&id, reports) in &self.reports {
            self.live.take(now, StoryInput::Reported(id, reports.front().map_or(now, |(_, report)| report.now)));
        }
        if self.live.tell(now) {
            self.check_sentences();
        }
    }

    fn update(&mut self) {
        let now = self.world.now();
        self.next_update = now + UPDATE_EVERY;
        self.tell();
        let headline = story::headline(&self.cluster);
        let is_current = self.reports.values().all(VecDeque::is_empty);
        if is_current && !self.oracle(now, now).confirms_headline(headline) {
            self.errors.push(format!("at {now}: {headline:?}"));
        }
        if self.kinds.insert(format!("headline {}", kind(&headline))) {
            self.texts.extend([headline.to_string(), headline.detail()]);
        }
    }

    fn oracle(&self, began: Instant, at: Instant) -> Oracle<'_> {
        let observed = self.sight.processes.unwrap_or(u8::MAX);
        Oracle {
            truth: &self.diary.truth,
            diary: &self.diary,
            began,
            at,
            late: self.sight.late,
            election_max: self.timing.election_max,
            observed,
            in_memory: self.sight.in_memory,
            is_batched: false,
            is_halved: !self.scenario.settings.rules.full_majority,
            ignores_repeats: self.scenario.settings.rules.deduplicate_in_machine,
        }
    }

    /// Checks that earlier sentences have stayed, and that new ones are true.
    fn check_sentences(&mut self) {
        for episode in self.live.teller.story.episodes().iter().rev().take(8) {
            let checked = self.checked.remove(&episode.number).unwrap_or_default();
            assert!(episode.sentences.starts_with(&checked), "{checked:?} has become {episode:?}");
            for (position, sentence) in episode.sentences.iter().enumerate().skip(checked.len()) {
                let claim = &sentence.claim;
                // The story can be behind the links.
                let (first, end) = (
                    self.cuts.partition_point(|(at, _)| *at < sentence.at),
                    self.cuts.partition_point(|(at, _)| *at <= sentence.at),
                );
                let mut is_true = false;
                for position in (first.saturating_sub(1)..end).rev() {
                    std::mem::swap(&mut self.diary.cuts, &mut self.cuts[position].1);
                    is_true = is_true || self.oracle(episode.began, sentence.at).confirms(claim);
                    std::mem::swap(&mut self.diary.cuts, &mut self.cuts[position].1);
                }
                if !is_true {
                    let (title, began) = (&episode.title, episode.began);
                    self.errors.push(format!("at {} in “{title}” of {began}: {claim:?}", sentence.at));
                }
                if let Some(cost) = episode.cost(position) {
                    if !self.oracle(episode.began, sentence.at).confirms_cost(claim, cost, 0) {
                        self.errors.push(format!("at {}: {cost:?} of {claim:?}", sentence.at));
                    }
                    self.texts.insert(cost.to_string());
                }
                if sentence.at >= self.changed {
                    self.errors.extend(contradiction(claim, &self.cluster, sentence.at));
                }
                self.kinds.insert(kind(claim));
                self.texts.insert(sentence.claim.to_string());
            }
            self.texts.extend([episode.title.clone(), episode.heading.clone()]);
            self.checked.insert(episode.number, episode.sentences.clone());
        }
        let recent = self.story().episodes().iter().rev().take(8).rev();
        assert!(
            recent.clone().flat_map(|it| &it.sentences).is_sorted_by_key(|told| told.at),
            "{:#?}",
            Vec::from_iter(recent)
        );
    }
}

/// Returns the name of a variant.
pub(super) fn kind(value: &dyn std::fmt::Debug) -> String {
    format!("{value:?}").chars().take_while(char::is_ascii_alphabetic).collect()
}

/// Returns the actions that cut all links of a node.
pub(super) fn isolation(cluster: &Cluster, id: NodeId) -> Vec<ToldAct> {
    let peers = cluster.members().into_iter().filter(|peer| *peer != id);
    let directions = peers.flat_map(|peer| [(id, peer), (peer, id)]);
    directions.map(|(from, to)| ToldAct::Link { from, to, cut: true }).collect()
}

/// Returns the actions that cut these nodes off from all others.
pub(super) fn split(cluster: &Cluster, side: &[NodeId]) -> Vec<ToldAct> {
    let all = side.iter().flat_map(|id| isolation(cluster, *id));
    all.filter(|action| matches!(action, ToldAct::Link { from, to, .. } if side.contains(from) != side.contains(to)))
        .collect()
}

/// Returns the actions that repair all links.
pub(super) fn repair(cluster: &Cluster) -> Vec<ToldAct> {
    let cuts = cluster.nodes().flat_map(|node| node.cut.iter().map(|to| (node.id, *to)));
    cuts.map(|(from, to)| ToldAct::Link { from, to, cut: false }).collect()
}

/// Returns the actions that start all members that are down.
pub(super) fn start_all(cluster: &Cluster) -> Vec<ToldAct> {
    let down = cluster.members_only().filter(|node| !node.runs());
    down.map(|node| ToldAct::Start(node.id)).collect()
}
