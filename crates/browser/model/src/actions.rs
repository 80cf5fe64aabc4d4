//! Carries out what a person does at the shown instant: in the real cluster if this is the present, and else in a branch.
//! Rules only ever change in a branch.

use node::protocol::{AdminRequest, MessageAction, ToNode};
use page_protocol::{ConfirmableAction, Request, ToRecorder};
use raft_core::{Feature, NodeId, Standing};
use story::cluster::Node;
use story::diagnosis::best_log;
use story::journal::{Author, ToldAct};
use story::{Suggestion, as_in_paper, tying_nodes};
use trace::UserAction;

use super::Model;
use super::clients::Purpose;

impl Model {
    pub(super) fn act(&mut self, action: UserAction) {
        self.shown.note_action();
        if self.act_in_challenge(&action) {
            return;
        }
        let is_in_branch = self.begin_action();
        self.stay_with_your_node(&action);
        if is_in_branch {
            self.send_to_recorder(ToRecorder::Act(action));
        } else {
            self.act_on_live_cluster(action);
        }
    }

    fn act_on_live_cluster(&mut self, action: UserAction) {
        let told = ToldAct::of(&action);
        // Each act goes into the journal before it is carried out.
        let tell = |model: &mut Model| {
            if let Some(act) = told {
                // As with the other settings, a lesson does not tell these.
                let is_untold = matches!(act, ToldAct::Set(_)) && model.shows_lesson();
                model.note_act(if is_untold { Author::Page } else { Author::Person }, act);
            }
        };
        match action {
            UserAction::Crash(id) => {
                let crashed = self.crash_node(id, Author::Person);
                self.report(crashed);
            }
            UserAction::Start(id) => {
                let started = self.start_node(id, Author::Person);
                self.report(started);
            }
            UserAction::Wipe(id) => {
                tell(self);
                self.wipe(id);
            }
            UserAction::SetPaused(id, paused) => {
                tell(self);
                self.set_paused(id, paused);
            }
            UserAction::SetLink { from, to, settings } => {
                tell(self);
                self.set_cut(from, to, settings.cut);
            }
            UserAction::AlterMessage { to, message, action } => {
                tell(self);
                self.send_to_node(to, ToNode::AlterMessage { message, action });
            }
            UserAction::Admin(request) => {
                tell(self);
                let sent = self.administer(request, None);
                self.report(sent);
            }
            UserAction::SetFeatures(features) => {
                tell(self);
                self.change_live_options(&|options| options.features = features);
            }
            UserAction::SetPriority(id, priority) => {
                tell(self);
                self.change_live_options(&|options| options.set_priority(id, priority));
            }
            UserAction::FireTimer(id) => {
                tell(self);
                self.send_to_node(id, ToNode::FireTimer);
            }
            UserAction::SetRules(_) => self.branch_from_present(action),
            UserAction::SetTiming(timing) => self.broadcast(&ToNode::SetTiming(timing)),
            UserAction::Recover => self.request(Request::Ask(ConfirmableAction::Recover)),
            UserAction::Submit(operation) => self.submit_untold(operation, Purpose::Nothing),
            // No control offers these for the real cluster.
            UserAction::Simulate(_) => {}
        }
    }

    /// Carries out an action in a branch that begins now, because it could damage the real cluster for good.
    fn branch_from_present(&mut self, action: UserAction) {
        if let Err(why) = self.may_ask_recorder() {
            return self.notify(format!("Rules can only be changed in a branch, but {why}."));
        }
        self.await_branch();
        self.request(Request::LookAt(Some(self.now)));
        self.send_to_recorder(ToRecorder::Act(action));
    }

    /// Starts every member that is down at the shown instant.
    pub(super) fn start_all(&mut self) {
        let down = self.shown().members_only().filter(|node| !node.runs());
        for id in down.map(|node| node.id).collect::<Vec<_>>() {
            self.act(UserAction::Start(id));
        }
    }

    /// Crashes a running node, or starts a node that is down.
    pub(super) fn crash_or_start(&mut self, id: NodeId) {
        let runs = |model: &Model| model.shown().node(id).is_some_and(Node::runs);
        let ran = runs(self);
        self.leave_replay();
        // A person who crashes a node in a replay must not start it in the present.
        match (ran, runs(self)) {
            (true, true) => self.act(UserAction::Crash(id)),
            (false, false) => self.act(UserAction::Start(id)),
            (true, false) | (false, true) => {}
        }
    }

    pub(super) fn pause_or_resume(&mut self, id: NodeId) {
        let is_paused = self.shown().node(id).is_some_and(|node| node.paused);
        self.act(UserAction::SetPaused(id, !is_paused));
    }

    /// Reports whether *Split the vote* would work. Server processes keep the extensions that prevent it.
    pub fn can_split_vote(&self) -> bool {
        (self.shows_past() || !self.live.are_processes()) && !tying_nodes(self.shown()).is_empty()
    }

    /// Fires enough election timers at once that nobody wins.
    ///
    /// With pre-vote, these nodes would only ask around. So the extensions are off while the timers fire, and return at the same
    /// instant: each candidate has voted for itself by then.
    pub(super) fn split_vote(&mut self) {
        self.leave_replay();
        let nodes = tying_nodes(self.shown());
        let own = self.options().features;
        let has_extensions = own != as_in_paper(own) && !nodes.is_empty();
        if has_extensions {
            self.act(UserAction::SetFeatures(as_in_paper(own)));
        }
        for id in nodes {
            self.act(UserAction::FireTimer(id));
        }
        if has_extensions {
            self.act(UserAction::SetFeatures(own));
        }
    }

    /// Does what a suggestion says.
    pub(super) fn follow_suggestion(&mut self, suggestion: Suggestion) {
        let features = self.options().features;
        self.guided.followed += 1;
        match suggestion {
            Suggestion::Push => self.push(),
            Suggestion::PushMany(_, count) => (0..count).for_each(|_| self.push()),
            Suggestion::Pop => self.pop(),
            Suggestion::CrashLeader(id) | Suggestion::Crash(id) => self.act(UserAction::Crash(id)),
            Suggestion::Start(id) => self.act(UserAction::Start(id)),
            Suggestion::StartAll => self.start_all(),
            Suggestion::Cut => self.cut_when_ready(),
            Suggestion::TakeRule => self.open_next_dare(None),
            Suggestion::PaperRaft(_) => self.act(UserAction::SetFeatures(as_in_paper(features))),
            Suggestion::Tie => self.split_vote(),
            Suggestion::Isolate(id) => self.isolate_or_rejoin(id),
            Suggestion::Disturb { node, pre_vote } => {
                // The settings stay as they are, so a reload ends the experiment.
                self.act(UserAction::SetFeatures(features.with(Feature::PreVote, pre_vote)));
                self.isolate_or_rejoin(node);
            }
            Suggestion::ChangeSides => self.change_sides(),
            Suggestion::RepairAll => self.repair_all(),
            Suggestion::Release(message, to) => {
                self.request(Request::Grab(to, message));
                self.request(Request::AlterMessage(MessageAction::Release));
            }
            Suggestion::Resume(id) => self.act(UserAction::SetPaused(id, false)),
            Suggestion::LengthenTimers(round_trip_ms) => {
                let mut settings = self.settings;
                settings.fit_timers(round_trip_ms);
                self.change_settings_and_tell(settings);
                // The nodes have stretched their timers, and would now wait many times as long.
                if let Some(id) = best_log(self.shown()) {
                    self.act(UserAction::FireTimer(id));
                }
            }
            Suggestion::AddNode | Suggestion::AddAnother(_) => match self.next_node() {
                Ok(id) => self.set_standing(id, Standing::Voter),
                Err(why) => self.notify(why),
            },
            Suggestion::RemoveLeader(id) => self.set_standing(id, Standing::Outside),
            Suggestion::Transfer(id) => self.act(UserAction::Admin(AdminRequest::TransferLeadership(Some(id)))),
            Suggestion::Wipe(id) => self.act(UserAction::Wipe(id)),
            Suggestion::Learn => self.open_gallery(),
        }
    }
}
