//! Reads the states of the features, and carries out their effects.

use learn::state::editor::{Editor, EditorEffect};
use learn::state::progress;
use model::feature::Message;
use model::{Command, LaterInput, LessonEffect};
use rules::state::{RulesSheet, StoreTyped};
use set_up::state::{LogsEffect, LogsSetup};
use what_if::state::Decision;
use why::state::{Asking, Why};

use super::{Page, Port};
use crate::monkey::site::LESSONS;

impl Page {
    pub(crate) fn why(&self) -> Option<&Why> {
        self.model.feature::<Asking>().unwrap().card.as_ref()
    }

    pub(crate) fn decision(&self) -> &Decision {
        self.model.feature().unwrap()
    }

    pub(crate) fn sheet(&self) -> &RulesSheet {
        self.model.feature().unwrap()
    }

    pub(crate) fn logs_setup(&self) -> &LogsSetup {
        self.model.feature().unwrap()
    }

    pub(crate) fn editor(&self) -> &Editor {
        self.model.feature().unwrap()
    }

    fn carry_out_for_lesson(&mut self, effect: &LessonEffect) {
        match effect {
            LessonEffect::StoreProgress { name, before, now } => {
                let stored = self.site.bookmark(name);
                let merged = progress::merged(&before.clone().unwrap_or(stored.clone()), now, stored);
                self.site.bookmarks.insert(name.clone(), merged);
            }
            LessonEffect::FetchLessons => {
                self.asked_wall_ms = self.wall_ms;
                let files = LESSONS.iter().map(|file| (file.clone(), self.site.bookmark(&file.name)));
                self.answer(Port::Files, LaterInput::Lessons(Some(files.collect())));
            }
            LessonEffect::OpenAtBookmark(file) => {
                let bookmark = self.site.bookmark(&file.name);
                self.of_this_task.push_back(Command::OpenLesson(file.clone(), bookmark).into());
            }
            LessonEffect::ShowCard(..) | LessonEffect::ShowStill(..) | LessonEffect::CopyLinkToLesson(..) => {}
        }
    }

    pub(super) fn carry_out_for_feature(&mut self, effect: &Message) {
        if let Some(effect) = effect.get() {
            self.carry_out_for_lesson(effect);
        }
        if let Some(EditorEffect::StoreDraft(text)) = effect.get() {
            self.site.draft = Some(text.clone());
        }
        if let Some(StoreTyped(text)) = effect.get() {
            self.site.typed_rules.clone_from(text);
        }
        if let Some(LogsEffect::Store { text, earlier }) = effect.get() {
            self.site.typed_logs.clone_from(text);
            self.site.earlier_logs.clone_from(earlier);
        }
    }
}
