//! What the page promises about settings, stories, dares and reloads.

use std::sync::Arc;

use model::player::PlayerCommand;
use model::state::settings::Settings;
use model::{Command, LinkKind, Model, Topic};
use node::{Epoch, codec};
use page_protocol::{ExportKind, LIVE, Request, ToRecorder};
use raft_core::{Features, Instant};
use share::messages::LinkToPassage;
use story::journal::{Author, just_before};
use story::requests::{Link, Passage};
use story::{Episode, Place, Tempo, headline};
use why::messages::WhyCard;
use why::state::WhyCommand;

use super::page::Page;
use super::progress::{Progress, State};
use super::{DELAY_MS_MAX, Monkey, Seen};
use crate::answers::check_answer;
use crate::story::endings::missing_endings;
use crate::story::load::repeats_sums;

/// What only the monkey's own moves may change.
pub(super) struct Expected {
    settings: Settings,
    features: Features,
    epoch: Epoch,
    /// The beginnings of the person's episodes in the live story.
    own_episodes: Vec<Instant>,
    /// A click on the live cluster that the story does not tell yet, with its instant and its wall time.
    untold: Option<(Instant, f64, Command)>,
}

impl Expected {
    pub(super) fn of(page: &Page) -> Expected {
        Expected {
            settings: page.site.settings,
            features: page.model.live().options.features,
            epoch: page.model.home().epoch,
            own_episodes: Vec::new(),
            untold: None,
        }
    }
}

fn is_own(episode: &&Episode) -> bool {
    episode.author == Some(Author::Person)
}

/// Returns what a person sees at a sentence of the shown story.
fn screen(page: &mut Page, place: Place) -> String {
    page.go_to(place);
    let model = &page.model;
    let (cluster, viewpoint) = (model.shown(), model.viewpoint());
    let nodes = cluster.members_only().map(|node| {
        let terms = Vec::from_iter(node.log.iter().map(|entry| entry.term.0));
        (node.role(), node.term().0, node.paused, &node.cut, terms)
    });
    let tickets = viewpoint.tickets.iter().map(|ticket| (&ticket.name, ticket.is_in_line));
    format!(
        "{} | {:?} | {} | {:?} | {:?} | {:?} | {:?}",
        model.shown_at(),
        model.shown_sentence().map(|told| told.claim.to_string()),
        headline(cluster),
        Vec::from_iter(nodes),
        model.shown_queue(),
        Vec::from_iter(tickets),
        viewpoint.place
    )
}

/// Returns the screens of the episode that began at an instant.
fn screens(page: &mut Page, began: Instant, count: usize) -> Vec<String> {
    let all = page.model.shown_story().episodes();
    let found = all.iter().find(|episode| episode.began == began && is_own(episode));
    let verdict = &page.model.panel().verdict;
    let begins = Vec::from_iter(all.iter().map(|episode| (episode.began, &episode.heading)));
    let episode = found.unwrap_or_else(|| panic!("no episode begins at {began}: {begins:?}, {verdict:?}"));
    let (episode, count) = (episode.number, episode.sentences.len().min(count));
    Vec::from_iter((1..=count).map(|told| screen(page, Place { episode, told })))
}

/// Opens a run on another person's page.
pub(super) fn reader(open: Command) -> Page {
    let mut page = Page::calm(0, 1);
    page.send(open);
    page.wait_until("the story of the opened run", |page| {
        let story = page.model.other_story();
        story.is_some_and(|told| told.run == page.model.shown_run()) && !page.awaits_recorder()
    });
    page
}

/// Returns the names and notes of the runs that a person has made, apart from the live run's own name.
fn own_runs(model: &Model) -> Vec<String> {
    let runs = model.panel().runs.iter();
    let branches = runs.clone().filter(|run| run.name.starts_with("Branch"));
    let notes = runs.flat_map(|run| &run.notes).map(|(_, note)| note.clone());
    let own_notes = notes.filter(|note| note.starts_with("note"));
    (branches.map(|run| format!("{}: {:?}", run.name, run.acts)).chain(own_notes)).collect()
}

impl Monkey {
    pub(super) fn accept_features(&mut self) {
        self.expected.features = self.page.model.live().options.features;
    }

    pub(super) fn accept_settings(&mut self) {
        self.expected.settings = self.page.site.settings;
    }

    /// No action changes a setting for good in silence.
    pub(super) fn check_settings(&mut self) {
        let model = &self.page.model;
        if model.home().epoch != self.expected.epoch {
            // A rollback restores the extensions and the story of its instant.
            self.expected = Expected { settings: self.expected.settings, ..Expected::of(&self.page) };
        }
        assert_eq!(self.page.site.settings, self.expected.settings);
        if model.lesson().as_ref().is_some_and(|view| view.is_live) {
            return;
        }
        assert_eq!(model.live().options.features, self.expected.features);
        assert!(model.load().is_running() || model.settings() == self.expected.settings);
    }

    /// Routine does not push the person's episodes out of the story.
    pub(super) fn check_own_episodes(&mut self) {
        let own = self.page.model.live_story().episodes().iter().filter(is_own);
        let own = Vec::from_iter(own.map(|episode| episode.began));
        assert!(own.starts_with(&self.expected.own_episodes), "{}", self.describe());
        self.expected.own_episodes = own;
    }

    /// Notes a click that changes the live cluster, before it is sent.
    pub(super) fn expect_episode(&mut self, command: &Command) {
        let is_fault = matches!(
            command,
            Command::CrashOrStart(_)
                | Command::PauseOrResume(_)
                | Command::IsolateOrRejoin(_)
                | Command::SplitVote
                | Command::Act(_)
        );
        let model = &self.page.model;
        if is_fault && !model.shows_past() && !model.shows_lesson() && !self.page.awaits_recorder() {
            self.expected.untold = Some((model.now(), self.page.wall_ms, command.clone()));
        }
    }

    /// Such a click begins an episode of the person, or a notice says why it has done nothing.
    pub(super) fn check_click_is_told(&mut self) {
        // A start waits for the end of a wipe.
        let is_due =
            |(_, wall_ms, _): &mut (Instant, f64, Command)| self.page.wall_ms > *wall_ms + 2.0 * DELAY_MS_MAX as f64;
        let Some((at, _, command)) = self.expected.untold.take_if(is_due) else {
            return;
        };
        let is_told = self.expected.own_episodes.last().is_some_and(|began| *began >= just_before(at));
        assert!(is_told || !self.page.model.notices().is_empty(), "no episode tells {command:?}: {}", self.describe());
    }

    /// What belongs to a dare is shown only with its run, and it takes no more moves than it allows.
    pub(super) fn check_state_of_run(&self) {
        let model = &self.page.model;
        if let Some(dare) = model.dare_at_stop() {
            let view = model.lesson().as_ref().unwrap();
            assert!(self.moves_of_dare() <= dare.moves_max as usize, "{}", self.describe());
            assert_eq!(dare.rule().and_then(page_protocol::dare_without), Some(view.name.as_str()));
            assert!(
                !self.is_answered() || model.shown().rules.ablated() == dare.rule().as_slice(),
                "{}",
                self.describe()
            );
        }
    }

    /// Returns how many moves the shown dare has, if it waits for a further one.
    pub(super) fn moves_of_waiting_dare(&self) -> Option<usize> {
        let dare = self.page.model.dare_at_stop()?;
        let moves = self.moves_of_dare();
        let is_open = dare.harm.is_none() && !dare.is_solution && moves < dare.moves_max as usize;
        (is_open && !self.page.awaits_recorder() && !self.page.model.awaits_lesson()).then_some(moves)
    }

    pub(super) fn moves_of_dare(&self) -> usize {
        let view = self.page.model.lesson().as_ref().unwrap();
        let mut instants = Vec::from_iter(view.bookmark.attempt.iter().map(|(at, _)| *at));
        instants.dedup();
        instants.len()
    }

    /// One click is one move of a dare, however many actions it has. Or a notice says why it is none.
    pub(super) fn check_move_in_dare(&mut self, command: &Command, before: usize) {
        if !matches!(command, Command::CutOrRepair | Command::CrashOrStart(_) | Command::StartAll) {
            return;
        }
        for notice in self.page.model.notices().clone() {
            self.page.send(Command::Dismiss(notice));
        }
        self.page.wait_for_recorder();
        self.page.wait(500.0);
        let is_refused = !self.page.model.notices().is_empty();
        let moves = self.moves_of_dare();
        assert!(moves == before + 1 || (is_refused && moves == before), "{command:?}: {before}, then {moves} moves");
        self.seen.extend((!is_refused).then_some(Seen::MoveInDare));
    }

    /// A push like two earlier ones takes one sentence and at most two seconds.
    pub(super) fn check_routine_push(&mut self) -> Option<()> {
        let model = &self.page.model;
        let is_watched = model.tempo() == Tempo::Reading && !self.page.browser.prefers_reduced_motion;
        let is_alone = model.clients().are_idle() && !model.load().is_running() && !model.shows_lesson();
        let is_calm = !model.live_story().is_open() && !model.has_cuts() && model.live().leader().is_some();
        if self.state() != State::FullSpeed || !is_watched || !is_alone || !is_calm || self.page.awaits_recorder() {
            return None;
        }
        for _ in 0..2 {
            self.page.wait(2_600.0);
            let watched = self.page.watch_consequence(Command::Push);
            let (episode, all) = (&watched.episode, watched.episode.sentences.len());
            if self.page.model.live_story().is_known(episode) && episode.usual_sentences() == all {
                assert_eq!(watched.shown, [all], "a known push is told in full");
                self.seen.insert(Seen::HurriedRoutine);
            }
        }
        Some(())
    }

    /// The answer of *Why?* is about the fact of its sentence.
    pub(super) fn check_why(&mut self) -> Option<()> {
        if self.page.awaits_recorder() || self.page.model.shows_lesson() {
            return None;
        }
        let (place, at) = self.recent_sentence()?;
        let sentence = self.page.model.shown_story().sentence(place)?.clone();
        self.page.send(PlayerCommand::GoTo(place, at));
        self.page.wait_for_recorder();
        if self.page.model.shown_sentence().as_ref() != Some(&sentence) {
            return None;
        }
        self.page.send(WhyCommand::AskAboutSentence);
        self.page.wait_until("the answer", |page| !page.why().unwrap().is_waiting);
        let answer = Arc::clone(&self.page.why().unwrap().answer);
        assert_eq!(answer.sentence.as_ref(), Some(&sentence));
        assert!(answer.refusal.is_empty() || answer.refusal.starts_with("No node has decided"), "{answer:?}");
        let (rules, explanation) = (answer.rules.clone(), answer.explanation.clone());
        if let Err(why) = check_answer(&sentence, &WhyCard { rules, explanation }) {
            panic!("{why}");
        }
        self.seen.insert(Seen::Answer);
        let causes = answer.explanation.as_ref().map_or(0, |it| it.causes.len());
        let position = self.dice().below(2 * causes as u64 + 1) as usize;
        if position < causes {
            self.check_return_from_cause(position);
        }
        Some(())
    }

    /// The visit of a cause keeps the answer, and closing it leads back to the instant of the question.
    fn check_return_from_cause(&mut self, position: usize) {
        let place = |page: &Page| (page.model.shown_run(), page.model.shown_at());
        let (before, answer) = (place(&self.page), Arc::clone(&self.page.why().unwrap().answer));
        self.page.send(WhyCommand::Visit(position));
        self.page.wait_for_recorder();
        let why = self.page.why().unwrap();
        assert_eq!((why.visited, why.is_waiting, &why.answer), (Some(position), false, &answer));
        self.page.send(Command::Uncover { returns: true });
        self.page.wait_until("the instant of the question", |page| place(page) == before);
        assert!(self.page.model.lit_message().is_none());
        self.seen.insert(Seen::ReturnFromCause);
    }

    /// The address names the open lesson, so that a reload keeps it.
    pub(super) fn check_address(&self) {
        let model = &self.page.model;
        if self.is_answered() && !model.awaits_lesson() && !model.shows_gallery() {
            let topic = model.name_in_gallery().cloned().map_or(Topic::Runs, Topic::Named);
            assert_eq!(self.page.history.current().topic(), topic, "{}", self.describe());
        }
    }

    /// *Back* and *forward* show the lesson or the run of their step, and make no step themselves.
    pub(super) fn check_step_of_history(&mut self) -> Option<()> {
        let by = self.dice().pick(&[-2, -1, -1, 1])?;
        self.page.go_in_history(by)?;
        let before = self.page.history.clone();
        self.page.wait_for_recorder();
        self.page.wait(2_000.0);
        let (model, after, address) = (&self.page.model, &self.page.history, before.current());
        assert_eq!(
            (after.position, after.entries.len()),
            (before.position, before.entries.len()),
            "{before:?} {after:?}"
        );
        assert_eq!(after.current().topic(), address.topic());
        let run = address.step.unwrap_or_default().run();
        if address.topic() == Topic::Runs && model.panel().runs.iter().any(|known| known.id == run) {
            assert_eq!((model.shown_run(), model.shows_lesson()), (run, false), "{before:?}");
        }
        self.seen.insert(Seen::StepOfHistory);
        Some(())
    }

    /// The nodes of a page at rest have the cuts and the extensions that the page shows.
    pub(super) fn check_nodes_are_as_shown(&self) {
        let (model, live) = (&self.page.model, self.page.model.live());
        for (node, _) in self.page.recording().true_nodes(model.now()).iter().filter(|(_, runs)| *runs) {
            let id = node.view().id;
            if let Some(shown) = live.node(id).filter(|shown| shown.is_up()) {
                let cut = Vec::from_iter(node.cut_outbound().into_iter().filter(|peer| live.node(*peer).is_some()));
                assert_eq!((&cut, node.options().features), (&shown.cut, live.options.features), "{id}");
            }
        }
    }

    /// Whatever began has its ending.
    pub(super) fn check_endings(&self) {
        let story = self.page.model.live_story();
        let open = story.episodes().iter().find(|episode| episode.ended.is_none());
        assert_eq!(open, None);
        assert_eq!(missing_endings(story.episodes(), self.page.model.live()), [""; 0]);
        assert!(!repeats_sums(story.episodes()), "the load fills the story");
    }

    /// The live run, its file and a link show the same screen at each sentence of an episode.
    pub(super) fn check_screens(&mut self) {
        let all = self.page.model.live_story().episodes().to_vec();
        let own = Vec::from_iter((0..all.len()).filter(|position| is_own(&&all[*position])));
        let Some(position) = self.page.dice.pick(&own) else {
            return;
        };
        let (began, count) = (all[position].began, all[position].sentences.len());
        let passage = Passage::of(LIVE, &all, (position, position), self.page.model.now()).unwrap();
        let link = self.page.ask_about_episodes(&LinkToPassage(passage));
        let link = codec::decode::<Option<Link>>(&link).unwrap().unwrap();
        self.page.send(Request::Export(ExportKind::File));
        self.page.wait_until("the file", |page| !page.downloads.is_empty());
        let (name, bytes) = self.page.downloads.remove(0);

        let live = screens(&mut self.page, began, count);
        let mut of_file = reader(Command::OpenRun(ToRecorder::OpenFile { name, bytes }));
        assert_same(&live, &screens(&mut of_file, began, count), "the file");
        assert_eq!(of_file.model.notices(), &[], "the file");
        let text = link.fragment.split_once('=').unwrap().1.to_owned();
        let mut of_link = reader(Command::OpenLink(LinkKind::Episode, text));
        assert_same(&live, &screens(&mut of_link, began, count), "the link");
        self.page.send(PlayerCommand::ShowPresent);
        self.seen.insert(Seen::SameScreens);
    }

    /// What the page has accepted survives a reload: runs, notes, settings, the pace, the place in a lesson, and committed entries.
    pub(super) fn check_reload(&mut self) {
        self.page.wait_for_recorder();
        self.page.wait(500.0);
        self.check_order();
        self.page.wait_until("the runs to be saved", |page| {
            page.model.panel().retained.is_saved || own_runs(&page.model).is_empty()
        });
        let model = &self.page.model;
        let (runs, tempo, committed) = (own_runs(model), model.tempo(), model.live().commit_index());
        let lesson = model.lesson().clone().filter(|view| !view.dare().is_some_and(|dare| dare.is_solution));

        self.page.reload();
        self.page.wait_until("the recorder", |page| page.model.panel().is_there);
        self.page.wait(1_000.0);
        let model = &self.page.model;
        let restored = own_runs(model);
        let missing = Vec::from_iter(runs.iter().filter(|run| !restored.contains(run)));
        assert!(missing.is_empty(), "{missing:?} are lost: {:?}", model.notices());
        let mut branches = model.panel().runs.iter().filter(|run| run.id != LIVE).filter_map(|run| run.branched_from);
        assert!(branches.all(|(parent, _)| parent != LIVE), "the new live run has no branches yet");
        self.seen.extend((!runs.is_empty()).then_some(Seen::RestoredRuns));
        assert_eq!((model.settings(), model.tempo()), (self.expected.settings, tempo));
        if !self.calls.has_wiped {
            self.page.wait_until("the committed entries", |page| page.model.live().commit_index() >= committed);
        }
        if let Some(before) = lesson {
            let (name, now) = (&before.name, self.page.site.bookmark(&before.name));
            let kept = (now.step, now.attempt);
            assert_eq!(kept, (before.bookmark.step, before.bookmark.attempt), "{name}");
        }
        self.progress = Progress::of(&self.page);
        self.expected = Expected::of(&self.page);
        self.calls = self.calls.after_reload();
    }
}

#[track_caller]
fn assert_same(live: &[String], other: &[String], what: &str) {
    for position in 0..live.len().max(other.len()) {
        assert_eq!(live.get(position), other.get(position), "{what}, sentence {position}");
    }
}
