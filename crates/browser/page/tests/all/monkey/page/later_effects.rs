//! Carries out the effects of the model's later parts.

use model::{Input, LaterEffect, LaterInput, Room};
use node::clock::Clock;
use page_protocol::FromRecorder;

use super::searchers::SearchWorker;
use super::{BUILD, Page, Port};

impl Page {
    pub(super) fn carry_out_later(&mut self, effect: LaterEffect) {
        match effect {
            LaterEffect::StartRecorder => {
                let (build, wall_ms) = (BUILD.to_owned(), self.wall_ms);
                let ready = FromRecorder::Ready { build, wall_ms };
                self.answer(Port::FromRecorder, LaterInput::Recorder(vec![ready]));
            }
            LaterEffect::BeginRecording { clock, .. } => self.begin_recording(Clock::new(clock)),
            LaterEffect::Reply(ticket, reply) => self.replies.get_mut(&ticket).unwrap().push(reply),
            LaterEffect::ListResults { lines, .. } => self.lines = lines,
            LaterEffect::RequestPlayerFrame => self.is_player_frame_due = true,
            LaterEffect::Wipe { directory, id } => {
                self.site.logs.insert((directory, id), Default::default());
                self.answer(Port::Files, LaterInput::Wiped(id, Ok(())));
            }
            LaterEffect::FindEpoch => self.answer(Port::Files, LaterInput::FoundEpoch(Ok(self.site.epochs.present))),
            LaterEffect::StoreSettings(settings) => self.site.settings = *settings,
            LaterEffect::StoreTempo(tempo) => self.site.tempo = tempo,
            LaterEffect::Feature(effect) => self.carry_out_for_feature(&effect),
            LaterEffect::ReadAddress => {
                let address = self.history.current().clone();
                self.of_this_task.push_back(Input::Later(LaterInput::Address(address)));
            }
            LaterEffect::AddStep { step, keeps_fragment } => self.history.add_step(step, keeps_fragment),
            LaterEffect::ReplaceStep(step) => self.history.replace_step(step),
            LaterEffect::NameTopic(topic) => self.history.name_topic(topic),
            LaterEffect::LookForFiles { directory, mut nodes } => {
                nodes.retain(|(id, _)| !self.site.logs.contains_key(&(directory.clone(), *id)));
                self.answer(Port::Files, LaterInput::MissingFiles { directory, nodes });
            }
            LaterEffect::MeasureRoom => self.answer(Port::Files, LaterInput::Room(Room::default())),
            LaterEffect::StartSearcher { search, name } => self.searchers.push(SearchWorker::new(search, name)),
            LaterEffect::ToSearcher { position, state, job } => self.searchers[position].jobs.push_back((state, job)),
            LaterEffect::EndSearchers => self.searchers.clear(),
            LaterEffect::EndRecorder
            | LaterEffect::DeleteCluster(_)
            | LaterEffect::OpenCluster { .. }
            | LaterEffect::OpenRunOfAddress => {
                unreachable!("no test asks for {effect:?}")
            }
            LaterEffect::ShowControls
            | LaterEffect::KeepSiteData
            | LaterEffect::SaveFile(_)
            | LaterEffect::CopyLinkToRun(_)
            | LaterEffect::RemoveLink => {}
        }
    }
}
