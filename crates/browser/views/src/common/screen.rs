//! The instant that a stage shows. Ring, wall, *You*, log table, queue and headline get it as an argument, so the page and both sides of a
//! what-if are the same views.

use leptos::prelude::*;
use model::state::folds::Part;
use model::state::stage::queue_items::shown_queue;
use model::{Model, load};
use node::protocol::QueueSummary;
use page_protocol::{DareView, Harm, LessonView, StagePart};
use raft_core::{Instant, NodeId};
use shell::frames;
use shell::host::model;
use shell::lesson::learning;
use shell::signals::signals;
use story::client_talks::Talk;
use story::cluster::Cluster;
use story::requests::Still;
use story::viewpoint::Viewpoint;

use super::widgets::{Flag, Text};

/// Where a stage gets its instants.
#[derive(Clone, Copy)]
pub enum Source {
    /// From the page: the present, or what the recorder shows.
    Page,
    /// From one side of a what-if. The function has its argument called in each frame.
    Side(RwSignal<Slide>, OnFrame),
}

/// Registers a function that measures or paints.
pub type OnFrame = fn(Box<dyn Fn()>);

/// One step of a what-if on one side.
pub struct Slide {
    /// The instant of the step.
    pub still: Still,
    /// The cluster of that still.
    pub cluster: Cluster,
    /// The node that the sentence is about.
    pub lit: Option<NodeId>,
    /// Whether it is the end, which has no messages and timers.
    pub is_calm: bool,
    /// The harm with which this side has ended.
    pub harm: Option<Harm>,
}

/// What a stage shows now.
pub struct Screen<'a> {
    pub(crate) cluster: &'a Cluster,
    origin: Origin<'a>,
}

#[derive(Clone, Copy)]
enum Origin<'a> {
    Page(&'a Model),
    Slide(&'a Slide),
}

type Look<T> = Box<dyn Fn(&Screen) -> T + Send>;

impl Source {
    /// Reports whether a person can act on this stage.
    pub(crate) fn is_page(self) -> bool {
        matches!(self, Source::Page)
    }

    /// Calls `look` with what is shown.
    pub(crate) fn peek<T>(self, look: impl FnOnce(&Screen) -> T) -> T {
        let (mut look, mut result) = (Some(look), None);
        self.visit(&mut |screen| result = look.take().map(|look| look(screen)));
        result.expect("a source always has a screen")
    }

    /// Not generic, so that the page has this code once.
    fn visit(self, look: &mut dyn FnMut(&Screen)) {
        match self {
            Source::Page => {
                let model = model();
                look(&Screen { cluster: model.shown(), origin: Origin::Page(&model) });
            }
            Source::Side(slide, _) => {
                slide.with(|slide| look(&Screen { cluster: &slide.cluster, origin: Origin::Slide(slide) }))
            }
        }
    }

    /// Like [`Source::peek`], in a view that is updated when the cluster changes.
    pub(crate) fn read<T>(self, look: impl FnOnce(&Screen) -> T) -> T {
        self.track(false);
        self.peek(look)
    }

    /// Like [`Source::read`], in a view that is also updated while only time passes.
    pub(crate) fn watch<T>(self, look: impl FnOnce(&Screen) -> T) -> T {
        self.track(true);
        self.peek(look)
    }

    fn track(self, with_time: bool) {
        if self.is_page() {
            let signals = signals();
            if with_time { signals.version } else { signals.changes }.track();
        }
    }

    /// Returns a text that depends on what is shown.
    pub fn text(self, look: impl Fn(&Screen) -> String + Send + 'static) -> Text {
        self.follow(Box::new(look))
    }

    /// Returns a condition that depends on what is shown.
    pub(crate) fn flag(self, look: impl Fn(&Screen) -> bool + Send + 'static) -> Flag {
        self.follow(Box::new(look))
    }

    fn follow<T: 'static>(self, look: Look<T>) -> Box<dyn FnMut() -> T + Send> {
        Box::new(move || self.watch(&*look))
    }

    /// Calls `measure` in each frame, as long as the stage exists.
    pub fn on_frame(self, measure: Box<dyn Fn()>) {
        match self {
            Source::Page => frames::on_frame(measure),
            Source::Side(_, on_frame) => on_frame(measure),
        }
    }
}

impl Screen<'_> {
    /// Returns the page, unless this is the side of a what-if.
    pub(crate) fn page(&self) -> Option<&Model> {
        match self.origin {
            Origin::Page(model) => Some(model),
            Origin::Slide(_) => None,
        }
    }

    /// Returns the names from *Set up logs* for the first nodes. A view that calls this follows them.
    pub(crate) fn given_names(&self) -> &[String] {
        match self.origin {
            Origin::Page(model) if model.shows_past() => {
                signals().panel.track();
                model.given_names()
            }
            Origin::Page(_) => &[],
            Origin::Slide(slide) => &slide.still.node_names,
        }
    }

    /// Returns the name that a person has typed for a node. It is empty if there is none, or if it only repeats the node's number.
    pub(crate) fn given_name(&self, id: NodeId) -> String {
        let name = self.given_names().get(usize::from(id.0) - 1);
        name.filter(|name| **name != id.0.to_string()).cloned().unwrap_or_default()
    }

    /// Returns the instant.
    pub(crate) fn at(&self) -> Instant {
        match self.origin {
            Origin::Page(model) => model.shown_at(),
            Origin::Slide(slide) => slide.still.shown.at,
        }
    }

    /// Reports whether a part of it is unfolded. The sides of a what-if are always folded.
    pub(crate) fn is_unfolded(&self, part: Part) -> bool {
        self.page().is_some_and(|page| page.is_unfolded(part))
    }

    /// Reports whether it has *You*. A lesson has a client once there is a queue.
    pub(crate) fn shows_you(&self) -> bool {
        self.page().is_none_or(|page| page.can_take_sides() || !page.shows_past() || self.queue().is_some())
    }

    /// Reports whether it leaves out messages and timers.
    pub(crate) fn is_calm(&self) -> bool {
        match self.origin {
            Origin::Page(model) => model.is_calm(),
            Origin::Slide(slide) => slide.is_calm,
        }
    }

    /// Reports whether the step of a lesson does not need a part of the stage yet.
    pub(crate) fn hides(&self, part: StagePart) -> bool {
        self.lesson(|view| view.hides(part)) == Some(true)
    }

    /// Reports whether a pre-vote that succeeds has no words.
    pub(crate) fn hides_pre_votes(&self) -> bool {
        self.page().is_none_or(Model::hides_pre_votes)
    }

    /// Returns the node that the sentence is about.
    pub(crate) fn lit_node(&self) -> Option<NodeId> {
        match self.origin {
            Origin::Page(model) => model.lit_node(),
            Origin::Slide(slide) => slide.lit,
        }
    }

    /// Returns the index that the sentence is about, and the nodes in whose logs it is marked.
    pub(crate) fn marked_entry(&self) -> Option<(raft_core::LogIndex, [NodeId; 2])> {
        self.page()?.shown_sentence()?.claim.marked_entry()
    }

    /// Returns where the person stands, and what they wait for.
    pub(crate) fn viewpoint(&self) -> Viewpoint {
        match self.origin {
            Origin::Page(model) => model.viewpoint(),
            Origin::Slide(slide) => slide.still.viewpoint.clone(),
        }
    }

    /// Returns the message between *You* and a node.
    pub(crate) fn talk(&self) -> Talk {
        self.page().map(Model::your_talk).unwrap_or_default()
    }

    /// Returns the queue that the person looks at.
    pub(crate) fn queue(&self) -> Option<&QueueSummary> {
        let wanted = match self.origin {
            Origin::Page(model) => model.your_queue(),
            Origin::Slide(slide) => slide.still.viewpoint.queue,
        };
        shown_queue(self.cluster, wanted, load::LABEL)
    }

    /// Returns the position of a dare, if this is the instant at which its time waits.
    pub(crate) fn dare(&self) -> Option<DareView> {
        self.page()?.dare_at_stop()
    }

    /// Returns the harm that has won a dare, at its end.
    pub(crate) fn harm(&self) -> Option<Harm> {
        match self.origin {
            Origin::Page(_) => self.dare()?.harm,
            Origin::Slide(slide) => slide.harm,
        }
    }

    /// Calls `look` with the lesson on this stage, if there is one.
    pub(crate) fn lesson<T>(&self, look: impl FnOnce(&LessonView) -> T) -> Option<T> {
        self.page()?;
        learning().lesson.with(|view| view.as_ref().map(look))
    }
}
