//! A page without a browser: the real model, real nodes and the real recorder, joined by ports that are late.
//!
//! This is a second shell. Like the first, it carries out effects and decides nothing.

mod features;
mod history;
mod later_effects;
mod searchers;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use model::state::folds::Unfolded;
use model::state::queue::results::ResultLine;
use model::{Browser, Command, Effect, Home, Input, LaterInput, Model, Opening, Reply, Ticket};
use node::batch::Batch;
use node::clock::Clock;
use node::protocol::{Boot, FromNode, ToNode};
use node::record::Durability;
use page_protocol::{FromRecorder, Request, ToRecorder};
use raft_core::{Instant, NodeId, Rule, Rules};
use recorder::Recorder;
use rules::state::RulesCommand;
use trace::ClientEvent;

use self::history::History;
use self::searchers::SearchWorker;
use super::site::Site;
use super::worker::{Life, Posted, Worker};
use crate::story::Dice;

const BUILD: &str = "test";
/// The shortest time between two turns of a Worker, in wall milliseconds.
const TURN_MS: f64 = 0.05;
/// How long the recorder waits for the last inputs of an ended Worker, and how often it checks the clients' answers.
const LAST_INPUTS_MS: f64 = 300.0;
const JUDGE_EVERY_MS: f64 = 1_000.0;

/// The longest ways of messages, in wall milliseconds.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Delays {
    /// Between the page and a node, and from a node to the recorder.
    pub(super) nodes_ms: u64,
    /// Between the page and the recorder.
    pub(super) recorder_ms: u64,
    /// Whether the page's messages reach a Worker in no time.
    pub(super) are_orders_instant: bool,
}

/// One direction of a channel. No message overtakes another on it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Port {
    ToWorker(Life),
    FromWorker(Life),
    Peers(Life, Life),
    Tape(Life),
    ToRecorder,
    FromRecorder,
    Files,
    Searcher(usize),
}

enum Message {
    Boot(Life, Box<Boot>),
    ToWorker(Life, Batch<ToNode>, Option<Life>),
    AskForReports(Life, Instant),
    Frame(Life, NodeId, Vec<u8>),
    FromWorker(Life, Input),
    Segment(NodeId, u32, Vec<u8>),
    ToRecorder(ToRecorder),
    /// The last inputs of an ended Worker have had their time.
    Ended(ToRecorder),
    ToPage(Input),
}

/// One page, from its load to the next one.
pub(super) struct Page {
    pub(super) model: Model,
    pub(super) site: Site,
    pub(super) dice: Dice,
    pub(super) delays: Delays,
    pub(super) wall_ms: f64,
    /// When the page last asked the recorder for a run, an instant or a branch.
    pub(super) asked_wall_ms: f64,
    /// The operations that the console lists.
    pub(super) lines: Vec<Arc<ResultLine>>,
    /// The replies to each ticket that was issued.
    pub(super) replies: BTreeMap<Ticket, Vec<Reply>>,
    /// What the clients have told the recorder.
    pub(super) client_events: Vec<(Instant, u16, ClientEvent)>,
    /// The files that a person has saved.
    pub(super) downloads: Vec<(String, Vec<u8>)>,
    pub(super) browser: Browser,
    pub(super) history: History,
    pub(super) searchers: Vec<SearchWorker>,
    /// The inputs that the present task of the browser still has.
    of_this_task: VecDeque<Input>,
    /// The messages on their way, by the microsecond of their arrival.
    on_the_way: BTreeMap<(u64, u64), Message>,
    sent: u64,
    last_arrivals: BTreeMap<Port, u64>,
    /// The messages that have reached a stalled page, each with its Worker if it has one.
    inbox: VecDeque<(Option<Life>, Input)>,
    stalled_until_ms: f64,
    deadline_wall_ms: Option<f64>,
    is_player_frame_due: bool,
    is_task_end_due: bool,
    workers: BTreeMap<Life, Worker>,
    lives: Life,
    recorder: Option<Recorder>,
    /// What waits for the recorder's start; `None` once it runs.
    before_recorder: Option<Vec<Message>>,
    /// The boots whose last inputs can still arrive, and the inputs of later boots, which wait for that.
    ending: Vec<(NodeId, u32)>,
    held: Vec<(NodeId, u32, Vec<u8>)>,
    judged_wall_ms: f64,
}

impl Page {
    /// Opens a page. It fetches its later parts as soon as there is a leader, or after a second.
    pub(super) fn open(site: Site, mut dice: Dice, delays: Delays, browser: Browser) -> Page {
        let wall_ms = 1e6;
        let home = Home { site: "site".to_owned(), epoch: site.epochs.present, ..Home::default() };
        let directory = home.directory(site.settings.nodes);
        let stored = site.logs.keys().filter(|(own, _)| Some(own) == directory.as_ref());
        let opening = Opening {
            build: BUILD,
            seed: dice.below(u64::MAX),
            earlier_nodes: stored.map(|(_, id)| usize::from(id.0)).max(),
            home,
            settings: site.settings,
            tempo: site.tempo,
            unfolded: Unfolded::default(),
            is_recorded: true,
            browser,
        };
        let mut page = Page {
            model: Model::new(opening, wall_ms),
            site,
            dice,
            delays,
            wall_ms,
            asked_wall_ms: 0.0,
            lines: Vec::new(),
            replies: BTreeMap::new(),
            client_events: Vec::new(),
            downloads: Vec::new(),
            browser,
            history: History::new(),
            searchers: Vec::new(),
            of_this_task: VecDeque::new(),
            on_the_way: BTreeMap::new(),
            sent: 0,
            last_arrivals: BTreeMap::new(),
            inbox: VecDeque::new(),
            stalled_until_ms: 0.0,
            deadline_wall_ms: None,
            is_player_frame_due: false,
            is_task_end_due: false,
            workers: BTreeMap::new(),
            lives: 0,
            recorder: None,
            before_recorder: Some(Vec::new()),
            ending: Vec::new(),
            held: Vec::new(),
            judged_wall_ms: wall_ms,
        };
        page.run_task([Input::Start { down: Vec::new(), states: None }]);
        while page.model.live().leader().is_none() && page.wall_ms < wall_ms + 1_000.0 {
            page.frame(50.0);
        }
        page.model.load_later_parts(|sentence| sentence.claim.to_string());
        page.model.load_features(::page::features::states());
        page.send(Command::StartRecorder);
        page.begin_rules(&[]);
        page
    }

    /// Starts the sheet *Rules* as in a tab whose address has these fields.
    pub(super) fn begin_rules(&mut self, fields: &[(&str, &str)]) {
        let fields = fields.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        self.send(RulesCommand::Begin { stored: self.site.typed_rules.clone(), fields: fields.collect() });
    }

    /// Lets the running nodes lack a rule, as a bug in their code would. No control of the page can do this.
    pub(super) fn break_nodes(&mut self, rule: Rule) {
        for id in self.model.members() {
            let batch = Batch::of(self.model.now(), ToNode::SetRules(Rules::without(rule)));
            self.carry_out(Effect::ToNode(id, batch));
        }
    }

    /// Reloads the page. Only what the site has stored remains.
    pub(super) fn reload(&mut self) {
        let site = std::mem::replace(&mut self.site, Site::new(1));
        *self = Page::open(site, Dice::new(self.dice.below(u64::MAX)), self.delays, self.browser);
    }

    /// Gives the model a person's command.
    pub(super) fn send(&mut self, command: impl Into<Command>) {
        self.run_task([Input::from(command.into())]);
    }

    /// Returns a new ticket.
    pub(super) fn ticket(&mut self) -> Ticket {
        let ticket = Ticket(self.replies.len() as u32);
        self.replies.insert(ticket, Vec::new());
        ticket
    }

    pub(super) fn recording(&self) -> &recorder::Recording {
        &self.recorder.as_ref().unwrap().recording
    }

    /// Gives the model the inputs of one task of the browser.
    pub(super) fn run_task(&mut self, inputs: impl IntoIterator<Item = Input>) {
        self.of_this_task.extend(inputs);
        let end = |page: &mut Page| std::mem::take(&mut page.is_task_end_due).then_some(Input::TaskEnded);
        while let Some(input) = self.of_this_task.pop_front().or_else(|| end(self)) {
            self.step(input);
        }
    }

    /// Presses the browser's button *back* or *forward*, if it leads anywhere.
    pub(super) fn go_in_history(&mut self, by: isize) -> Option<()> {
        let position = self.history.position.checked_add_signed(by)?;
        let address = self.history.entries.get(position)?.clone();
        self.history.position = position;
        self.run_task([Input::Later(LaterInput::Navigated(address))]);
        Some(())
    }

    /// Lets so many wall milliseconds pass, and draws a frame.
    pub(super) fn frame(&mut self, after_ms: f64) {
        self.pass(after_ms);
        self.run_recorder();
        self.run_searchers();
        if std::mem::take(&mut self.is_player_frame_due) {
            self.run_task([Input::Later(LaterInput::PlayerFrame)]);
        }
        self.run_task([Input::Frame]);
    }

    /// Blocks the page's thread, as a dialog of the browser does. The Workers go on.
    pub(super) fn stall(&mut self, ms: f64) {
        self.stalled_until_ms = self.wall_ms + ms;
        while self.wall_ms < self.stalled_until_ms {
            self.pass(100.0);
            self.run_recorder();
        }
    }

    /// Lets the whole computer sleep.
    pub(super) fn sleep(&mut self, ms: f64) {
        self.wall_ms += ms;
    }

    /// Reports whether a request for a run, an instant or a branch, or the answer to one, is on its way.
    pub(super) fn awaits_recorder(&self) -> bool {
        let is_answer = |message: &FromRecorder| matches!(message, FromRecorder::Shown(_) | FromRecorder::Story(_));
        let is_awaited = |message: &Message| match message {
            Message::ToRecorder(message) => asks(message),
            Message::ToPage(Input::Later(LaterInput::Recorder(all))) => all.iter().any(is_answer),
            Message::ToPage(Input::Later(LaterInput::Lessons(_))) => true,
            _ => false,
        };
        self.on_the_way.values().any(is_awaited) || self.recorder.as_ref().is_none_or(Recorder::is_busy)
    }

    /// Runs everything that is due within so many wall milliseconds, in the order of time.
    fn pass(&mut self, ms: f64) {
        let end_ms = self.wall_ms + ms;
        loop {
            let arrival_ms = self.on_the_way.keys().next().map(|(us, _)| *us as f64 / 1e3);
            let turns = self.workers.iter().filter_map(|(life, worker)| Some((worker.due_wall_ms?, *life)));
            let turn = turns.min_by(|one, other| one.0.total_cmp(&other.0));
            let page_due_ms = if self.inbox.is_empty() { self.deadline_wall_ms } else { Some(self.wall_ms) };
            let page_due_ms = page_due_ms.map(|due_ms| due_ms.max(self.stalled_until_ms));
            let due = [arrival_ms, turn.map(|(due_ms, _)| due_ms), page_due_ms];
            let Some(next_ms) = due.into_iter().flatten().reduce(f64::min).filter(|ms| *ms <= end_ms) else {
                break;
            };
            self.wall_ms = self.wall_ms.max(next_ms);
            if arrival_ms == Some(next_ms) {
                let (_, message) = self.on_the_way.pop_first().unwrap();
                self.deliver(message);
            } else if let Some((_, life)) = turn.filter(|(due_ms, _)| *due_ms == next_ms) {
                self.run_worker(life);
            } else if let Some((life, input)) = self.inbox.pop_front() {
                if life.is_none_or(|life| self.workers.contains_key(&life)) {
                    self.run_task([input]);
                }
            } else {
                self.run_task([Input::Tick]);
            }
        }
        self.wall_ms = end_ms;
    }

    fn post(&mut self, port: Port, message: Message) {
        let longest_ms = match port {
            Port::Peers(..) => 0,
            Port::ToWorker(_) | Port::FromWorker(_) | Port::Tape(_) => self.delays.nodes_ms,
            Port::ToRecorder | Port::FromRecorder | Port::Files | Port::Searcher(_) => self.delays.recorder_ms,
        };
        let delay_us = match port {
            Port::ToWorker(_) if self.delays.are_orders_instant => 0,
            _ => 50 + self.dice.below(longest_ms * 1_000 + 1),
        };
        let due_us = (self.wall_ms * 1e3) as u64 + delay_us;
        let last_us = self.last_arrivals.entry(port).or_default();
        *last_us = due_us.max(*last_us);
        self.sent += 1;
        self.on_the_way.insert((*last_us, self.sent), message);
    }

    fn deliver(&mut self, message: Message) {
        match message {
            Message::Boot(life, boot) => {
                if let Some(worker) = self.workers.get_mut(&life) {
                    let key = (boot.directory.clone().unwrap(), boot.id);
                    let is_cleared = boot.boot > 1 && !self.site.logs.contains_key(&key);
                    let durability = if is_cleared { Durability::Cleared } else { Durability::Kept };
                    let files = self.site.logs.entry(key).or_default().clone();
                    worker.boot(self.wall_ms, &boot, files, durability);
                    self.run_worker(life);
                }
            }
            Message::ToWorker(life, batch, port) => self.wake(life, |worker| worker.receive(batch, port)),
            Message::AskForReports(life, until) => self.wake(life, |worker| worker.ask_for_reports(until)),
            Message::Frame(life, from, frame) => self.wake(life, |worker| worker.receive_frame(from, frame)),
            Message::FromWorker(life, input) => self.inbox.push_back((Some(life), input)),
            Message::ToPage(input) => self.inbox.push_back((None, input)),
            Message::Segment(..) | Message::ToRecorder(_) | Message::Ended(_) => self.deliver_to_recorder(message),
        }
    }

    fn wake(&mut self, life: Life, give: impl FnOnce(&mut Worker)) {
        if let Some(worker) = self.workers.get_mut(&life) {
            give(worker);
            self.run_worker(life);
        }
    }

    fn run_worker(&mut self, life: Life) {
        let worker = self.workers.get_mut(&life).unwrap();
        let (id, posted) = (worker.id, worker.turn(self.wall_ms));
        worker.due_wall_ms = worker.due_wall_ms.map(|due_ms| due_ms.max(self.wall_ms) + TURN_MS);
        for posted in posted {
            match posted {
                Posted::Page { batch, segments } => self.post_to_page(life, id, batch, segments),
                Posted::Peer { life: to, frame } => self.post(Port::Peers(life, to), Message::Frame(to, id, frame)),
                Posted::Recorder { boot, segment } => self.post(Port::Tape(life), Message::Segment(id, boot, segment)),
            }
        }
    }

    fn post_to_page(&mut self, life: Life, id: NodeId, batch: Batch<FromNode>, segments: u32) {
        let input = Input::Node { id, batch, segments };
        self.post(Port::FromWorker(life), Message::FromWorker(life, input));
    }

    fn deliver_to_recorder(&mut self, message: Message) {
        let Some(recorder) = &mut self.recorder else {
            return self.before_recorder.as_mut().unwrap().push(message);
        };
        match message {
            Message::Segment(node, boot, bytes) => {
                if self.ending.iter().any(|(of, earlier)| *of == node && *earlier < boot) {
                    self.held.push((node, boot, bytes));
                } else {
                    recorder.recording.add_encoded_segment(node, boot, &bytes);
                }
            }
            Message::ToRecorder(ended @ ToRecorder::Ended { node, boot, at }) => {
                recorder.recording.ends_soon(node, boot, at);
                self.ending.push((node, boot));
                self.sent += 1;
                let due_us = ((self.wall_ms + LAST_INPUTS_MS) * 1e3) as u64;
                self.on_the_way.insert((due_us, self.sent), Message::Ended(ended));
            }
            Message::Ended(ended @ ToRecorder::Ended { node, boot, .. }) => {
                recorder.receive(ended);
                self.ending.retain(|life| *life != (node, boot));
                for (node, boot, bytes) in std::mem::take(&mut self.held) {
                    self.deliver_to_recorder(Message::Segment(node, boot, bytes));
                }
            }
            Message::ToRecorder(message) => recorder.receive(message),
            _ => unreachable!("this message is not for the recorder"),
        }
    }

    fn run_recorder(&mut self) {
        let Some(recorder) = &mut self.recorder else { return };
        if self.wall_ms - self.judged_wall_ms >= JUDGE_EVERY_MS {
            self.judged_wall_ms = self.wall_ms;
            recorder.judge();
        }
        while recorder.work(1 << 16) {}
        recorder.frame(self.wall_ms);
        // A message that has waited for its instant is handled at the end of a frame.
        if recorder.recording.wants_look() {
            recorder.frame(self.wall_ms);
        }
        for command in recorder.recording.take_file_commands() {
            self.site.carry_out(command, recorder);
        }
        self.downloads.extend(test_kit::page::files(&recorder.files.take_parts()));
        let messages = recorder.recording.take_out();
        if !messages.is_empty() {
            self.answer(Port::FromRecorder, LaterInput::Recorder(messages));
        }
    }

    fn run_searchers(&mut self) {
        for position in 0..self.searchers.len() {
            let worker = &mut self.searchers[position];
            if let (search, report @ Some(_)) = (worker.search, worker.work()) {
                self.answer(Port::Searcher(position), LaterInput::Searched { search, position, report });
            }
        }
    }

    fn answer(&mut self, port: Port, input: LaterInput) {
        self.post(port, Message::ToPage(Input::Later(input)));
    }

    fn life_of(&self, id: NodeId) -> Life {
        let mut workers = self.workers.iter();
        *workers.find(|(_, worker)| worker.id == id).expect("the node has a Worker").0
    }

    fn step(&mut self, input: Input) {
        let output = self.model.step(self.wall_ms, input);
        self.deadline_wall_ms = output.deadline_wall_ms.map(|due_ms| due_ms.max(self.wall_ms) + 1.0);
        for effect in output.effects {
            self.carry_out(effect);
        }
    }

    fn carry_out(&mut self, effect: Effect) {
        match effect {
            Effect::StartWorker(id) => {
                assert!(self.workers.values().all(|worker| worker.id != id), "{id} runs twice");
                self.lives += 1;
                self.workers.insert(self.lives, Worker::new(id));
                let ready = FromNode::Ready { build: BUILD.to_owned(), wall_ms: self.wall_ms, boot: None };
                self.post_to_page(self.lives, id, Batch::of(Instant(0), ready), 0);
            }
            Effect::EndWorker(id) => drop(self.workers.remove(&self.life_of(id))),
            Effect::Boot { boot, .. } => {
                let life = self.life_of(boot.id);
                // The recorder gets the port of the tape in a message from the page, so after all earlier ones.
                let attached_us = self.last_arrivals.get(&Port::ToRecorder).copied();
                self.last_arrivals.insert(Port::Tape(life), attached_us.unwrap_or(0));
                self.post(Port::ToWorker(life), Message::Boot(life, boot));
            }
            Effect::Connect { nodes: [one, other], sent_at } => {
                for (id, peer) in [(one, other), (other, one)] {
                    let (life, port) = (self.life_of(id), self.life_of(peer));
                    let batch = Batch::of(sent_at, ToNode::Connect { peer });
                    self.post(Port::ToWorker(life), Message::ToWorker(life, batch, Some(port)));
                }
            }
            Effect::ToNode(id, batch) => {
                let life = self.life_of(id);
                self.post(Port::ToWorker(life), Message::ToWorker(life, batch, None));
            }
            Effect::AskForReports(id, until) => {
                let life = self.life_of(id);
                self.post(Port::ToWorker(life), Message::AskForReports(life, until));
            }
            Effect::ToRecorder(message) => {
                if asks(&message) {
                    self.asked_wall_ms = self.wall_ms;
                }
                if let ToRecorder::ClientEvents(events) = &message {
                    self.client_events.extend_from_slice(events);
                }
                self.post(Port::ToRecorder, Message::ToRecorder(message));
            }
            Effect::ReportEndOfTask => self.is_task_end_due = true,
            Effect::Later(effect) => self.carry_out_later(effect),
            Effect::LookForLogs { .. } | Effect::KeepLogs(..) | Effect::WipeKeptLog(..) => {
                unreachable!("this browser has files")
            }
            Effect::CheckForNewBuild | Effect::Announce(_) | Effect::AnnounceCommit(_) => {}
        }
    }

    fn begin_recording(&mut self, clock: Clock) {
        let mut recorder = Recorder::new(self.model.members(), clock).with_features(recorder_worker::features());
        let recording = &mut recorder.recording;
        recording.set_founders(self.model.founders() as u8);
        recording.work_in_steps();
        recording.set_directory(self.model.home().root(self.model.founders()));
        recording.set_epoch_record(Ok(self.site.epochs), Vec::new());
        recorder.restore_earlier_runs(self.site.visits.to_vec());
        self.recorder = Some(recorder);
        // The ports of the nodes are among the page's messages, so their inputs come after those.
        let (of_page, inputs): (Vec<_>, Vec<_>) = (self.before_recorder.take().unwrap().into_iter())
            .partition(|message| matches!(message, Message::ToRecorder(_)));
        for message in of_page.into_iter().chain(inputs) {
            self.deliver_to_recorder(message);
        }
    }
}

/// Reports whether a message asks for a run, an instant or a branch.
fn asks(message: &ToRecorder) -> bool {
    matches!(
        message,
        ToRecorder::Act(_)
            | ToRecorder::Learn(_)
            | ToRecorder::OpenLink(_)
            | ToRecorder::OpenFile { .. }
            | ToRecorder::OpenFoundRun { .. }
            | ToRecorder::Do(Request::Show(_) | Request::LookAt(_) | Request::Ask(_) | Request::Confirm(_))
    )
}
