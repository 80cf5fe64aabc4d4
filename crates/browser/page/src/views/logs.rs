//! The logs of all nodes side by side: a column for each entry, a row for each node. Only the visible part is drawn.

mod painter;

use std::cell::Cell;

use leptos::html::{Canvas, Div};
use leptos::prelude::*;
use page_protocol::{Request, ViewRequest};
use raft_core::{LogIndex, NodeId};
use story::cluster::Cluster;
use web_sys::{Event, HtmlCanvasElement, HtmlElement, MouseEvent};

use self::painter::Painter;
use super::asking;
use super::asking::question_views;
use super::common::canvas::{self, Palette};
use super::common::log_terms::{TermsButton, cell_px, column_px, row_px};
use super::common::widgets;
use super::glossary::{self, Spot};
use crate::control::app::app;
use crate::state::glossary::words::{self, EntryPart};
use crate::state::inside::selection::Selection;
use crate::state::logs::entry::summary;
use crate::state::why;

/// The width of the node names.
const LEFT: f64 = 88.0;
/// The top of the first node's row.
const TOP: f64 = 22.0;
/// The largest width that browsers can scroll. Longer logs scroll faster.
const SCROLL_PX_MAX: f64 = 16_000_000.0;

#[derive(Clone, Copy)]
struct Handle {
    scroller: NodeRef<Div>,
    canvas: NodeRef<Canvas>,
    follows: StoredValue<bool>,
    drawn: StoredValue<Drawn, LocalStorage>,
    /// The position to which the page scrolled by itself. If the position is further left, a person has scrolled.
    placed: StoredValue<i32>,
    /// Whether the picture contains a write that a client sent again.
    has_repeats: RwSignal<bool>,
}

/// Everything that the last picture depended on. If nothing has changed, it is not drawn again.
#[derive(Clone, PartialEq, Default)]
struct Drawn {
    scroll_left: i32,
    size: (i32, i32),
    theme: String,
    changes: u64,
    selected: Option<LogIndex>,
}

/// The panel.
#[component]
pub(crate) fn Logs() -> impl IntoView {
    let handle = Handle {
        scroller: NodeRef::new(),
        canvas: NodeRef::new(),
        follows: StoredValue::new(true),
        drawn: StoredValue::new_local(Drawn::default()),
        placed: StoredValue::new(0),
        has_repeats: RwSignal::new(false),
    };
    app().on_frame(move || handle.paint());
    glossary::explain_picture(".logs-view canvas", move |area, x, y| {
        let keys = handle.words_at(x - area.left(), y - area.top())?;
        Some(Spot {
            x,
            ..Spot::beside(&keys.join(" "), area)
        })
    });
    asking::ask_in_picture(".logs-view canvas", move |area, x, y| {
        handle.question_at(x - area.left(), y - area.top())
    });
    let width = widgets::text(|app| format!("{}px", spacer_px(Span::of(&app.shown())) as u64));
    let follows = widgets::flag(move |_| handle.follows.get_value());
    view! {
        <section class="logs" aria-label="Logs">
            <h2>
                "Logs"
                <span class="signs">
                    <span data-word="committed"><i class="full"></i>"committed "</span>
                    <span data-word="uncommitted"><i></i>"not yet "</span>
                    <span data-word="writing"><i class="writing"></i>"being written "</span>
                    <span data-word="match"><b>"▴"</b>"match "</span>
                    <span data-word="next"><b>"▵"</b>"next "</span>
                    <span data-word="repeat" hidden=widgets::flag(move |_| !handle.has_repeats.get())><b class="again">"↻"</b>"sent again, counts once"</span>
                </span>
                <span class="grow"></span>
                <button hidden=follows on:click=widgets::act(move || handle.latest())>"latest"</button>
                <button data-do="set-up-logs" aria-haspopup="dialog" title="Type logs of your own, and ask about them" on:click=widgets::act(|| question_views::call(|views| (views.open_logs)()))>"Set up…"</button>
                <TermsButton />
            </h2>
            <p class="sr-only">{widgets::text(|app| summary(&app.shown()))}</p>
            <div class="logs-view" tabindex="0" role="group" aria-label="Entries of the logs" node_ref=handle.scroller
                data-word="log" data-marks="entry no-op session applied commit-index disk-only snapshot configuration"
                on:scroll=widgets::on(move |_: Event| handle.scrolled())>
                <div class="logs-spacer" style:width=width>
                    <canvas node_ref=handle.canvas aria-hidden="true" on:click=widgets::on(move |event: MouseEvent| handle.click(&event))></canvas>
                </div>
            </div>
        </section>
    }
}

impl Handle {
    /// Scrolls to the end of the logs and follows new entries.
    fn latest(self) {
        self.follows.set_value(true);
        app().touch();
    }

    fn scrolled(self) {
        if let Some(scroller) = self.scroller.get_untracked() {
            let end = scroller.scroll_width() - scroller.client_width();
            // The end may have moved since the page scrolled there. Only a step back comes from a person.
            let at_end = if self.follows.get_value() {
                end.min(self.placed.get_value())
            } else {
                end
            };
            let follows = scroller.scroll_left() >= at_end - 4;
            if follows != self.follows.get_value() {
                self.follows.set_value(follows);
            }
        }
        app().touch();
    }

    fn click(self, event: &MouseEvent) {
        let (Some(scroller), Some(canvas)) = (self.scroller.get_untracked(), self.canvas.get_untracked()) else {
            return;
        };
        let app = app();
        let model = app.shown();
        let (x, y) = (f64::from(event.offset_x()), f64::from(event.offset_y()));
        let span = Span::of(&model);
        let offset = self.offset_px(&scroller, &canvas, span);
        let Some(node) = model
            .nodes()
            .nth(((y - TOP) / row_px()).max(0.0) as usize)
            .filter(|_| y >= TOP)
        else {
            return;
        };
        let index = LogIndex(span.first + ((x - LEFT + offset).max(0.0) / column_px()) as u64 + 1);
        let chosen = if x < LEFT {
            Selection::Node(node.id)
        } else if index <= node.last_index() {
            // The timeline highlights the entry's way through the nodes.
            app.request(Request::View(ViewRequest::Light(index)));
            Selection::Entry(node.id, index)
        } else {
            Selection::Leader
        };
        drop(model);
        app.select(chosen);
    }

    /// Returns the keys in the glossary for a place of the picture.
    fn words_at(self, x: f64, y: f64) -> Option<Vec<&'static str>> {
        if y < TOP {
            return Some(vec![words::INDEX]);
        }
        let (id, entry) = self.cell_at(x, y)?;
        let app = app();
        let model = app.shown();
        let node = model.node(id)?;
        Some(entry.map_or(vec![words::node(node)], |(index, part)| {
            words::in_log(&model, node, index, part)
        }))
    }

    /// Returns the question about the value at a place of the picture.
    fn question_at(self, x: f64, y: f64) -> Option<String> {
        let (id, entry) = self.cell_at(x, y).filter(|_| y >= TOP)?;
        let Some((index, _)) = entry else {
            return Some(why::of_node("role", Some(id)));
        };
        Some(match self.words_at(x, y)?[..] {
            ["next" | "match"] => why::of_next_index(None, id),
            ["commit-index"] => why::of_node("commitIndex", Some(id)),
            _ => why::of_entry(app().shown().node(id)?, index),
        })
    }

    /// Returns the node of the row at a place of the picture, and the part of an entry there.
    fn cell_at(self, x: f64, y: f64) -> Option<(NodeId, Option<(LogIndex, EntryPart)>)> {
        /// The width and the height in which the pointer is on a triangle.
        const TRIANGLE: (f64, f64) = (13.0, 8.0);
        let (scroller, canvas) = (self.scroller.get_untracked()?, self.canvas.get_untracked()?);
        let app = app();
        let model = app.shown();
        let node = model.nodes().nth(((y - TOP) / row_px()) as usize)?;
        if x < LEFT {
            return Some((node.id, None));
        }
        let span = Span::of(&model);
        let along = x - LEFT + self.offset_px(&scroller, &canvas, span);
        let is_low = (y - TOP) % row_px() >= row_px() - TRIANGLE.1;
        let part = match along % column_px() {
            inside if inside >= cell_px() - 1.0 => EntryPart::RightEdge,
            inside if is_low && inside >= cell_px() - TRIANGLE.0 => EntryPart::BottomRight,
            inside if is_low && inside <= TRIANGLE.0 => EntryPart::BottomLeft,
            _ if is_low => EntryPart::Bottom,
            _ => EntryPart::Middle,
        };
        let index = LogIndex(span.first + (along / column_px()) as u64 + 1);
        Some((node.id, Some((index, part))))
    }

    /// Returns how far the entries are scrolled, in pixels.
    fn offset_px(self, scroller: &HtmlElement, canvas: &HtmlCanvasElement, span: Span) -> f64 {
        let view = f64::from(canvas.client_width());
        let most = (content_px(span) - view).max(0.0);
        let room = spacer_px(span) - view;
        // While the page follows the newest entry, that entry is visible, even if the browser has not updated the width
        // yet.
        if self.follows.get_value() || room <= 0.0 {
            return most;
        }
        (f64::from(scroller.scroll_left()) / room).min(1.0) * most
    }

    fn paint(self) {
        let (Some(scroller), Some(canvas)) = (self.scroller.get_untracked(), self.canvas.get_untracked()) else {
            return;
        };
        let app = app();
        if self.follows.get_value() {
            let end = scroller.scroll_width() - scroller.client_width();
            if scroller.scroll_left() < end {
                scroller.set_scroll_left(end);
            }
            // The browser scrolls back by itself when the logs become shorter.
            self.placed.set_value(scroller.scroll_left());
        }
        let next = Drawn {
            scroll_left: scroller.scroll_left(),
            size: (scroller.client_width(), scroller.client_height()),
            theme: canvas::theme(),
            changes: app.signals.changes.get_untracked(),
            selected: match app.signals.selected.get_untracked() {
                Selection::Entry(_, index) => Some(index),
                _ => asking::questions().meant.with_untracked(|cells| Some(cells.first()?.1)),
            },
        };
        if self.drawn.with_value(|drawn| *drawn == next) {
            return;
        }
        let model = app.shown();
        let height = TOP + model.nodes().count() as f64 * row_px() + 4.0;
        let style = HtmlElement::style(&canvas);
        let _ = style.set_property("width", &format!("{}px", next.size.0));
        let _ = style.set_property("height", &format!("{height}px"));
        let Some((context, width, _)) = canvas::ready(&canvas) else {
            return;
        };
        let palette = Palette::read();
        let span = Span::of(&model);
        let painter = Painter {
            context: &context,
            palette: &palette,
            width,
            offset: self.offset_px(&scroller, &canvas, span),
            span,
            selected: next.selected,
            has_repeats: Cell::new(false),
        };
        painter.paint(&model);
        if self.has_repeats.get_untracked() != painter.has_repeats.get() {
            self.has_repeats.set(painter.has_repeats.get());
        }
        self.drawn.set_value(next);
    }
}

/// The entries that have a column, counted from 0: from `first` to before `end`.
#[derive(Clone, Copy, PartialEq)]
struct Span {
    first: u64,
    end: u64,
}

impl Span {
    /// Returns all entries that are in any log, and one column before them if a snapshot replaces earlier ones.
    fn of(model: &Cluster) -> Span {
        let first = model
            .members_only()
            .map(|node| node.snapshot_index.0)
            .min()
            .unwrap_or(0);
        let end = model.nodes().map(|node| node.last_index().0).max().unwrap_or(0);
        Span {
            first: first.saturating_sub(1),
            end,
        }
    }
}

/// Returns the width of all entries together.
fn content_px(span: Span) -> f64 {
    LEFT + (span.end - span.first) as f64 * column_px() + 10.0
}

/// Returns the width of the element that scrolls.
fn spacer_px(span: Span) -> f64 {
    content_px(span).min(SCROLL_PX_MAX)
}
