//! Handles gestures, keys and searches on the timeline. The `timeline` crate draws it.

use page_protocol::{AxisMode, Gesture, RunId, TimelineView, Tip, ViewRequest};
use raft_core::{Instant, NodeId};
use timeline::{EventIndex, Flight, FlightEnd, Hit, Jump, Layout, Palette, Scene, Subject};

/// How far a key pans the timeline, as a share of its width.
const PAN_PART: f64 = 0.2;
/// How far an arrow key moves the playhead, in pixels.
const STEP_PX: f64 = 12.0;
/// The zoom factor of a key or button.
const ZOOM_STEP: f64 = 1.6;
/// The logarithm of the zoom factor for each pixel that the wheel scrolls.
const ZOOM_PER_WHEEL_PX: f64 = 0.0016;
/// A pointer that moves less than this between press and release clicks, in pixels.
const CLICK_PX: f64 = 4.0;

/// The displayed part of the timeline, its size and colours, and the pointers on it.
///
/// Each method returns the [`TimelineAction`]s that the recorder has to carry out.
pub struct TimelineControl {
    pub scene: Scene,
    pub(crate) palette: Palette,
    /// The width and height in CSS pixels, and the device pixels per CSS pixel.
    pub(crate) size: (f64, f64, f64),
    /// Whether a person has chosen the scale. Until then, it depends on the speed of time.
    scaled: bool,
    /// The pressed pointers.
    pointers: Vec<Pointer>,
    searched: String,
    /// Whether the timeline must be painted again.
    pub stale: bool,
}

/// A finger on the timeline, or the mouse with its button pressed.
struct Pointer {
    id: i32,
    x: f64,
    travelled_px: f64,
    drags: Drag,
}

/// What a pointer drags. The brush marks the displayed part on the overview.
#[derive(Clone, Copy, PartialEq)]
enum Drag {
    Playhead,
    Brush,
    BrushStart,
    BrushEnd,
}

/// What the recorder has to do after a gesture.
#[derive(Debug, PartialEq)]
pub(crate) enum TimelineAction {
    /// Show this instant, or the end of the run.
    Look(Option<Instant>),
    /// Shows this instant only if a question asks for one.
    Aim(Instant),
    /// Select this item, or clear the selection.
    Choose(Option<Subject>),
    /// Select this node on the page.
    ChooseNode(NodeId),
    /// Show this tip at the pointer, or hide it.
    Tip(Option<Tip>),
    /// Show the name of this run at this place, in pixels.
    Name(RunId, f64, f64),
    /// Show this run.
    Show(RunId),
    /// Show the nearest instant with an event.
    Step {
        /// Whether to search after the shown instant, not before it.
        later: bool,
    },
    /// Show this text, because a search found nothing or started again.
    NotFound(String),
}

impl TimelineControl {
    pub(crate) fn new() -> TimelineControl {
        TimelineControl {
            scene: Scene::new(),
            palette: Palette::default(),
            size: (800.0, 0.0, 1.0),
            scaled: false,
            pointers: Vec::new(),
            searched: String::new(),
            stale: true,
        }
    }

    /// Moves the displayed part along with the present, if it follows that. `rate` is the speed of time.
    pub(crate) fn follow_time(&mut self, now: Instant, rate: f64) {
        if !self.scaled && self.scene.viewport.follows() {
            if rate > 0.0 {
                self.scene.viewport.suit(rate);
            }
            self.scene.viewport.widen_for_kept(now);
        }
        if self.scene.viewport.follows() {
            self.scene.viewport.come(now);
        }
    }

    /// Moves the playhead to the shown instant and scrolls there. Without an instant, the timeline follows the present again.
    pub(crate) fn show(&mut self, at: Option<Instant>, now: Instant) {
        self.scene.playhead = at;
        match at {
            Some(at) => {
                self.scene.viewport.stay();
                self.scene.viewport.show(at, now);
            }
            None => self.scene.viewport.follow(now),
        }
        self.stale = true;
    }

    /// Handles a gesture. `now` is the end of the run.
    pub(crate) fn handle_gesture(
        &mut self,
        gesture: Gesture,
        event_index: &EventIndex,
        now: Instant,
    ) -> Vec<TimelineAction> {
        self.stale = true;
        match gesture {
            Gesture::Size { width, height, ratio } => {
                self.size = (width, height, ratio);
                self.scene.height_px = height;
                Vec::new()
            }
            Gesture::Colours(colours) => {
                self.palette = Palette::of(&colours);
                Vec::new()
            }
            Gesture::Press { pointer, x, y } => {
                self.press(pointer, x, y, event_index);
                vec![TimelineAction::Tip(None)]
            }
            Gesture::Move { pointer, x, y } => self.moved(pointer, x, y, event_index, now),
            Gesture::Release { pointer, x, y, whole } => self.release(pointer, x, y, whole, event_index, now),
            Gesture::Leave => {
                self.scene.hovered = None;
                vec![TimelineAction::Tip(None)]
            }
            Gesture::Wheel { dx, dy, x, pans, .. } => {
                if pans || dx.abs() > dy.abs() {
                    self.pan(if dx == 0.0 { dy } else { dx }, now);
                } else {
                    self.zoom((dy * ZOOM_PER_WHEEL_PX).exp(), x - self.scene.left_px, now);
                }
                vec![TimelineAction::Tip(None)]
            }
            Gesture::Key(key) => self.key(&key, event_index, now),
        }
    }

    /// Changes how the timeline is displayed.
    pub(crate) fn change(
        &mut self,
        request: ViewRequest,
        event_index: &EventIndex,
        now: Instant,
    ) -> Vec<TimelineAction> {
        self.stale = true;
        match request {
            ViewRequest::Key(key) => return self.key(&key, event_index, now),
            ViewRequest::Stay => self.scene.viewport.stay(),
            ViewRequest::Keep(Some(at)) => self.scene.viewport.keep(at, now),
            ViewRequest::Keep(None) => self.scene.viewport.release(now),
            ViewRequest::Axis(mode) => self.scene.mode = mode,
            ViewRequest::Client(client) => self.scene.client = client,
            ViewRequest::Heartbeats(each) => self.scene.heartbeats = each,
            ViewRequest::Hide(kinds) => self.scene.hidden = kinds,
            ViewRequest::Lane(node, shown) => {
                self.scene.hidden_nodes.retain(|known| *known != node);
                if !shown {
                    self.scene.hidden_nodes.push(node);
                }
            }
            ViewRequest::Search(text) => {
                self.searched = text;
                return self.search(event_index, now);
            }
            ViewRequest::LightNothing => return vec![TimelineAction::Choose(None)],
            // The page explains the entry elsewhere. The timeline only highlights its way through the nodes.
            ViewRequest::Light(index) => {
                let at = self.scene.playhead.unwrap_or(now);
                self.scene.chosen = Some(Subject::Entry(index, at));
            }
            ViewRequest::LightMessage(id, sent) => {
                self.scene.chosen = event_index.flight(id, sent).map(Subject::Flight)
            }
        }
        Vec::new()
    }

    /// Describes how the timeline is displayed, for its toolbar.
    pub(crate) fn view(&self, event_index: &EventIndex) -> TimelineView {
        let members = event_index.members();
        let usual = Layout::new(members);
        TimelineView {
            height_px: usual.height + self.scene.likelihood_px(),
            squeezed_px: Layout::squeezed(members).height + self.scene.likelihood_px(),
            below_lanes_px: usual.height - usual.heartbeats,
            members: members.to_vec(),
            follows: self.scene.viewport.follows() && self.scene.playhead.is_none(),
            axis: self.scene.mode,
            hidden: self.scene.hidden,
            hidden_nodes: self.scene.hidden_nodes.clone(),
            heartbeats: self.scene.heartbeats,
            clients: event_index.clients().into_iter().collect(),
            client: self.scene.client,
        }
    }

    /// Returns the height of a picture of the timeline, in pixels.
    pub(crate) fn height(&self, members: &[NodeId]) -> f64 {
        Layout::filling(members, self.scene.height_px).height
    }

    fn pan(&mut self, px: f64, now: Instant) {
        if self.scene.mode == AxisMode::Real {
            self.scene.viewport.pan(px, now);
        } else {
            let begins = self.scene.at(self.scene.left_px + px);
            self.scene.viewport.begin_at(begins, now);
        }
    }

    /// Returns the centre for zooming with a key, in pixels: the playhead if it is displayed, else the middle.
    fn middle(&self) -> f64 {
        let width = self.scene.viewport.width_px();
        let shown = self.scene.playhead.map(|at| self.scene.x(at) - self.scene.left_px);
        shown.filter(|x| (0.0..width).contains(x)).unwrap_or(width / 2.0)
    }

    fn zoom(&mut self, factor: f64, x: f64, now: Instant) {
        self.scaled = true;
        self.scene.viewport.zoom(factor, x, now);
    }

    fn key(&mut self, key: &str, event_index: &EventIndex, now: Instant) -> Vec<TimelineAction> {
        let width = self.scene.viewport.width_px();
        let at = self.scene.playhead.unwrap_or(now);
        let earlier = key.chars().all(char::is_uppercase);
        match key.to_lowercase().as_str() {
            "a" => self.pan(-PAN_PART * width, now),
            "d" => self.pan(PAN_PART * width, now),
            "pageup" => self.pan(-0.9 * width, now),
            "pagedown" => self.pan(0.9 * width, now),
            "w" | "arrowup" => self.zoom(1.0 / ZOOM_STEP, self.middle(), now),
            "s" | "arrowdown" => self.zoom(ZOOM_STEP, self.middle(), now),
            "f" => {
                self.scaled = true;
                self.scene.viewport.fit(event_index.first(), now);
                if self.scene.playhead.is_some() {
                    self.scene.viewport.stay();
                }
            }
            "arrowleft" => return vec![TimelineAction::Look(Some(self.scene.at(self.scene.x(at) - STEP_PX)))],
            "arrowright" => {
                let later = self.scene.at(self.scene.x(at) + STEP_PX);
                return vec![TimelineAction::Look(Some(later).filter(|later| *later < now))];
            }
            "home" => return vec![TimelineAction::Look(Some(event_index.first()))],
            "end" => return vec![TimelineAction::Choose(None), TimelineAction::Look(None)],
            "escape" if self.scene.chosen.is_some() => return vec![TimelineAction::Choose(None)],
            "escape" => return vec![TimelineAction::Look(None)],
            "," => return vec![TimelineAction::Step { later: false }],
            "." => return vec![TimelineAction::Step { later: true }],
            "e" => return self.jump(Jump::Election, !earlier, event_index, now),
            "c" => return self.jump(Jump::Commit, !earlier, event_index, now),
            "x" => return self.jump(Jump::Crash, !earlier, event_index, now),
            "m" => return self.jump(Jump::Message, !earlier, event_index, now),
            "snapshot" => return self.jump(Jump::Snapshot, !earlier, event_index, now),
            "v" => return self.jump(Jump::Violation, !earlier, event_index, now),
            "n" | "enter" => return self.search(event_index, now),
            _ => {}
        }
        Vec::new()
    }

    fn jump(&mut self, jump: Jump, later: bool, event_index: &EventIndex, now: Instant) -> Vec<TimelineAction> {
        let from = match &self.scene.chosen {
            // The playhead is half-way between sending and arrival. The next message can have been sent before that, so the search starts at the
            // sending of this one.
            Some(Subject::Flight(flight))
                if matches!(jump, Jump::Message | Jump::Snapshot) && self.scene.playhead == Some(half_way(flight)) =>
            {
                flight.sent
            }
            _ => self.scene.playhead.unwrap_or(now),
        };
        // Nothing comes after the present, so a person there wants to see the last event.
        let is_later = later && self.scene.playhead.is_some();
        if let Some(subject) = self.scene.jump(event_index, jump, from, is_later) {
            if jump == Jump::Election {
                let began = match &subject {
                    Subject::Mark(mark) => event_index.campaign_start(mark.node, mark.at),
                    other => other.at(),
                };
                self.zoom_to_votes(began, subject.at(), event_index, now);
            }
            return self.choose(subject, now);
        }
        let what = match jump {
            Jump::Election => "election",
            Jump::Commit => "commit",
            Jump::Crash => "crash or start",
            Jump::Message => "message",
            Jump::Snapshot => "snapshot that a leader sent",
            Jump::Violation => "violated guarantee",
        };
        let side = if is_later { "after" } else { "before" };
        if let (Jump::Violation, Some(since)) = (jump, self.scene.unjudged_since) {
            let since = timeline::seconds(since);
            return vec![TimelineAction::NotFound(format!(
                "There is no {what} {side} this instant in the checked part of the run. Nothing after {since} was checked: click the \
                 verdict for the reason."
            ))];
        }
        vec![TimelineAction::NotFound(format!("There is no {what} {side} this instant."))]
    }

    /// Zooms in on an election until its messages lie apart, with its first requests at `began`. Never zooms out.
    fn zoom_to_votes(&mut self, began: Instant, at: Instant, event_index: &EventIndex, now: Instant) {
        /// How many message delays are displayed on each side.
        const DELAYS: u64 = 6;
        /// The least time on each side, in microseconds. It leaves room for the flushes.
        const SIDE_US_MIN: u64 = 50_000;
        let side_us = match self.scene.jump(event_index, Jump::Message, at, true) {
            Some(Subject::Flight(flight)) if flight.end == FlightEnd::Arrives => {
                (flight.ends.since(flight.sent).0 * DELAYS).max(SIDE_US_MIN)
            }
            _ => SIDE_US_MIN,
        };
        // The labels of the requests stand left of them.
        let side_us = side_us.max(at.since(began).0 * 4 / 3);
        let viewport = &mut self.scene.viewport;
        let side_us = side_us.min(viewport.end().since(viewport.start()).0 / 2);
        let from = at.0.saturating_sub(side_us);
        viewport.span(Instant(from), Instant(from + 2 * side_us), now);
    }

    fn search(&mut self, event_index: &EventIndex, now: Instant) -> Vec<TimelineAction> {
        if self.searched.trim().is_empty() {
            return Vec::new();
        }
        let from = self.scene.chosen.as_ref().map_or(Instant(0), Subject::at);
        match self.scene.search(event_index, &self.searched, from) {
            Some(subject) => {
                let wraps_around = subject.at() < from;
                let mut actions = self.choose(subject, now);
                if wraps_around {
                    actions.push(TimelineAction::NotFound("No more results: this is the first one again.".to_owned()));
                }
                actions
            }
            None => vec![TimelineAction::NotFound(format!("No event contains “{}”.", self.searched))],
        }
    }

    /// Selects an item and shows its instant.
    fn choose(&mut self, subject: Subject, now: Instant) -> Vec<TimelineAction> {
        let at = match &subject {
            // Half-way between sending and arrival, a person can act on the message.
            Subject::Flight(flight) if flight.ends < now => half_way(flight),
            subject => subject.at(),
        };
        self.scene.viewport.stay();
        self.scene.viewport.show(at, now);
        // The instant comes first: selecting a message in flight at the present would stop time.
        vec![TimelineAction::Tip(None), TimelineAction::Look(Some(at)), TimelineAction::Choose(Some(subject))]
    }

    fn press(&mut self, id: i32, x: f64, y: f64, event_index: &EventIndex) {
        let drags = match self.scene.hit(event_index, x, y) {
            Hit::BrushStart => Drag::BrushStart,
            Hit::BrushEnd => Drag::BrushEnd,
            Hit::Overview(_) | Hit::Run(_) => Drag::Brush,
            _ => Drag::Playhead,
        };
        self.pointers.push(Pointer { id, x, travelled_px: 0.0, drags });
    }

    fn moved(&mut self, id: i32, x: f64, y: f64, event_index: &EventIndex, now: Instant) -> Vec<TimelineAction> {
        let others: Vec<f64> =
            self.pointers.iter().filter(|pointer| pointer.id != id).map(|pointer| pointer.x).collect();
        let Some(pointer) = self.pointers.iter_mut().find(|pointer| pointer.id == id) else {
            return self.hover(x, y, event_index);
        };
        let before = pointer.x;
        pointer.x = x;
        pointer.travelled_px += (x - before).abs();
        let (drags, travelled_px) = (pointer.drags, pointer.travelled_px);
        if let Some(&other) = others.first() {
            let factor = (before - other).abs().max(1.0) / (x - other).abs().max(1.0);
            self.zoom(factor, (x + other) / 2.0 - self.scene.left_px, now);
            return Vec::new();
        }
        if travelled_px < CLICK_PX {
            return Vec::new();
        }
        let (start, end) = (self.scene.viewport.start(), self.scene.viewport.end());
        match drags {
            Drag::Playhead => {
                let at = self.scene.at(x);
                return vec![TimelineAction::Look(Some(at).filter(|at| *at < now))];
            }
            Drag::Brush => {
                let (from, to) = (self.scene.overview_at(event_index, before), self.scene.overview_at(event_index, x));
                let begins = Instant((start.0 + to.0).saturating_sub(from.0));
                self.scene.viewport.begin_at(begins, now);
            }
            Drag::BrushStart => {
                let at = self.scene.overview_at(event_index, x);
                self.scaled = true;
                self.scene.viewport.span(at.min(end), end, now);
            }
            Drag::BrushEnd => {
                let at = self.scene.overview_at(event_index, x);
                self.scaled = true;
                self.scene.viewport.span(start, at.max(start), now);
            }
        }
        Vec::new()
    }

    fn release(
        &mut self,
        id: i32,
        x: f64,
        y: f64,
        whole: bool,
        event_index: &EventIndex,
        now: Instant,
    ) -> Vec<TimelineAction> {
        let Some(position) = self.pointers.iter().position(|pointer| pointer.id == id) else {
            return Vec::new();
        };
        let pointer = self.pointers.remove(position);
        if !whole || pointer.travelled_px >= CLICK_PX {
            return Vec::new();
        }
        match self.scene.hit(event_index, x, y) {
            Hit::Node(node) => vec![TimelineAction::ChooseNode(node)],
            // A message that has arrived is shown half-way, where a person can act on it.
            Hit::Subject(Subject::Flight(flight)) if flight.ends < now => {
                let at = half_way(&flight);
                vec![TimelineAction::Choose(Some(Subject::Flight(flight))), TimelineAction::Look(Some(at))]
            }
            Hit::Subject(subject) => {
                let at = match &subject {
                    Subject::Mark(mark) => mark.at,
                    _ => self.scene.at(x).min(now),
                };
                vec![TimelineAction::Aim(at), TimelineAction::Choose(Some(subject))]
            }
            Hit::Time(at) => vec![TimelineAction::Choose(None), TimelineAction::Look(Some(at).filter(|at| *at < now))],
            Hit::Overview(at) => {
                let span = self.scene.viewport.end().since(self.scene.viewport.start()).0;
                self.scene.viewport.begin_at(Instant(at.0.saturating_sub(span / 2)), now);
                Vec::new()
            }
            Hit::Run(run) => vec![TimelineAction::Tip(None), TimelineAction::Show(run)],
            Hit::BrushStart | Hit::BrushEnd => Vec::new(),
        }
    }

    fn hover(&mut self, x: f64, y: f64, event_index: &EventIndex) -> Vec<TimelineAction> {
        let subject = match self.scene.hit(event_index, x, y) {
            Hit::Subject(subject) => Some(subject),
            Hit::Run(run) => return vec![TimelineAction::Name(run, x, y)],
            _ => None,
        };
        let tip = subject.as_ref().map(|subject| Tip { title: subject.title(), when: subject.when(), x, y });
        self.scene.hovered = subject;
        vec![TimelineAction::Tip(tip)]
    }
}

/// Returns the instant half-way between the sending and the arrival of a message.
fn half_way(flight: &Flight) -> Instant {
    Instant(flight.sent.0 + flight.ends.since(flight.sent).0 / 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crash_and_its_election_stay_in_view_after_slow_motion() {
        let (mut control, crash, elected) = (TimelineControl::new(), Instant(5_000_000), Instant(5_400_000));
        control.scene.viewport.keep(crash, crash);
        // Time stands still between the sentences.
        for (us, rate) in (crash.0..=elected.0).step_by(50_000).zip([0.01, 0.0].into_iter().cycle()) {
            control.follow_time(Instant(us), rate);
            assert!(control.scene.viewport.end() > Instant(us));
        }
        control.follow_time(Instant(60_000_000), 1.0);
        let viewport = control.scene.viewport;
        assert!(viewport.start() < crash && viewport.end() > elected, "{viewport:?}");
    }
}
