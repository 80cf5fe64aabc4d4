//! What a patient person does with a page.

use std::fmt::Debug;

use model::player::PlayerCommand;
use model::{Browser, Command, Model, Reply};
use page_protocol::{Answer, Query, Question};
use story::journal::Author;
use story::{Episode, Place};

use super::page::{Delays, Page};
use super::site::Site;
use crate::story::Dice;

pub(super) const FRAME_MS: f64 = 25.0;
/// Nothing that a person waits for may take longer, in wall milliseconds.
const PATIENCE_MS: f64 = 120_000.0;

impl Page {
    /// Opens a new cluster with prompt ports, and waits for its leader and the recorder.
    pub(super) fn calm(seed: u64, nodes: usize) -> Page {
        let dice = Dice::new(seed);
        let mut page = Page::open(Site::new(nodes), dice, Delays::default(), Browser::default());
        page.wait_until("a leader", |page| page.model.live().leader().is_some());
        page.wait(1_000.0);
        page
    }

    pub(super) fn wait(&mut self, ms: f64) {
        for _ in 0..(ms / FRAME_MS) as usize {
            self.frame(FRAME_MS);
        }
    }

    #[track_caller]
    pub(super) fn wait_until(&mut self, what: &str, is_done: impl Fn(&Page) -> bool) {
        let began_ms = self.wall_ms;
        while !is_done(self) {
            assert!(
                self.wall_ms - began_ms < PATIENCE_MS,
                "waited in vain for {what} at {}; notices: {:?}",
                self.model.shown_at(),
                self.model.notices()
            );
            self.frame(2.0 * FRAME_MS);
        }
    }

    /// Waits until the recorder has answered all that the page has asked.
    #[track_caller]
    pub(super) fn wait_for_recorder(&mut self) {
        self.frame(FRAME_MS);
        self.wait_until("the recorder", |page| !page.awaits_recorder());
        self.frame(FRAME_MS);
    }

    /// Asks the recorder about the shown instant, and returns its encoded answer.
    #[track_caller]
    pub(super) fn ask(&mut self, question: Question) -> Result<Vec<u8>, String> {
        let ticket = self.ticket();
        self.send(Command::AskAboutShown(ticket, question));
        self.wait_until("an answer", |page| !page.replies[&ticket].is_empty());
        match &self.replies[&ticket][0] {
            Reply::Recorder(Answer::Bytes(bytes)) => Ok(bytes.clone()),
            other => Err(format!("{other:?}")),
        }
    }

    #[track_caller]
    pub(super) fn ask_about_episodes(&mut self, query: &(impl Query + Debug)) -> Vec<u8> {
        self.ask(Question::from(query)).unwrap()
    }

    /// Clicks a sentence of the shown story, and waits until the stage shows its instant.
    #[track_caller]
    pub(super) fn go_to(&mut self, place: Place) {
        let at = self.model.shown_story().sentence(place).unwrap().at;
        self.send(PlayerCommand::GoTo(place, at));
        self.wait_until("the instant of a sentence", |page| {
            page.model.shows_past() && page.model.shown_at() == at && !page.awaits_recorder()
        });
    }

    /// Sends a command, and watches its slow motion to the end.
    pub(super) fn watch_consequence(&mut self, command: impl Into<Command>) -> Watched {
        self.send(command);
        let (clicked_ms, mut places) = (self.wall_ms, Vec::new());
        while self.model.slowed().is_some() {
            assert!(self.wall_ms - clicked_ms < PATIENCE_MS, "slow motion does not end");
            self.frame(FRAME_MS);
            places.extend(self.model.shown_place().filter(|place| place.told > 0));
        }
        let episode = last_own_episode(&self.model).unwrap().clone();
        places.retain(|place| place.episode == episode.number);
        places.dedup();
        Watched {
            seconds: (self.wall_ms - clicked_ms) / 1e3,
            shown: places.iter().map(|place| place.told).collect(),
            episode,
        }
    }
}

/// What a person has seen of one action.
pub(super) struct Watched {
    pub(super) seconds: f64,
    /// The sentences that the stage has shown, counted from 1.
    pub(super) shown: Vec<usize>,
    pub(super) episode: Episode,
}

pub(super) fn last_own_episode(model: &Model) -> Option<&Episode> {
    let mut episodes = model.live_story().episodes().iter();
    episodes.rfind(|episode| episode.author == Some(Author::Person))
}
