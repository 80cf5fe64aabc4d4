//! The view of a run, and the places of things in the last picture.

use node::protocol::MessageSummary;
use page_protocol::{AxisMode, Kinds, RunId};
use raft_core::{Instant, NodeId};
use serde::{Deserialize, Serialize};
use trace::seconds;
use translation::Translator;

use crate::axis::Axis;
use crate::causes::Cone;
use crate::event_index::{CompactList, EventIndex, Flight, FlightEnd, Mark, MarkKind};
use crate::layout::{LEFT, Layout, OVERVIEW};
use crate::likelihood::{LIKELIHOOD_ROW, Likelihood};
use crate::run_tree::RunTree;
use crate::subject::Subject;
use crate::viewport::Viewport;

/// What is added to the distance of an area, in pixels, so that a line in front of a bar is hit first.
const AREA_PX: f64 = 2.0;
/// The greatest distance at which the pointer still hits something, in pixels.
const REACH_PX: f64 = 6.0;
/// The greatest distance at which the pointer hits an end of the overview's frame, in pixels.
const HANDLE_PX: f64 = 7.0;

/// The view of a run.
///
/// The owner changes the fields. `paint` draws the scene and notes what is where; [`Scene::hit`] then finds the thing under the pointer.
#[derive(Debug)]
pub struct Scene {
    /// Translates the texts of the picture.
    pub translator: Translator,
    /// The stretch of time in view.
    pub viewport: Viewport,
    /// The height of the picture, in pixels. The rows can need more.
    pub height_px: f64,
    /// How time is arranged.
    pub mode: AxisMode,
    /// The hidden kinds of events.
    pub hidden: Kinds,
    /// The nodes whose lanes have no messages and marks.
    pub hidden_nodes: Vec<NodeId>,
    /// The client whose operations are drawn; `None` for all clients.
    pub client: Option<u16>,
    /// Whether single heartbeats are drawn.
    pub heartbeats: bool,
    /// The shown instant; `None` while the present is shown.
    pub playhead: Option<Instant>,
    /// Whether the picture is for a file. It then has no line for the present or the shown instant, and nothing is pale.
    pub is_for_file: bool,
    /// The instant from which on the guarantees are not checked, if there is one.
    pub unjudged_since: Option<Instant>,
    /// The instant at which an edit first decides otherwise than Raft, if there is one.
    pub first_difference: Option<Instant>,
    /// The selection.
    pub chosen: Option<Subject>,
    /// The thing under the pointer.
    pub hovered: Option<Subject>,
    /// The runs in the overview; empty if the painted run is the only one.
    pub tree: RunTree,
    /// The curve between the overview and the axis, if there is one.
    pub likelihood: Option<Likelihood>,
    /// The position where time begins in the last picture, in pixels.
    pub left_px: f64,
    pub(crate) shapes: Vec<(Outline, Subject)>,
    pub(crate) axis: Option<Axis>,
    /// The time that its overview spans. A click there refers to what is visible, although the run grows.
    pub(crate) overview: Option<(Instant, Instant)>,
    pub(crate) brush: [f64; 2],
}

/// The part of a view that a link contains.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Look {
    /// The first and the last instant in view.
    pub span: (Instant, Instant),
    /// How time is arranged.
    pub mode: AxisMode,
    /// The hidden kinds of events.
    pub hidden: Kinds,
    /// The nodes whose lanes have no messages and marks.
    pub hidden_nodes: Vec<NodeId>,
    /// The client whose operations are drawn; `None` for all clients.
    pub client: Option<u16>,
    /// Whether single heartbeats are drawn.
    pub heartbeats: bool,
}

/// The kinds of events to which a person can jump.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Jump {
    /// An election.
    Election,
    /// A crash or a boot.
    Crash,
    /// A commit.
    Commit,
    /// A message with new information.
    Message,
    /// The end of a leader's snapshot transfer.
    Snapshot,
    /// A violated guarantee.
    Violation,
}

/// The thing at a position.
#[derive(Clone, Debug, PartialEq)]
pub enum Hit {
    /// An event, or something else that has a tooltip.
    Subject(Subject),
    /// A node's name.
    Node(NodeId),
    /// The left end of the overview's frame.
    BrushStart,
    /// The right end of the overview's frame.
    BrushEnd,
    /// The overview, at this instant.
    Overview(Instant),
    /// The row of another run.
    Run(RunId),
    /// An empty place, at this instant.
    Time(Instant),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Outline {
    Line([f64; 4]),
    Area([f64; 4]),
}

impl Scene {
    /// Shows everything and follows the present.
    pub fn new() -> Scene {
        Scene {
            translator: Translator::default(),
            viewport: Viewport::new(),
            height_px: 0.0,
            mode: AxisMode::Real,
            hidden: Kinds::default(),
            hidden_nodes: Vec::new(),
            client: None,
            heartbeats: false,
            playhead: None,
            is_for_file: false,
            unjudged_since: None,
            first_difference: None,
            chosen: None,
            hovered: None,
            tree: RunTree::default(),
            likelihood: None,
            left_px: LEFT,
            shapes: Vec::new(),
            axis: None,
            overview: None,
            brush: [0.0; 2],
        }
    }

    /// Returns the positions of the rows.
    pub fn layout(&self, members: &[NodeId]) -> Layout {
        let above_px = self.likelihood_px();
        Layout::filling(members, self.height_px - above_px).lowered(above_px)
    }

    /// Returns the height of the row of the likelihood, in pixels; 0 if there is none.
    pub fn likelihood_px(&self) -> f64 {
        self.likelihood.as_ref().map_or(0.0, |_| LIKELIHOOD_ROW)
    }

    /// Returns the part of the view that a link contains.
    pub fn look(&self) -> Look {
        Look {
            span: (self.viewport.start(), self.viewport.end()),
            mode: self.mode,
            hidden: self.hidden,
            hidden_nodes: self.hidden_nodes.clone(),
            client: self.client,
            heartbeats: self.heartbeats,
        }
    }

    /// Restores a view from a link.
    pub fn set_look(&mut self, look: Look, now: Instant) {
        self.viewport.span(look.span.0, look.span.1, now);
        self.mode = look.mode;
        self.hidden = look.hidden;
        self.hidden_nodes = look.hidden_nodes;
        self.client = look.client;
        self.heartbeats = look.heartbeats;
    }

    /// Returns the instant at a position of the last picture.
    pub fn at(&self, x: f64) -> Instant {
        let x = x - self.left_px;
        self.axis.as_ref().map_or_else(|| self.viewport.at(x), |axis| axis.at(x))
    }

    /// Returns the position of an instant in the last picture.
    pub fn x(&self, at: Instant) -> f64 {
        self.left_px + self.axis.as_ref().map_or_else(|| self.viewport.x(at), |axis| axis.x(at))
    }

    /// Returns the thing at a position.
    pub fn hit(&self, event_index: &EventIndex, x: f64, y: f64) -> Hit {
        let layout = self.layout(event_index.members());
        if y < OVERVIEW && x >= self.left_px {
            if let Some(run) = self.tree.other_at(y) {
                return Hit::Run(run);
            }
            let [start, end] = self.brush;
            if (x - start).abs() <= HANDLE_PX && (end - start) > 3.0 * HANDLE_PX {
                return Hit::BrushStart;
            }
            if (x - end).abs() <= HANDLE_PX && (end - start) > 3.0 * HANDLE_PX {
                return Hit::BrushEnd;
            }
            return Hit::Overview(self.overview_at(event_index, x));
        }
        if x < self.left_px
            && let Some(node) = layout.node_at(y)
        {
            return Hit::Node(node);
        }
        let near = self.shapes.iter().map(|(outline, subject)| match (outline.distance(x, y), subject) {
            // Arrows begin and end on marks. An arrow can be hit elsewhere, a mark cannot.
            (distance, Subject::Mark(_)) if distance <= AREA_PX + 1.0 => (distance - AREA_PX - 1.0, subject),
            (distance, _) => (distance, subject),
        });
        let found =
            near.filter(|(distance, _)| *distance <= REACH_PX).fold(None, |best: Option<(f64, &Subject)>, found| {
                match best {
                    Some(best) if best.0 < found.0 => Some(best),
                    _ => Some(found),
                }
            });
        match found {
            Some((_, subject)) => Hit::Subject(subject.clone()),
            None => Hit::Time(self.at(x)),
        }
    }

    /// Returns the instant at a position of the overview.
    pub fn overview_at(&self, event_index: &EventIndex, x: f64) -> Instant {
        let part = ((x - self.left_px) / self.viewport.width_px()).clamp(0.0, 1.0);
        let (first, last) = self.overview.unwrap_or_else(|| self.tree.span(event_index));
        Instant(first.0 + (last.since(first).0 as f64 * part) as u64)
    }

    /// Returns the causes and effects of the thing under the pointer, or of the selection.
    pub fn cone(&self, event_index: &EventIndex) -> Option<Cone> {
        match self.hovered.as_ref().or(self.chosen.as_ref())? {
            Subject::Flight(flight) => {
                Some(Cone::of(event_index, (flight.id.from, flight.sent), (flight.to, flight.ends)))
            }
            Subject::Mark(mark) => Some(Cone::of(event_index, (mark.node, mark.at), (mark.node, mark.at))),
            _ => None,
        }
    }

    /// Reports whether the lane of a node has messages and marks.
    pub fn shows_node(&self, node: NodeId) -> bool {
        !self.hidden_nodes.contains(&node)
    }

    pub(crate) fn shows(&self, mark: &Mark) -> bool {
        let hidden = match mark.kind {
            MarkKind::Booted { .. } | MarkKind::Crashed | MarkKind::Lost | MarkKind::Stopped | MarkKind::Rejoined => {
                self.hidden.faults
            }
            MarkKind::Stretched { .. } => self.hidden.elections,
            kind if kind.is_about_leadership() => self.hidden.elections,
            MarkKind::Synced { .. } => self.hidden.flushes,
            _ => self.hidden.log,
        };
        !hidden && self.shows_node(mark.node)
    }

    pub(crate) fn shows_flight(&self, flight: &Flight) -> bool {
        !self.hidden.messages && (self.shows_node(flight.id.from) || self.shows_node(flight.to))
    }

    /// Returns the next or previous visible event of a kind.
    pub fn jump(&self, event_index: &EventIndex, jump: Jump, from: Instant, later: bool) -> Option<Subject> {
        if jump == Jump::Violation {
            let all = event_index.violations.iter();
            let found =
                if later { all.clone().find(|(at, _)| *at > from) } else { all.rev().find(|(at, _)| *at < from) };
            return found.map(|(at, text)| Subject::Violation(*at, text.clone()));
        }
        if let Jump::Message | Jump::Snapshot = jump {
            let list = &event_index.informative;
            let is_whole = |flight: &Flight| matches!(flight.summary, MessageSummary::Snapshot { done: true, .. });
            let fits =
                |flight: &Flight| jump == Jump::Message || (is_whole(flight) && flight.end == FlightEnd::Arrives);
            let wanted = |flight: &Flight| fits(flight) && self.shows_flight(flight);
            let found = if later {
                list.from(list.until(from)).find(wanted)
            } else {
                list.range(0..list.before(from)).rev().find(wanted)
            };
            return found.map(Subject::Flight);
        }
        let wanted = |mark: &Mark| {
            let fits = match jump {
                Jump::Election => mark.kind.is_about_leadership(),
                Jump::Crash => matches!(mark.kind, MarkKind::Crashed | MarkKind::Booted { .. } | MarkKind::Lost),
                Jump::Commit => matches!(mark.kind, MarkKind::Committed { .. }),
                Jump::Message | Jump::Snapshot | Jump::Violation => false,
            };
            fits && self.shows(mark)
        };
        let list = if jump == Jump::Commit { &event_index.commits } else { &event_index.rare };
        let found = if later {
            list.from(list.until(from)).find(wanted)
        } else {
            list.range(0..list.before(from)).rev().find(wanted)
        };
        found.map(Subject::Mark)
    }

    /// Returns the first thing after `from` whose description contains `text`. After the last one, the search starts
    /// again from the beginning.
    pub fn search(&self, event_index: &EventIndex, text: &str, from: Instant) -> Option<Subject> {
        let text = text.trim().to_lowercase();
        if text.is_empty() {
            return None;
        }
        let has = |subject: &Subject| self.translator.text(&subject.title()).to_lowercase().contains(&text);
        let first_of = |after: Option<Instant>| {
            let follows = |at: Instant| after.is_none_or(|after| at > after);
            let marks = [&event_index.rare, &event_index.commits, &event_index.fine];
            let marks = marks.into_iter().filter_map(|list| {
                let first = after.map_or(0, |after| list.until(after));
                list.from(first).map(Subject::Mark).find(has)
            });
            let first = after.map_or(0, |after| event_index.informative.until(after));
            let flight = event_index.informative.from(first).map(Subject::Flight).find(has);
            let all = event_index.operations.iter().chain(event_index.waiting.values().cloned());
            let operations = all.filter(|operation| follows(operation.invoked));
            let operation = operations.map(Subject::Operation).find(has);
            let faults = event_index.faults.iter().filter(|fault| follows(fault.from));
            let fault = faults.map(|fault| Subject::Fault(fault.clone())).find(has);
            let violations = event_index.violations.iter().filter(|(at, _)| follows(*at));
            let violation = violations.map(|(at, text)| Subject::Violation(*at, text.clone())).find(has);
            marks.chain(flight).chain(operation).chain(fault).chain(violation).min_by_key(Subject::at)
        };
        first_of(Some(from)).or_else(|| first_of(None))
    }

    /// Returns the picture in words, for screen readers.
    pub fn spoken(&self, event_index: &EventIndex, now: Instant) -> String {
        if let Some(chosen) = &self.chosen {
            return format!("{}: {}, {}", seconds(chosen.at()), chosen.title(), chosen.when());
        }
        let at = self.playhead.unwrap_or(now);
        let when = if self.playhead.is_none() { ", now" } else { "" };
        let leader = match event_index.leader(at) {
            Some((term, node)) => format!("{node} leads {term}"),
            None => "no leader".to_owned(),
        };
        let (from, until) = match &self.axis {
            Some(axis) => axis.ends(),
            None => (self.viewport.start(), self.viewport.end()),
        };
        let count = |list: &CompactList<Mark>, wanted: fn(&MarkKind) -> bool| {
            let inside = list.range(list.before(from)..list.until(until));
            inside.filter(|mark| wanted(&mark.kind)).count()
        };
        let commits = event_index.commits.until(until).saturating_sub(event_index.commits.before(from));
        let elections = count(&event_index.rare, |kind| matches!(kind, MarkKind::Elected { .. }));
        let crashes = count(&event_index.rare, |kind| matches!(kind, MarkKind::Crashed));
        let violations = event_index.violations.iter().filter(|(at, _)| (from..=until).contains(at)).count();
        let violated = if violations > 0 { format!(", {violations} violated guarantees") } else { String::new() };
        format!(
            "{}{when}: {leader}; in view: {commits} commits, {elections} elections, {crashes} crashes{violated}",
            seconds(at)
        )
    }
}

impl Default for Scene {
    fn default() -> Scene {
        Scene::new()
    }
}

impl Outline {
    fn distance(&self, x: f64, y: f64) -> f64 {
        match *self {
            Outline::Line([x0, y0, x1, y1]) => {
                let (dx, dy) = (x1 - x0, y1 - y0);
                let length = (dx * dx + dy * dy).max(1e-9);
                let part = (((x - x0) * dx + (y - y0) * dy) / length).clamp(0.0, 1.0);
                length_of(x - x0 - part * dx, y - y0 - part * dy)
            }
            Outline::Area([left, top, width, height]) => {
                let across = (left - x).max(x - left - width).max(0.0);
                let down = (top - y).max(y - top - height).max(0.0);
                length_of(across, down) + AREA_PX
            }
        }
    }
}

fn length_of(dx: f64, dy: f64) -> f64 {
    (dx * dx + dy * dy).sqrt()
}
