//! The sheet *Rules*: the lines as a person has changed them, the search for the verdict, and the run that shows it.

use std::sync::Arc;

use node::codec;
use page_protocol::{
    ChangeOfRaft, ChangeVerdict, LIVE, Request, RunId, ToRecorder, UsesRequest, VerdictKind, VerdictProgress,
    VerdictReport,
};
use raft_core::{Line, Rule, Rules};

use super::Kind;
use crate::model::Model;
use crate::model::effect::{Effect, LaterEffect, Searcher};
use crate::state::inside::selection::SideTab;
use crate::state::rules::address::{self, Wish};
use crate::state::rules::draft::Draft;
use crate::state::rules::trial::{Search, Trial};

/// Stands between the drafts in the browser's storage. No stored draft contains it.
const SEPARATOR: &str = "\u{100}";

/// A row of the sheet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Row {
    /// A line that can be edited.
    Line(Line),
    /// A rule that can be switched off.
    Switch(Rule),
}

/// What a person can do in the sheet.
#[derive(Clone, Debug)]
pub enum RulesCommand {
    /// Takes what the person had typed before a reload, and then does what the fields of the address ask for.
    Begin {
        /// The last text of [`LaterEffect::StoreTypedRules`].
        stored: String,
        /// The names and values of the address.
        fields: Vec<(String, String)>,
    },
    /// Brings back the typed lines that an offered edit has replaced. Further calls go round all edits that the person has typed.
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
    /// The edits that are to replace the draft as soon as this part of the page has arrived.
    offered: Option<String>,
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

    pub(super) fn stop(&mut self) {
        if let Some(trial) = &mut self.trial {
            trial.search = Search::Stopped;
        }
    }
}

impl Model {
    /// Returns the rules at the shown instant.
    pub fn shown_rules(&self) -> Rules {
        if self.shows_past() { self.panel.ablation.rules } else { Rules::default() }
    }

    /// Shows the rows of the sheet.
    pub(in crate::model) fn open_rules(&mut self, edits: Option<String>) {
        self.close_gallery();
        self.layout.side_tab = SideTab::Rules;
        let sheet = &mut self.change_searches().rules;
        (sheet.shows_trial, sheet.offered) = (false, edits);
        self.follow_questions();
    }

    fn begin_rules(&mut self, stored: &str, fields: &[(String, String)]) {
        let sheet = &mut self.searches.rules;
        sheet.set_aside = stored.split(SEPARATOR).map(Draft::from_stored).collect();
        sheet.typed = sheet.set_aside.pop().unwrap_or_default();
        if sheet.draft == Draft::default() {
            sheet.draft = sheet.typed.clone();
        }
        let wish = match address::wish(fields) {
            Ok(Some(wish)) => wish,
            Ok(None) => return,
            Err(mistake) => {
                self.notify(mistake.notice());
                Wish::Open
            }
        };
        self.open_rules(None);
        match &wish {
            Wish::Open => {}
            Wish::Edit(edits) | Wish::JudgeEdits(edits) => self.show_draft(Draft::from(edits)),
            Wish::JudgeRule(rule) => self.unfold_row(Some(Row::Switch(*rule))),
        }
        if matches!(wish, Wish::JudgeEdits(_) | Wish::JudgeRule(_)) {
            self.command_rules(RulesCommand::FindOut);
        }
    }

    /// Replaces the draft, and unfolds its first line.
    fn show_draft(&mut self, draft: Draft) {
        self.unfold_row(draft.first_line().map(Row::Line));
        self.searches.rules.draft = draft;
    }

    /// Takes offered edits, and lets the recorder count the uses of the line that a person sees.
    pub(in crate::model) fn follow_rules(&mut self) {
        let offered = self.searches.rules.offered.take();
        if let Some(edits) = offered.and_then(|text| trace::edits::parse(&text).ok()) {
            self.show_draft(Draft::from(&edits));
        }
        self.replace_stall();
        let sheet = &mut self.searches.rules;
        let seen = match sheet.row {
            Some(Row::Line(line)) if self.layout.side_tab == SideTab::Rules && !sheet.shows_trial => Some(line),
            _ => None,
        };
        if std::mem::replace(&mut sheet.followed, seen) != seen {
            self.request(Request::Uses(UsesRequest::Follow(seen.map(|it| it.name().to_owned()))));
        }
    }

    pub(in crate::model) fn command_rules(&mut self, command: RulesCommand) {
        let sheet = &mut self.change_searches().rules;
        sheet.refusal.clear();
        match command {
            RulesCommand::Unfold(row) => {
                self.open_rules(None);
                self.unfold_row(row);
            }
            RulesCommand::Begin { stored, fields } => self.begin_rules(&stored, &fields),
            RulesCommand::Type(line, text) => {
                if sheet.hides_typed() {
                    sheet.set_aside.push(sheet.typed.clone());
                }
                sheet.draft.set(line, text);
                self.store_typed_rules();
            }
            RulesCommand::RestoreTyped => {
                let typed = sheet.take_other_typed();
                self.show_draft(typed);
                self.store_typed_rules();
            }
            RulesCommand::Predict(kind) => sheet.expected = kind,
            RulesCommand::FindOut => {
                if let Err(why) = self.find_verdict() {
                    self.searches.rules.refusal = why;
                }
            }
            RulesCommand::ShowTrial => {
                sheet.shows_trial = sheet.trial.is_some();
                self.layout.side_tab = SideTab::Rules;
            }
            RulesCommand::PlayRun => self.play_found_run(),
        }
        self.follow_rules();
    }

    fn store_typed_rules(&mut self) {
        let sheet = &mut self.searches.rules;
        sheet.typed = sheet.draft.clone();
        let drafts = sheet.set_aside.iter().chain([&sheet.typed]);
        let stored: Vec<_> = drafts.map(Draft::to_stored).collect();
        self.later_effect(LaterEffect::StoreTypedRules(stored.join(SEPARATOR)));
    }

    fn unfold_row(&mut self, row: Option<Row>) {
        let sheet = &mut self.change_searches().rules;
        (sheet.row, sheet.expected) = (row, None);
    }

    fn find_verdict(&mut self) -> Result<(), String> {
        let sheet = &mut self.searches.rules;
        let change = match (sheet.row, sheet.draft.edits()) {
            (Some(Row::Switch(rule)), _) => ChangeOfRaft::Without(rule),
            (_, Ok(edits)) if edits.is_empty() => return Err("This is still Raft. Change a line first.".to_owned()),
            (_, Ok(edits)) => ChangeOfRaft::Edits(edits),
            (_, Err(wrong)) => {
                sheet.row = Some(Row::Line(wrong));
                return Err("This line has a mistake. Correct it first.".to_owned());
            }
        };
        let is_known = |trial: &Trial| trial.change == change && trial.search == Search::Ended;
        let (known, expected) = (sheet.trial.take_if(|trial| is_known(trial)), sheet.expected.take());
        (sheet.shows_trial, sheet.replaces_stall) = (true, false);
        if let Some(known) = known {
            sheet.trial = Some(Trial { expected, ..known });
            self.present_verdict();
            return Ok(());
        }
        self.begin_search(Kind::Verdict);
        let position = self.start_searcher(Searcher::Verdict);
        self.give_job(position, Arc::default(), codec::encode(&change));
        self.searches.rules.trial = Some(Trial {
            change,
            expected,
            search: Search::Runs(VerdictProgress::default()),
            verdict: None,
            took_ms: 0,
            opened_after: None,
        });
        Ok(())
    }

    pub(super) fn receive_verdict_report(&mut self, report: VerdictReport) {
        let took_ms = self.search_took_ms();
        let Some(trial) = &mut self.change_searches().rules.trial else {
            return;
        };
        let is_last = matches!(report, VerdictReport::Judged(_));
        match report {
            VerdictReport::Judging(progress) => trial.search = Search::Runs(progress),
            VerdictReport::Stalled(verdict) | VerdictReport::Judged(verdict) => {
                let is_news = trial.verdict.as_ref().is_none_or(|known| known.kind != verdict.kind);
                (trial.verdict, trial.took_ms) = (Some(verdict), took_ms);
                if is_last {
                    trial.search = Search::Ended;
                    self.end_search();
                }
                if is_news {
                    self.present_verdict();
                }
            }
            VerdictReport::Failed(why) => {
                trial.search = Search::Failed(why);
                self.end_search();
            }
        }
    }

    /// Announces an answer. Its run takes the stage only if the person still waits for it.
    fn present_verdict(&mut self) {
        let sheet = &self.searches.rules;
        let Some(trial) = &sheet.trial else { return };
        let has_trouble = |verdict: &ChangeVerdict| verdict.kind != VerdictKind::NothingFound;
        let is_awaited = sheet.shows_trial && self.layout.side_tab == SideTab::Rules;
        let plays = is_awaited && trial.verdict.as_ref().is_some_and(has_trouble);
        let watches_stall = trial.is_shown(&self.panel) || trial.awaits_run(&self.panel);
        self.effect(Effect::Announce(trial.headline().to_owned()));
        self.searches.rules.replaces_stall = watches_stall && self.layout.side_tab == SideTab::Story;
        if plays && self.may_ask_recorder().is_ok() {
            self.play_found_run();
        }
        self.replace_stall();
    }

    /// Plays the run with the harm as soon as the recorder has opened the stall, if that is still on the stage.
    fn replace_stall(&mut self) {
        let sheet = &mut self.searches.rules;
        if let Some(trial) = sheet.trial.as_ref().filter(|trial| !trial.awaits_run(&self.panel))
            && std::mem::take(&mut sheet.replaces_stall)
            && trial.is_shown(&self.panel)
        {
            self.play_found_run();
        }
    }

    fn play_found_run(&mut self) {
        if let Err(why) = self.may_ask_recorder() {
            return self.searches.rules.refusal = format!("There is nothing to replay: {why}");
        }
        let Some(trial) = &mut self.searches.rules.trial else {
            return;
        };
        let found = trial.verdict.as_ref().and_then(|verdict| verdict.run.as_ref());
        let Some((name, found)) = trial.name_of_run().zip(found) else {
            return;
        };
        let (known, bytes) = (trial.run(&self.panel), found.file.clone());
        let newest = self.panel.runs.iter().map(|run| run.id).max().unwrap_or(LIVE);
        trial.opened_after.get_or_insert(newest);
        if self.shows_lesson() {
            self.close_lesson();
        }
        self.layout.side_tab = SideTab::Story;
        match known {
            Some(id) => self.open_run(ToRecorder::Do(Request::Show(id))),
            None => self.open_run(ToRecorder::OpenFoundRun { name, bytes }),
        }
        self.await_whole_run(known.unwrap_or(RunId(newest.0 + 1)), known.unwrap_or(RunId(u32::MAX)));
        self.touch();
    }
}
