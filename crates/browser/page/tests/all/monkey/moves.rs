//! What the monkey can do.

use ftqueue::{Label, Operation, Write};
use model::load::LoadCommand;
use model::player::PlayerCommand;
use model::state::inside::selection::SideTab;
use model::{Command, ScriptCall};
use node::protocol::{AdminRequest, WORKERS_MAX};
use page_protocol::{ConfirmableAction, DARES, LIVE, LearnRequest, Request};
use raft_core::{Change, Feature, Instant, NodeId, Standing};
use story::cluster::Node;
use story::{Episode, Place, Suggestion, Tempo};
use trace::UserAction;
use what_if::state::DecisionCommand;

use super::progress::{Goal, State};
use super::{Monkey, Seen};

/// Some lessons: one that is read, one with a task for the live cluster, a situation and a challenge.
const LESSONS: [&str; 4] = ["when-the-leader-fails", "five-copies", "split-vote", "make-it-unavailable"];

/// Declares [`Move`] with the list of all moves, so that none is forgotten.
macro_rules! moves {
    ($($(#[$doc:meta])* $name:ident,)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub(super) enum Move {
            $($(#[$doc])* $name,)*
        }

        pub(super) const MOVES: [Move; [$(Move::$name),*].len()] = [$(Move::$name),*];
    };
}

moves! {
    Crash,
    Start,
    Push,
    Cut,
    Repair,
    PauseOrGoOn,
    Skip,
    ChangePace,
    Replay,
    Previous,
    Next,
    ClickSentence,
    LookBack,
    BackToLive,
    /// Only presses *Go on*, until nothing is left to play.
    Watch,
    Pop,
    /// Pushes three items in quick succession, and cuts the network while they wait.
    PushAndCut,
    ChangeSides,
    Isolate,
    PauseNode,
    Wipe,
    SplitVote,
    SwitchPreVote,
    GiveUp,
    Suggestion,
    AddNode,
    RemoveNode,
    Script,
    /// Starts or stops the load.
    Load,
    /// Pushes to a calm cluster, and watches the clock.
    RoutinePush,
    /// Presses *End*.
    End,
    /// Presses the browser's *back* or *forward*.
    BackOrForward,
    /// Asks *Why?*, and leaves the card open or visits a cause.
    Why,
    /// Opens *What if…*, or asks when an outcome was decided and soon cancels that.
    Search,
    Note,
    RollBack,
    OpenLesson,
    OpenDare,
    /// Goes to the next step, or takes a move back.
    StepInLesson,
    CloseLesson,
    Stall,
    Sleep,
    Reload,
    /// Makes branches, or adds nodes, until the page refuses.
    RunIntoLimit,
}

/// The moves that must be tried in each state of the player.
pub(super) const PLAYER_MOVES: [Move; 15] = *MOVES.first_chunk().unwrap();

impl Monkey {
    /// Chooses the next move. With even chances, the monkey would stay in branches, and hardly ever act in a paused replay.
    pub(super) fn choose(&mut self, liked: &[Move]) -> Move {
        let favourite = match self.state() {
            _ if self.page.model.shows_dare() => {
                let in_dare = [Move::Cut, Move::Push, Move::Crash, Move::OpenDare, Move::CloseLesson];
                self.dice().pick(&in_dare).unwrap()
            }
            _ if self.page.model.shows_lesson() => Move::CloseLesson,
            _ if self.page.model.load().is_running() => Move::Load,
            State::Branch | State::EarlierInstant => Move::BackToLive,
            State::Replay => Move::PauseOrGoOn,
            State::PausedReplay => self.dice().pick(&PLAYER_MOVES).unwrap(),
            State::FullSpeed | State::SlowMotion | State::Stopped => {
                self.dice().pick(&[Move::Replay, Move::Push]).unwrap()
            }
        };
        let choices = [&[favourite][..], &PLAYER_MOVES, &MOVES, liked];
        let choice = self.dice().pick(&choices).unwrap();
        self.dice().pick(choice).unwrap()
    }

    pub(super) fn try_to_make(&mut self, next: Move) -> Option<()> {
        let (of_shown_run, is_replaying) = (self.goal_of_shown_run(), self.page.model.is_replaying());
        let id = self.page.dice.node(self.page.model.shown(), Node::is_member)?;
        let leader = self.page.model.shown().leader().map(|leader| leader.id);
        let leader_or_any = leader.filter(|_| id.0 % 2 == 1).unwrap_or(id);
        let runs = |id: NodeId| self.page.model.shown().node(id).is_some_and(Node::runs);
        let has_cuts = self.page.model.has_cuts();
        self.progress.goal = match next {
            Move::Crash if runs(leader_or_any) => self.act(Command::CrashOrStart(leader_or_any)),
            Move::Start if !self.page.model.shown().members_only().all(Node::runs) => self.act(Command::StartAll),
            Move::Cut if !has_cuts => self.act(Command::CutOrRepair),
            Move::Repair if has_cuts => self.act(Command::CutOrRepair),
            Move::PauseNode if runs(id) => self.act(Command::PauseOrResume(id)),
            Move::SplitVote if self.page.model.can_split_vote() => self.act(Command::SplitVote),
            Move::Pop if self.page.model.shown_queue().is_some() => self.act(Command::Pop),
            Move::Crash | Move::Start | Move::Cut | Move::Repair | Move::PauseNode | Move::SplitVote | Move::Pop => {
                return None;
            }
            Move::Push => self.push(),
            Move::PushAndCut => {
                for _ in 0..3 {
                    self.push();
                    let ms = self.dice().below(40);
                    self.page.frame(ms as f64);
                }
                self.act(Command::IsolateOrRejoin(leader_or_any));
                None
            }
            Move::Isolate => self.act(Command::IsolateOrRejoin(leader_or_any)),
            Move::Wipe => self.act(UserAction::Wipe(id).into()),
            Move::ChangeSides => self.act(Command::ChangeSides).and(None),
            Move::SwitchPreVote => {
                let features = self.page.model.options().features;
                let switched = features.with(Feature::PreVote, !features.has(Feature::PreVote));
                let goal = self.act(UserAction::SetFeatures(switched).into());
                self.accept_features();
                goal
            }
            Move::GiveUp => {
                self.page.send(Command::GiveUp);
                None
            }
            Move::Suggestion => self.follow_suggestion()?,
            Move::AddNode => {
                let id = self.page.model.next_node().ok()?;
                self.act(Command::SetStanding(id, Standing::Voter))
            }
            Move::RemoveNode => self.act(Command::SetStanding(id, Standing::Outside)),
            Move::Script => self.call_as_script(id),
            Move::Load => {
                let is_lossy = !self.page.model.load().is_running() && self.dice().below(3) == 0;
                self.page.send(Command::Load(if is_lossy {
                    LoadCommand::StartWithLoss
                } else {
                    LoadCommand::StartOrStop
                }));
                None
            }

            Move::PauseOrGoOn => {
                self.pause_or_go_on();
                return Some(());
            }
            Move::Skip => {
                self.page.model.slowed()?;
                self.page.send(PlayerCommand::Skip);
                of_shown_run.filter(|_| is_replaying)
            }
            Move::ChangePace => {
                let tempos = [Tempo::Reading, Tempo::Reading, Tempo::Quick, Tempo::Quick, Tempo::Full];
                let tempo = self.dice().pick(&tempos)?;
                self.page.send(Command::SetTempo(tempo));
                let is_skipped = is_replaying && tempo == Tempo::Full;
                of_shown_run.filter(|_| is_skipped).or(self.progress.goal)
            }
            Move::Replay => {
                let episode = self.recent_episode()?;
                self.page.send(PlayerCommand::Replay(episode.number));
                of_shown_run
            }
            Move::Previous => {
                self.page.model.previous_sentence()?;
                self.page.send(PlayerCommand::Previous);
                None
            }
            Move::Next => {
                let goes_on = is_replaying && !self.is_paused();
                self.page.send(PlayerCommand::Next);
                self.progress.goal.filter(|_| goes_on)
            }
            Move::ClickSentence => {
                let (place, at) = self.recent_sentence()?;
                self.page.send(PlayerCommand::GoTo(place, at));
                None
            }
            Move::LookBack => {
                let began = self.recent_episode()?.began;
                let span = self.page.model.story_end().since(began);
                let at = Instant(began.0 + self.dice().below(span.0 + 1));
                self.page.send(PlayerCommand::LookAt(self.page.model.shown_run(), at));
                None
            }
            Move::BackToLive if self.page.model.shows_past() => {
                self.page.send(PlayerCommand::ShowPresent);
                of_shown_run.and(Some(Goal::Present))
            }
            Move::Watch if !self.page.model.shows_lesson() && !self.page.model.load().is_running() => {
                self.watch();
                return Some(());
            }
            Move::BackToLive | Move::Watch => return None,

            Move::End => {
                self.page.send(PlayerCommand::ShowEnd);
                of_shown_run
            }
            Move::BackOrForward => self.check_step_of_history().map(|()| None)?,
            Move::Search if self.page.decision().offered.all.is_empty() => {
                self.page.send(Command::ShowTab(SideTab::WhatIf));
                self.progress.goal
            }
            Move::Search => {
                let outcome = self.page.decision().offered.all.last()?.clone();
                self.page.send(DecisionCommand::Find(outcome, 1));
                let ms = self.dice().below(100);
                self.page.wait(ms as f64);
                self.page.send(Command::CancelSearch);
                self.page.wait_for_recorder();
                // The search shows the instant of its outcome.
                None
            }
            Move::RoutinePush => self.check_routine_push().map(|()| None)?,
            Move::Why => self.check_why().map(|()| None)?,
            Move::Note if self.page.model.shows_past() => {
                self.page.send(Request::Note(format!("note {}", self.page.wall_ms)));
                self.progress.goal
            }
            Move::Note => return None,
            Move::RollBack => self.roll_back().map(|()| None)?,

            Move::OpenLesson => {
                let name = self.dice().pick(&LESSONS)?;
                self.page.send(Command::OpenNamedLesson(name.to_owned()));
                None
            }
            Move::OpenDare => {
                let (rule, _) = self.dice().pick(&DARES)?;
                self.page.send(Command::OpenDare(rule));
                None
            }
            Move::StepInLesson => {
                let view = self.page.model.lesson().as_ref()?;
                let request = match (view.dare(), view.open_question()) {
                    (Some(_), _) if id.0 % 2 == 0 => LearnRequest::ShowSolution,
                    (Some(_), _) => LearnRequest::Undo,
                    (None, Some(_)) => LearnRequest::Answer(0),
                    (None, None) => LearnRequest::Go((view.bookmark.step + 1) % view.about.steps),
                };
                self.page.send(request);
                None
            }
            Move::CloseLesson if self.page.model.shows_lesson() => {
                self.page.send(Command::CloseLesson);
                None
            }
            Move::CloseLesson => return None,

            Move::Stall => {
                let ms = self.dice().pick(&[300.0, 1_500.0, 4_000.0])?;
                self.page.stall(ms);
                self.page.asked_wall_ms = self.page.wall_ms;
                self.progress.goal
            }
            Move::Sleep => {
                self.page.sleep(60_000.0);
                self.page.asked_wall_ms = self.page.wall_ms;
                self.progress.goal
            }
            Move::Reload => {
                self.check_reload();
                None
            }
            Move::RunIntoLimit if self.page.model.shows_lesson() => return None,
            Move::RunIntoLimit if id.0 % 2 == 0 => self.add_all_nodes().map(|()| None)?,
            Move::RunIntoLimit => self.make_all_branches().map(|()| None)?,
        };
        self.progress.has_gone_on = false;
        Some(())
    }

    /// Sends the command of a click that acts at the shown instant. Returns its goal.
    pub(super) fn act(&mut self, command: Command) -> Option<Goal> {
        let leaves_replay = matches!(self.state(), State::Replay | State::PausedReplay);
        let moves_before = self.moves_of_waiting_dare();
        self.calls.note_command(&command);
        self.expect_episode(&command);
        self.page.send(command.clone());
        if let Some(before) = moves_before {
            self.check_move_in_dare(&command, before);
        }
        let model = &self.page.model;
        (leaves_replay && !model.shows_past() && !model.shows_lesson()).then_some(Goal::Present)
    }

    fn follow_suggestion(&mut self) -> Option<Option<Goal>> {
        let suggestion = self.page.model.stage_suggestion()?;
        self.act(Command::Follow(suggestion.clone()));
        // These say what they change.
        if matches!(suggestion, Suggestion::PaperRaft(_) | Suggestion::Disturb { .. }) {
            self.accept_features();
        } else if matches!(suggestion, Suggestion::LengthenTimers(_)) {
            self.accept_settings();
        }
        self.page.send(Command::CloseGallery);
        Some(None)
    }

    fn call_as_script(&mut self, id: NodeId) -> Option<Goal> {
        let create = Operation::Write(Write::CreateQueue { label: Label(9) });
        let calls = match self.dice().below(6) {
            0 => vec![ScriptCall::Crash(id)],
            1 => vec![ScriptCall::Restart(id)],
            2 => vec![ScriptCall::Reconstruct(id)],
            3 => vec![ScriptCall::Administer(AdminRequest::TransferLeadership(Some(id)))],
            4 => vec![ScriptCall::Submit(create.to_string())],
            _ => vec![ScriptCall::Submit("qsize 1".to_owned()); if self.page.model.shows_past() { 2 } else { 20 }],
        };
        let commands = Vec::from_iter(calls.into_iter().map(|call| Command::Script(self.page.ticket(), call).into()));
        self.page.run_task(commands);
        None
    }

    /// Rolls the live cluster back to the shown instant.
    fn roll_back(&mut self) -> Option<()> {
        let model = &self.page.model;
        let from_live = model.panel().shown()?.branched_from.is_none_or(|(parent, _)| parent == LIVE);
        let is_own = model.shown_run() == LIVE || (from_live && model.panel().shown()?.name.starts_with("Branch"));
        if !model.shows_past() || model.shows_lesson() || !is_own {
            return None;
        }
        let epoch = model.home().epoch;
        self.page.send(Command::StopPlaying);
        self.page.wait_for_recorder();
        self.page.send(Request::Ask(ConfirmableAction::GoLive));
        self.page.wait(2_500.0);
        if self.page.model.panel().confirmation.is_some() {
            self.page.send(Request::Confirm(ConfirmableAction::GoLive));
            self.page.wait(2_500.0);
        }
        if self.page.model.home().epoch != epoch {
            self.seen.insert(Seen::Rollback);
        }
        Some(())
    }

    fn add_all_nodes(&mut self) -> Option<()> {
        self.page.wait_for_recorder();
        if self.page.model.shows_past() {
            return None;
        }
        for _ in 0..=WORKERS_MAX {
            let Ok(id) = self.page.model.next_node() else {
                self.seen.insert(Seen::LimitOfNodes);
                return Some(());
            };
            let change = Change::of(id, Standing::Learner);
            self.page.send(UserAction::Admin(AdminRequest::ChangeMembers(change)));
            self.page.frame(16.0);
        }
        panic!("the page adds any number of nodes");
    }

    fn make_all_branches(&mut self) -> Option<()> {
        let (_, at) = self.recent_sentence().filter(|_| self.page.model.shown_run() == LIVE)?;
        for _ in 0..100 {
            self.page.send(PlayerCommand::LookAt(LIVE, at));
            self.page.wait_until("the past", |page| {
                page.model.shows_past() && page.model.shown_run() == LIVE && !page.awaits_recorder()
            });
            let is_full = |page: &super::Page| page.model.notices().iter().any(|notice| notice.text.contains("Delete"));
            if is_full(&self.page) && self.page.model.panel().runs.len() >= 32 {
                self.seen.insert(Seen::LimitOfRuns);
                return Some(());
            }
            self.page.send(UserAction::FireTimer(NodeId(1)));
            self.page.wait_for_recorder();
        }
        panic!("the page makes any number of branches: {:?}", self.page.model.notices());
    }

    /// Returns one of the last episodes of the shown story.
    fn recent_episode(&mut self) -> Option<Episode> {
        let recent: Vec<&Episode> = self.page.model.shown_story().episodes().iter().rev().take(3).collect();
        self.page.dice.pick(&recent).cloned()
    }

    /// Returns one of its sentences, with its instant.
    pub(super) fn recent_sentence(&mut self) -> Option<(Place, Instant)> {
        let episode = self.recent_episode()?;
        let told = self.dice().below(episode.sentences.len().max(1) as u64) as usize;
        let at = episode.sentences.get(told)?.at.max(episode.began);
        let (episode, told) = (episode.number, told + 1);
        Some((Place { episode, told }, at))
    }

    /// Returns to the live cluster, ends every fault, and waits until the cluster has done all that it can.
    pub(super) fn settle(&mut self) {
        self.progress.goal = None;
        if self.page.model.load().is_running() {
            self.page.send(Command::Load(LoadCommand::StartOrStop));
        }
        self.page.send(Command::CancelSearch);
        self.page.send(Command::CloseLesson);
        self.page.wait_for_recorder();
        self.page.send(PlayerCommand::ShowPresent);
        self.page.wait_until("the present", |page| !page.model.shows_past() && !page.awaits_recorder());
        self.page.send(Command::SetTempo(Tempo::Full));
        self.page.send(Command::SetStopped(false));
        // A *Cut* can still wait for its queue.
        for _ in 0..2 {
            self.page.wait(1_000.0);
            self.act(Command::RepairAll);
            self.page.wait(100.0);
            self.act(Command::StartAll);
            for id in self.page.model.members() {
                if self.page.model.live().node(id).is_some_and(|node| node.paused) {
                    self.page.wait(100.0);
                    self.act(Command::PauseOrResume(id));
                }
            }
        }
        self.note_move();
        self.watch();
        let began_ms = self.page.wall_ms;
        while !self.page.model.clients().are_idle() {
            // After wipes, the cluster may rightly wait for a person.
            if self.page.wall_ms - began_ms > 10_000.0 {
                assert!(self.calls.has_wiped, "calls wait in a healthy cluster: {}", self.describe());
                self.page.send(Command::GiveUp);
            }
            self.frame();
        }
        self.watch();
    }
}
