//! Carries out the effects whose code is fetched with the views.

use leptos::prelude::*;
use model::state::notices::Notice;
use model::{Changes, LaterEffect, LaterInput, Topic};
use page_protocol::ToRecorder;
use story::Sentence;

use super::effects::{LATER, LaterCode};
use super::host::{self, answer, model};
use super::layout::{self, Preset};
use super::nodes::{cluster_slot, other_cluster, previous_page};
use super::signals::{count, signals};
use super::{address, browser, features, frames, recorder, replies, searchers, sharing, site_data, stored_settings};
use crate::lesson;

/// Completes the shell and the model. Call this before the views are mounted. `wording` returns a sentence in the page's language.
pub fn start(wording: fn(&Sentence) -> String) {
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
    lesson::follow(&model);
    previous_page::set_shows_past(model.shows_past());
    features::follow(&model);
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
        LaterEffect::Feature(effect) => features::carry_out(&effect),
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
        LaterEffect::StartSearcher { search, name } => searchers::start(search, name),
        LaterEffect::ToSearcher { position, state, job } => searchers::post(position, &state, &job),
        LaterEffect::EndSearchers => searchers::end(),
    }
}
