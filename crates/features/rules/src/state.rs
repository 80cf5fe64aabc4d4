//! The sheet *Rules*: the lines as a person has changed them, the search for the verdict, and the run that shows it.

pub mod address;
pub mod draft;
pub mod lines;
pub mod trial;

use std::sync::Arc;

use model::feature::{Context, Event, Feature, Message};
use model::state::inside::selection::SideTab;
use model::state::rules::Row;
use model::{Command, NO_WORKER};
use node::codec;
use page_protocol::{ChangeOfRaft, LIVE, Request, RunId, ToRecorder, UsesRequest};
use raft_core::Line;

use self::address::Wish;
use self::draft::Draft;
use self::trial::{Search, Trial};
use crate::messages::{SEARCHER, VerdictKind, VerdictProgress, VerdictReport};

/// Stands between the drafts in the browser's storage. No stored draft contains it.
const SEPARATOR: &str = "\u{100}";

/// What a person can do in the sheet.
#[derive(Clone, Debug)]
pub enum RulesCommand {
    /// Takes what the person had typed before a reload, and then does what the fields of the address ask for.
    Begin {
        /// The last text of [`StoreTyped`].
        stored: String,
        /// The names and values of the address.
        fields: Vec<(String, String)>,
    },
    /// Brings back the typed lines that an offered edit has replaced. Further calls go round all edits that the person
    /// has typed.
    RestoreTyped,
    /// Shows the sheet with this row unfolded, or with none.
    Unfold(Option<Row>),
    /// Replaces the text of a line.
    Type(Line, String),
    /// Predicts the answer, or takes the prediction back.
    Predict(Option<VerdictKind>),
    /// Searches for the verdict on the unfolded switch, or on all changed lines.
    FindOut,
    /// Shows that search or its answer.
    ShowTrial,
    /// Plays the run of the answer from its beginning.
    PlayRun,
}

impl From<RulesCommand> for Command {
    fn from(command: RulesCommand) -> Command {
        Command::Feature(Message::new(command))
    }
}

/// Lets the views store the typed lines for a reload, and remove the edit from the address, which would replace them.
#[derive(Clone, Debug)]
pub struct StoreTyped(pub String);

/// The state of the sheet.
#[derive(Default)]
pub struct RulesSheet {
    /// The lines as they are typed.
    pub draft: Draft,
    /// The unfolded row.
    pub row: Option<Row>,
    /// The prediction for the next search.
    pub expected: Option<VerdictKind>,
    /// Why *Find out* has done nothing.
    pub refusal: String,
    /// The latest search.
    pub trial: Option<Trial>,
    /// Whether the sheet shows that search instead of its rows.
    pub shows_trial: bool,
    /// When the latest search has begun, in wall milliseconds.
    began_wall_ms: f64,
    /// The draft as the person has last typed it. An offered edit leaves it alone.
    typed: Draft,
    /// The other edits that the person has typed. The last one comes back first.
    set_aside: Vec<Draft>,
    /// The line whose uses the recorder counts.
    followed: Option<Line>,
    /// Whether harm was found while a person watched the stall, or waited for its run.
    replaces_stall: bool,
}

impl RulesSheet {
    /// Reports whether the person has typed an edit that the sheet doesn't show.
    pub fn has_other_typed(&self) -> bool {
        self.hides_typed() || !self.set_aside.is_empty()
    }

    /// Reports whether the sheet shows an untouched offered edit instead of typed lines.
    fn hides_typed(&self) -> bool {
        self.typed != self.draft && self.typed.changed().next().is_some()
    }

    /// Returns the typed edit that comes back next. It sets the shown one aside, so that nothing typed is lost.
    fn take_other_typed(&mut self) -> Draft {
        if self.hides_typed() {
            return self.typed.clone();
        }
        let Some(other) = self.set_aside.pop() else {
            return self.typed.clone();
        };
        if self.typed.changed().next().is_some() && self.typed != other {
            self.set_aside.insert(0, self.typed.clone());
        }
        other
    }
}

impl Feature for RulesSheet {
    fn update(&mut self, message: &Message, page: &mut Context<'_>) {
        if let Some(command) = message.get::<RulesCommand>() {
            self.carry_out(command.clone(), page);
        } else if let Some(event) = message.get::<Event>() {
            self.handle(event, page);
        } else {
            return;
        }
        page.follow_now();
    }

    /// Lets the recorder count the uses of the line that a person sees.
    fn follow(&mut self, page: &mut Context<'_>) {
        self.replace_stall(page);
        let seen = match self.row {
            Some(Row::Line(line)) if page.side_tab() == SideTab::Rules && !self.shows_trial => Some(line),
            _ => None,
        };
        if std::mem::replace(&mut self.followed, seen) != seen {
            page.request(Request::Uses(UsesRequest::Follow(seen.map(|line| line.name().to_owned()))));
        }
    }
}

impl RulesSheet {
    fn carry_out(&mut self, command: RulesCommand, page: &mut Context<'_>) {
        page.show_changes();
        self.refusal.clear();
        match command {
            RulesCommand::Unfold(row) => {
                page.send(Command::OpenRules(None));
                self.unfold(row);
            }
            RulesCommand::Begin { stored, fields } => self.begin(&stored, &fields, page),
            RulesCommand::Type(line, text) => {
                if self.hides_typed() {
                    self.set_aside.push(self.typed.clone());
                }
                self.draft.set(line, text);
                self.store_typed(page);
            }
            RulesCommand::RestoreTyped => {
                let typed = self.take_other_typed();
                self.show_draft(typed);
                self.store_typed(page);
            }
            RulesCommand::Predict(kind) => self.expected = kind,
            RulesCommand::FindOut => self.find_verdict(page),
            RulesCommand::ShowTrial => {
                self.shows_trial = self.trial.is_some();
                page.send(Command::ShowTab(SideTab::Rules));
            }
            RulesCommand::PlayRun => self.play_found_run(page),
        }
    }

    fn handle(&mut self, event: &Event, page: &mut Context<'_>) {
        match event {
            Event::RulesOpened(offered) => {
                self.shows_trial = false;
                if let Some(edits) = offered.as_ref().and_then(|text| trace::edits::parse(text).ok()) {
                    self.show_draft(Draft::from(&edits));
                }
            }
            Event::RuleOpened(row) => {
                self.shows_trial = false;
                self.refusal.clear();
                self.unfold(Some(*row));
            }
            Event::Searched { report, .. } => {
                let report = report.as_ref().and_then(|bytes| codec::decode(bytes).ok());
                self.receive_report(report.unwrap_or_else(|| VerdictReport::Failed(NO_WORKER.to_owned())), page);
            }
            Event::SearchCancelled => {
                if let Some(trial) = &mut self.trial {
                    trial.search = Search::Stopped;
                }
            }
            Event::Uncover { .. } | Event::Teach(_) => return,
        }
        page.show_changes();
    }

    fn begin(&mut self, stored: &str, fields: &[(String, String)], page: &mut Context<'_>) {
        self.set_aside = stored.split(SEPARATOR).map(Draft::from_stored).collect();
        self.typed = self.set_aside.pop().unwrap_or_default();
        if self.draft == Draft::default() {
            self.draft = self.typed.clone();
        }
        let wish = match address::wish(fields) {
            Ok(Some(wish)) => wish,
            Ok(None) => return,
            Err(mistake) => {
                page.notify(mistake.notice());
                Wish::Open
            }
        };
        page.send(Command::OpenRules(None));
        match &wish {
            Wish::Open => {}
            Wish::Edit(edits) | Wish::JudgeEdits(edits) => self.show_draft(Draft::from(edits)),
            Wish::JudgeRule(rule) => self.unfold(Some(Row::Switch(*rule))),
        }
        if matches!(wish, Wish::JudgeEdits(_) | Wish::JudgeRule(_)) {
            page.send(RulesCommand::FindOut);
        }
    }

    /// Replaces the draft, and unfolds its first line.
    fn show_draft(&mut self, draft: Draft) {
        self.unfold(draft.first_line().map(Row::Line));
        self.draft = draft;
    }

    fn store_typed(&mut self, page: &mut Context<'_>) {
        self.typed = self.draft.clone();
        let stored: Vec<_> = self.set_aside.iter().chain([&self.typed]).map(Draft::to_stored).collect();
        page.effect(StoreTyped(stored.join(SEPARATOR)));
    }

    fn unfold(&mut self, row: Option<Row>) {
        self.row = row;
        self.expected = None;
    }

    fn find_verdict(&mut self, page: &mut Context<'_>) {
        let change = match (self.row, self.draft.edits()) {
            (Some(Row::Switch(rule)), _) => ChangeOfRaft::Without(rule),
            (_, Ok(edits)) if edits.is_empty() => {
                self.refusal = "This is still Raft. Change a line first.".to_owned();
                return;
            }
            (_, Ok(edits)) => ChangeOfRaft::Edits(edits),
            (_, Err(wrong)) => {
                self.row = Some(Row::Line(wrong));
                self.refusal = "This line has a mistake. Correct it first.".to_owned();
                return;
            }
        };
        let expected = self.expected.take();
        self.shows_trial = true;
        self.replaces_stall = false;
        if let Some(known) = &mut self.trial
            && known.change == change
            && known.search == Search::Ended
        {
            known.expected = expected;
            return self.present_verdict(page);
        }
        self.began_wall_ms = page.wall_ms();
        page.begin_search();
        page.start_searcher(SEARCHER);
        page.give_job(0, Arc::default(), codec::encode(&change));
        self.trial = Some(Trial {
            change,
            expected,
            search: Search::Runs(VerdictProgress::default()),
            verdict: None,
            took_ms: 0,
            opened_after: None,
        });
    }

    fn receive_report(&mut self, report: VerdictReport, page: &mut Context<'_>) {
        let Some(trial) = &mut self.trial else { return };
        let is_last = matches!(report, VerdictReport::Judged(_));
        match report {
            VerdictReport::Judging(progress) => trial.search = Search::Runs(progress),
            VerdictReport::Stalled(verdict) | VerdictReport::Judged(verdict) => {
                let is_news = trial.verdict.as_ref().is_none_or(|known| known.kind != verdict.kind);
                trial.verdict = Some(verdict);
                trial.took_ms = (page.wall_ms() - self.began_wall_ms) as u32;
                if is_last {
                    trial.search = Search::Ended;
                    page.end_search();
                }
                if is_news {
                    self.present_verdict(page);
                }
            }
            VerdictReport::Failed(reason) => {
                trial.search = Search::Failed(reason);
                page.end_search();
            }
        }
    }

    /// Announces an answer. Its run takes the stage only if the person still waits for it.
    fn present_verdict(&mut self, page: &mut Context<'_>) {
        let Some(trial) = &self.trial else { return };
        let is_awaited = self.shows_trial && page.side_tab() == SideTab::Rules;
        let has_trouble = trial.verdict.as_ref().is_some_and(|verdict| verdict.kind != VerdictKind::NothingFound);
        let watches_stall = trial.is_shown(page.panel()) || trial.awaits_run(page.panel());
        page.announce(trial.headline().to_owned());
        self.replaces_stall = watches_stall && page.side_tab() == SideTab::Story;
        if is_awaited && has_trouble && page.may_ask_recorder().is_ok() {
            self.play_found_run(page);
        }
        self.replace_stall(page);
    }

    /// Plays the run with the harm as soon as the recorder has opened the stall, if that is still on the stage.
    fn replace_stall(&mut self, page: &mut Context<'_>) {
        if let Some(trial) = &self.trial
            && !trial.awaits_run(page.panel())
            && std::mem::take(&mut self.replaces_stall)
            && trial.is_shown(page.panel())
        {
            self.play_found_run(page);
        }
    }

    fn play_found_run(&mut self, page: &mut Context<'_>) {
        if let Err(why) = page.may_ask_recorder() {
            self.refusal = format!("There is nothing to replay: {why}");
            return;
        }
        let Some(trial) = &mut self.trial else { return };
        let found = trial.verdict.as_ref().and_then(|verdict| verdict.run.as_ref());
        let Some((name, found)) = trial.name_of_run().zip(found) else {
            return;
        };
        let bytes = found.file.clone();
        let known = trial.run(page.panel());
        let newest = page.panel().runs.iter().map(|run| run.id).max().unwrap_or(LIVE);
        trial.opened_after.get_or_insert(newest);
        if page.shows_lesson() {
            page.send(Command::CloseLesson);
        }
        page.send(Command::ShowTab(SideTab::Story));
        page.send(Command::OpenRun(match known {
            Some(id) => ToRecorder::Do(Request::Show(id)),
            None => ToRecorder::OpenFoundRun { name, bytes },
        }));
        page.await_whole_run(known.unwrap_or(RunId(newest.0 + 1)), known.unwrap_or(RunId(u32::MAX)));
    }
}
