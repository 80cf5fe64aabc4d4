//! The cards, rules and tools to which *Learn* leads, and which of them it shows.

use learn::state::doors::{Door, Doors};
use learn::state::learning_path::Outline;
use learn::state::progress;
use learn::state::search::{Found, search};
use leptos::prelude::*;
use model::Command;
use model::state::rules::Row;
use page_protocol::DARES;
use raft_core::{Line, Rule};
use shell::browser;
use shell::host::{model, send};
use shell::language::translated;
use views::common::widgets::current;
use views::glossary::glossary;
use views::later::{self, Task};
use views::{open_file, rules};

use crate::{cards, learning_path, own_lessons};

/// A tool that *Learn* opens.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Tool {
    Rules,
    Logs,
    WhatIf,
    OwnRaft,
    WriteLesson,
    OpenLesson,
    SplitVote,
}

impl Tool {
    pub(super) const ALL: [Tool; 7] =
        [Tool::Rules, Tool::Logs, Tool::WhatIf, Tool::OwnRaft, Tool::WriteLesson, Tool::OpenLesson, Tool::SplitVote];

    /// Returns its name in `path.txt`, which is also that of its button.
    pub(super) fn name(self) -> &'static str {
        self.texts()[0]
    }

    pub(super) fn title(self) -> &'static str {
        self.texts()[1]
    }

    pub(super) fn summary(self) -> &'static str {
        self.texts()[2]
    }

    fn texts(self) -> [&'static str; 3] {
        match self {
            Tool::Rules => ["change-any-line", "Change any line", "Edit a rule of Raft, and find out what that does."],
            Tool::Logs => [
                "set-up-logs",
                "Set up logs",
                "Can these logs occur? Who can be elected, and which entries are safe to apply?",
            ],
            Tool::WhatIf => ["what-if", "What if…", "Replay an episode with one small change, and see how it ends."],
            Tool::OwnRaft => ["own-raft", "Your own Raft…", "Check the logs of your own implementation."],
            Tool::WriteLesson => {
                ["write-lesson", "Write a lesson", "Turn a run into steps and questions for a course."]
            }
            Tool::OpenLesson => ["open-lesson", "Open a lesson…", "Open the file of a teacher."],
            Tool::SplitVote => [
                "tie-now",
                "Split the vote",
                "Fire all timers of your own cluster at once, and watch how the tie ends.",
            ],
        }
    }

    pub(super) fn open(self) {
        match self {
            Tool::Rules => rules::open::rows(None),
            Tool::Logs => later::start(Task::OpenLogs),
            Tool::WhatIf => later::start(Task::OpenWhatIf),
            // The viewer's script listens for clicks on its buttons.
            Tool::OwnRaft => {}
            Tool::WriteLesson => own_lessons::write_lesson(),
            Tool::SplitVote => {
                super::close();
                send(Command::SplitVote);
            }
            Tool::OpenLesson => {
                // The gallery would cover a notice about the file.
                super::close();
                open_file::choose_file();
            }
        }
    }
}

/// Something that a search can find.
#[derive(Clone, PartialEq)]
pub(super) enum Place {
    Card(String),
    Rule(Row),
    Tool(Tool),
}

/// What the gallery shows. Each method follows the signals that it reads.
#[derive(Clone, Copy)]
pub(super) struct Shown {
    pub(super) outline: Memo<Outline>,
    pub(super) doors: Memo<Doors>,
    pub(super) query: RwSignal<String>,
    /// `None` without a search.
    pub(super) found: Memo<Option<Found<Place>>>,
    /// Whether a person has asked for the list of all cards.
    pub(super) lists_all: RwSignal<bool>,
}

impl Shown {
    pub(super) fn new(query: RwSignal<String>) -> Shown {
        let outline: Memo<Outline> = Memo::new(|_| {
            let names: Vec<String> = cards::all().get().into_iter().map(|card| card.name).collect();
            // While cards arrive, the next step would change under the pointer.
            let path = learning_path::path().filter(|_| cards::has_all_cards().get());
            path.map_or_else(Outline::default, |path| path.outline(names))
        });
        Shown {
            outline,
            doors: Memo::new(move |_| doors_of(outline.get())),
            query,
            found: Memo::new(move |_| {
                Some(query.get()).filter(|typed| !typed.trim().is_empty()).map(|typed| search(places(), &typed))
            }),
            lists_all: RwSignal::new(false),
        }
    }

    /// Reports whether the cards or the path are still on their way.
    pub(super) fn is_empty(self) -> bool {
        current(self.outline) == Outline::default()
    }

    /// Reports whether it shows a list in place of the doors. A site without a path has no doors.
    pub(super) fn shows_list(self) -> bool {
        let lacks_path = !self.is_empty() && current(self.outline).stations.is_empty();
        current(self.lists_all) || current(self.found).is_some() || lacks_path
    }

    /// Lists all cards, and moves the focus to the part with this name.
    pub(super) fn list_all(self, part: &'static str) {
        self.lists_all.set(true);
        browser::after(0, move || {
            if let Some(heading) = browser::find(&["[data-part=", part, "]"].concat()) {
                let _ = heading.focus();
                heading.scroll_into_view();
            }
        });
    }
}

fn doors_of(outline: Outline) -> Doors {
    let door = |names: Vec<String>| {
        let cards = names.iter().filter_map(|name| cards::card(name));
        Door(cards.map(|card| (card.name, progress::reached(&card.about, &card.bookmark.get()))).collect())
    };
    if outline.stations.is_empty() {
        return Doors::default();
    }
    Doors {
        dares: door(DARES.iter().map(|(_, name)| (*name).to_owned()).collect()),
        lessons: door(outline.stations.into_iter().map(|station| station.lesson).collect()),
        questions: door(outline.questions),
    }
}

/// Returns all places, each with the text in which a search looks.
fn places() -> Vec<(Place, String)> {
    let path = learning_path::path().unwrap_or_default();
    let glossary = glossary();
    let mut all = Vec::new();
    for card in cards::all().get() {
        let text = path.searched_text(&card.name, &card.about, &glossary, &translated);
        all.push((Place::Card(card.name), text));
    }
    let can_tie = !model().shows_past() && !model().shows_lesson() && model().can_split_vote();
    for tool in Tool::ALL.into_iter().filter(|tool| can_tie || *tool != Tool::SplitVote) {
        let texts = [translated(tool.title()), translated(tool.summary()), path.topics(tool.name(), &glossary)];
        all.push((Place::Tool(tool), texts.join(" ")));
    }
    for &line in Line::ALL {
        let texts = [line.name().to_owned(), translated(line.question()), translated(line.reason())];
        all.push((Place::Rule(Row::Line(line)), texts.join(" ")));
    }
    for &rule in Rule::ALL {
        let texts = [rule.name().to_owned(), translated(trace::rules::title(rule))];
        all.push((Place::Rule(Row::Switch(rule)), texts.join(" ")));
    }
    all
}
