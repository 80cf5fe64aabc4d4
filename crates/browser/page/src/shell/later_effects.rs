//! Carries out the effects whose code is fetched with the views.

use leptos::prelude::*;
use page_protocol::ToRecorder;
use story::Sentence;

use super::effects::{LATER, LaterCode};
use super::host::{self, answer, model, send};
use super::layout::{self, Preset};
use super::learn::{learning, own_lessons};
use super::nodes::{cluster_slot, other_cluster, previous_page};
use super::signals::{count, signals};
use super::{
    address, browser, frames, given_logs, recorder, replies, searchers, sharing, site_data, stored_settings, typed_text,
};
use crate::model::{Changes, Command, LaterEffect, LaterInput, Topic};
use crate::state::notices::Notice;
use crate::state::rules::address::{EDIT, VERDICT};

/// Completes the shell and the model. Call this before the views are mounted. `wording` returns a sentence in the page's language.
pub(crate) fn start(wording: fn(&Sentence) -> String) {
    // If the optimizer saw that these are the only such functions, it would call them directly from the first module.
    LATER.set(Some(std::hint::black_box(LaterCode { carry_out, show })));
    host::load_later_parts(wording);
}

/// Passes the state of the model on to the views, the style sheet, and the next page in this tab.
fn show(changes: Changes) {
    let (model, signals) = (model(), signals());
    if signals.unfolded.get_untracked() != model.unfolded() {
        layout::show(model.unfolded());
    }
    signals.follow(&model);
    learning::follow(&model);
    previous_page::set_shows_past(model.shows_past());
    for (has_changed, signal) in [
        (changes.why, signals.why),
        (changes.searches, signals.searches),
        (changes.given_logs, signals.given_logs),
        (changes.editor, signals.editor),
    ] {
        if has_changed {
            count(signal);
        }
    }
    if changes.panel {
        previous_page::set_unsaved_runs(model.unsaved_runs() as u32);
    }
    if changes.story {
        previous_page::set_interrupts(model.has_own_cut(), model.has_own_call());
    }
}

fn carry_out(effect: LaterEffect) {
    match effect {
        LaterEffect::StartRecorder => recorder::start(),
        LaterEffect::BeginRecording { clock, ahead_ms_least } => {
            let model = model();
            recorder::begin(&ToRecorder::Begin {
                founders: model.founders() as u8,
                members: model.members(),
                clock,
                ahead_ms_least,
                site: model.home().site.clone(),
                directory: model.home().root(model.founders()),
                link: sharing::link().map(|(_, base64)| base64),
            });
        }
        LaterEffect::EndRecorder => recorder::end(),
        LaterEffect::Reply(ticket, reply) => replies::settle(ticket, reply),
        LaterEffect::ListResults { lines, errors_removed } => {
            signals().lines.set(lines);
            signals().errors_removed.set(errors_removed);
        }
        LaterEffect::ShowControls => {
            count(signals().version);
            frames::end_rest();
            frames::tell_whether_dozing();
        }
        LaterEffect::RequestPlayerFrame => browser::next_frame(|| answer(LaterInput::PlayerFrame)),
        LaterEffect::Wipe { directory, id } => {
            browser::spawn(async move { answer(LaterInput::Wiped(id, cluster_slot::wipe(&directory, id.0).await)) });
        }
        LaterEffect::FindEpoch => browser::spawn(async {
            let root = model().home().root(model().founders());
            answer(LaterInput::FoundEpoch(cluster_slot::find_epoch(root).await));
        }),
        LaterEffect::DeleteCluster(root) => browser::spawn(async move {
            match cluster_slot::delete(&root).await {
                Ok(()) => {
                    previous_page::set_logs_directory(None);
                    other_cluster::open("", None);
                }
                Err(why) => host::show_notice(Notice::with_reload(format!(
                    "The cluster was not deleted: {why}. Reload the page."
                ))),
            }
        }),
        LaterEffect::OpenCluster { cluster, down, states } => {
            if let Some(states) = &states {
                other_cluster::keep_states(&cluster, states);
            }
            // The open lesson would hide the other cluster.
            address::name_topic(&Topic::Runs);
            other_cluster::open(&cluster, (states.is_some() || !down.is_empty()).then_some(&down));
        }
        LaterEffect::KeepSiteData => site_data::ask_silently_to_keep(),
        LaterEffect::StoreSettings(settings) => stored_settings::store(&settings, &model().home().settings_key()),
        LaterEffect::StoreTempo(tempo) => Preset::of_document().remember_tempo(tempo),
        LaterEffect::StoreProgress { name, before, now } => learning::store_progress(&name, before, &now),
        LaterEffect::FetchLessons => browser::spawn(async { answer(LaterInput::Lessons(learning::files().await)) }),
        LaterEffect::ShowCard(name, about) => learning::add_card(name, about),
        LaterEffect::ShowStill(name, still) => learning::set_still(&name, still),
        LaterEffect::OpenAtBookmark(file) => {
            let bookmark = learning::bookmark(&file.name);
            send(Command::OpenLesson(file, bookmark));
        }
        LaterEffect::CopyLinkToLesson(base64, purpose) => own_lessons::copy_lesson_link(base64, purpose),
        LaterEffect::StoreDraft(text) => own_lessons::store_draft(&text),
        LaterEffect::StoreEditorOpen(is_open) => own_lessons::store_editor_open(is_open),
        LaterEffect::FocusEditor(part) => own_lessons::focus_editor(part),
        LaterEffect::StoreTypedRules(text) => {
            typed_text::store(typed_text::RULES, &text);
            browser::remove_fields(&[EDIT, VERDICT]);
        }
        LaterEffect::StoreLogs { text, earlier } => given_logs::store(&text, &earlier),
        LaterEffect::RemoveLinkToLogs(text) => {
            if given_logs::linked_in_address() == Some(text) {
                browser::remove_hash();
            }
        }
        LaterEffect::SaveFile(name) => {
            let saved = browser::download(&name, &recorder::take_file());
            if saved.is_ok() && browser::is_framed() {
                // A frame cannot find out whether it may download.
                host::notify("If no file arrives, the page around this frame blocks downloads.".to_owned());
            }
            host::report(saved.map_err(|error| format!("the file was not saved: {}", browser::error_text(&error))));
        }
        LaterEffect::CopyLinkToRun(base64) => {
            // The link opens a run, and no lesson.
            address::name_topic(&Topic::Runs);
            sharing::copy_link_to_run(&base64);
        }
        LaterEffect::RemoveLink => browser::remove_hash(),
        LaterEffect::ReadAddress => answer(LaterInput::Address(address::read())),
        LaterEffect::AddStep { step, keeps_fragment } => address::add_step(step, keeps_fragment),
        LaterEffect::ReplaceStep(step) => address::replace_step(step),
        LaterEffect::NameTopic(topic) => address::name_topic(&topic),
        LaterEffect::OpenRunOfAddress => sharing::link().into_iter().for_each(sharing::open_link),
        LaterEffect::LookForFiles { directory, mut nodes } => browser::spawn(async move {
            if !nodes.is_empty() {
                previous_page::set_logs_directory(Some(&directory));
            }
            let missing = cluster_slot::without_files(&directory, nodes.iter().map(|(id, _)| *id).collect()).await;
            nodes.retain(|(id, _)| missing.contains(id));
            answer(LaterInput::MissingFiles { directory, nodes });
        }),
        LaterEffect::MeasureRoom => browser::spawn(site_data::measure_room()),
        LaterEffect::StartSearcher { search, searcher } => searchers::start(search, searcher),
        LaterEffect::ToSearcher { position, state, job } => searchers::post(position, &state, &job),
        LaterEffect::EndSearchers => searchers::end(),
    }
}
