//! The logs of all nodes side by side: a column for each entry, a row for each node. Only the visible part is drawn.

use std::cell::Cell;

use cluster::host::Status;
use leptos::html::{Canvas, Div};
use leptos::prelude::*;
use raft_core::{LogIndex, NodeId, Role};
use trace::protocol::{Request, ViewRequest};
use web_sys::{CanvasRenderingContext2d, Event, HtmlCanvasElement, HtmlElement, MouseEvent};

use super::canvas::{self, Palette, dashes};
use super::glossary::{self, Spot};
use super::log_terms::{self, TermsButton, cell_height, cell_px, column_px, row_px, scale};
use super::why::WhyNot;
use super::widgets;
use crate::control::app::app;
use crate::control::language::translated;
use crate::state::cluster::{Cluster, EntryMark, Node};
use crate::state::entry::{is_in_snapshot, short, summary, write_of};
use crate::state::selection::Selection;
use crate::state::words::{self, Part};

/// The width of the node names.
const LEFT: f64 = 88.0;
/// The top of the first node's row.
const TOP: f64 = 22.0;
/// The opacity of a committed entry on a node that does not know this.
const PALE: f64 = 0.15;
/// The most characters of an entry at normal size. Longer texts are drawn smaller.
const LETTERS: usize = 9;
const FONT: &str = "11px ui-monospace, 'DejaVu Sans Mono', monospace";
const SMALL: &str = "9px ui-monospace, 'DejaVu Sans Mono', monospace";
/// The only font of the simple layout. Its narrow letters let whole commands fit an entry.
const PLAIN: &str = "11px system-ui, sans-serif";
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
        let keys = handle.words_at((x - area.left()) / scale(), (y - area.top()) / scale())?;
        Some(Spot {
            x,
            ..Spot::beside(&keys.join(" "), area)
        })
    });
    let width = widgets::text(|app| format!("{}px", spacer_px(Span::of(&app.shown())) as u64));
    let follows = widgets::flag(move |_| handle.follows.get_value());
    view! {
        <section class="logs" aria-label="Logs">
            <h2>
                "Logs"
                <span class="signs">
                    <span data-word="committed"><i class="full"></i>"committed "</span>
                    <span data-word="uncommitted"><i class="coming"></i>"not yet "</span>
                    <span data-word="writing"><i class="writing"></i>"being written "</span>
                    <span data-word="match"><b>"▴"</b>"match "</span>
                    <span data-word="next"><b>"▵"</b>"next "</span>
                    <span data-word="repeat" hidden=widgets::flag(move |_| !handle.has_repeats.get())><b class="again">"2"</b>"sent again, counts once"</span>
                </span>
                <span class="grow"></span>
                <button hidden=follows on:click=widgets::act(move || handle.latest())>"latest"</button>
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
            <p class="log-key">
                <span data-word="no-op">"no-op: a new leader's first, empty entry"</span>
                <span data-word="session">"new client: a client introduces itself"</span>
            </p>
            <WhyNot />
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
        let (x, y) = (
            f64::from(event.offset_x()) / scale(),
            f64::from(event.offset_y()) / scale(),
        );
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
        /// The width and the height in which the pointer is on a triangle.
        const TRIANGLE: (f64, f64) = (13.0, 8.0);
        if y < TOP {
            return Some(vec![words::INDEX]);
        }
        let (scroller, canvas) = (self.scroller.get_untracked()?, self.canvas.get_untracked()?);
        let app = app();
        let model = app.shown();
        let node = model.nodes().nth(((y - TOP) / row_px()) as usize)?;
        if x < LEFT {
            return Some(vec![words::node(node)]);
        }
        let span = Span::of(&model);
        let along = x - LEFT + self.offset_px(&scroller, &canvas, span);
        let is_low = (y - TOP) % row_px() >= row_px() - TRIANGLE.1;
        let has_triangles = is_low && !app.is_simple();
        let part = match along % column_px() {
            inside if inside >= cell_px() - 1.0 => Part::RightEdge,
            inside if has_triangles && inside >= cell_px() - TRIANGLE.0 => Part::BottomRight,
            inside if has_triangles && inside <= TRIANGLE.0 => Part::BottomLeft,
            _ if is_low => Part::Bottom,
            _ => Part::Middle,
        };
        Some(words::in_log(
            &model,
            node,
            LogIndex(span.first + (along / column_px()) as u64 + 1),
            part,
        ))
    }

    /// Returns how far the entries are scrolled, in pixels.
    fn offset_px(self, scroller: &HtmlElement, canvas: &HtmlCanvasElement, span: Span) -> f64 {
        let view = f64::from(canvas.client_width());
        let most = (content_px(span) - view / scale()).max(0.0);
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
                _ => None,
            },
        };
        if self.drawn.with_value(|drawn| *drawn == next) {
            return;
        }
        let model = app.shown();
        let height = (TOP + model.nodes().count() as f64 * row_px() + 4.0) * scale();
        let style = HtmlElement::style(&canvas);
        let _ = style.set_property("width", &format!("{}px", next.size.0));
        let _ = style.set_property("height", &format!("{height}px"));
        let Some((context, width, _)) = canvas::ready(&canvas) else {
            return;
        };
        let _ = context.scale(scale(), scale());
        let width = width / scale();
        let palette = Palette::read();
        let span = Span::of(&model);
        let painter = Painter {
            context: &context,
            palette: &palette,
            width,
            offset: self.offset_px(&scroller, &canvas, span),
            span,
            selected: next.selected,
            is_simple: app.is_simple(),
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
    (content_px(span) * scale()).min(SCROLL_PX_MAX)
}

struct Painter<'a> {
    context: &'a CanvasRenderingContext2d,
    palette: &'a Palette,
    width: f64,
    offset: f64,
    span: Span,
    selected: Option<LogIndex>,
    is_simple: bool,
    has_repeats: Cell<bool>,
}

impl Painter<'_> {
    fn set_font(&self, in_workbench: &str) {
        self.context.set_font(if self.is_simple { PLAIN } else { in_workbench });
    }

    fn paint(&self, model: &Cluster) {
        let first = self.span.first + (self.offset / column_px()).floor() as u64;
        let last = self.span.first + ((self.offset + self.width - LEFT) / column_px()).ceil().max(0.0) as u64;
        self.context.set_text_baseline("middle");
        self.names(model);
        self.context.save();
        self.context.begin_path();
        self.context.rect(LEFT, 0.0, (self.width - LEFT).max(0.0), 4_000.0);
        self.context.clip();
        self.set_font(FONT);
        self.context.set_fill_style_str(&self.palette.accent);
        if let Some(index) = self.selected {
            self.context.set_global_alpha(0.14);
            let height = TOP + model.nodes().count() as f64 * row_px();
            self.context
                .fill_rect(self.x(index.0 - 1) - 2.0, 2.0, cell_px() + 4.0, height);
            self.context.set_global_alpha(1.0);
        }
        self.context.set_fill_style_str(&self.palette.faint);
        for place in first..last.min(self.span.end) {
            let _ =
                self.context
                    .fill_text_with_max_width(&(place + 1).to_string(), self.x(place) + 1.0, 11.0, cell_px());
        }
        self.context.set_text_align("center");
        for (row, node) in model.nodes().enumerate() {
            self.log(model, node, TOP + row as f64 * row_px(), first, last);
        }
        self.context.set_text_align("left");
        self.commits(model);
        if !self.is_simple {
            self.positions(model);
        }
        self.context.restore();
    }

    fn x(&self, place: u64) -> f64 {
        LEFT + (place as f64 - self.span.first as f64) * column_px() - self.offset
    }

    fn names(&self, model: &Cluster) {
        let context = self.context;
        for (row, node) in model.nodes().enumerate() {
            let y = TOP + row as f64 * row_px() + cell_height() / 2.0;
            self.badge(
                node.id,
                node.role().filter(|_| !node.is_removed()),
                self.palette.term(node.term()),
                y,
            );
            let leads = node.role() == Some(Role::Leader);
            context.set_font(if leads {
                "650 11px system-ui, sans-serif"
            } else {
                "11px system-ui, sans-serif"
            });
            context.set_fill_style_str(if leads { &self.palette.ink } else { &self.palette.dim });
            let role = if node.role().is_some() || node.is_removed() {
                node.role_name()
            } else {
                "disk only"
            };
            let _ = context.fill_text_with_max_width(&translated(role), 31.0, y + 0.5, LEFT - 33.0);
        }
        if self.span.end == 0 {
            let _ = self.context.fill_text(&translated("The logs are empty."), LEFT, 11.0);
        }
    }

    /// Draws a node's number in the same shape as on the ring: filled for a leader, dashed for a node that is down.
    fn badge(&self, id: NodeId, role: Option<Role>, colour: &str, y: f64) {
        let context = self.context;
        context.begin_path();
        let _ = context.arc(18.0, y, (row_px() / 2.0 - 1.5).min(8.5), 0.0, std::f64::consts::TAU);
        context.set_line_width(1.4);
        context.set_stroke_style_str(if role.is_some() { colour } else { &self.palette.faint });
        context.set_fill_style_str(colour);
        if role == Some(Role::Leader) {
            context.fill();
        }
        dashes(context, if role.is_some() { &[] } else { &[3.0, 2.0] });
        context.stroke();
        dashes(context, &[]);
        context.set_fill_style_str(match role {
            Some(Role::Leader) => &self.palette.panel,
            Some(_) => colour,
            None => &self.palette.faint,
        });
        self.set_font("650 10px system-ui, sans-serif");
        context.set_text_align("center");
        let _ = context.fill_text(&id.0.to_string(), 18.0, y + 0.5);
        context.set_text_align("left");
    }

    /// Draws a green line after the last entry that each node knows to be committed.
    fn commits(&self, model: &Cluster) {
        let context = self.context;
        context.set_stroke_style_str(&self.palette.ok);
        context.set_line_width(2.0);
        context.begin_path();
        for (row, node) in model.nodes().enumerate().filter(|(_, node)| node.is_up()) {
            let commit = node.status.as_ref().map_or(0, |status| status.commit_index.0);
            if commit > self.span.first {
                let (x, y) = (
                    self.x(commit) - (column_px() - cell_px()) / 2.0,
                    TOP + row as f64 * row_px(),
                );
                context.move_to(x, y - 2.0);
                context.line_to(x, y + row_px() - 2.0);
            }
        }
        context.stroke();
    }

    fn log(&self, model: &Cluster, node: &Node, y: f64, first: u64, last: u64) {
        let writes: Vec<_> = node.log.iter().map(write_of).collect();
        self.context.set_line_width(1.4);
        let base = node.snapshot_index.0;
        if first < base {
            self.snapshot(node, y);
        }
        let (skipped, end) = (first.saturating_sub(base), last.saturating_sub(base));
        for (place, entry) in (base..).zip(&node.log).take(end as usize).skip(skipped as usize) {
            let (x, index) = (self.x(place), place + 1);
            let colour = self.palette.term(entry.term);
            // Terms take turns with five colours, so a bar separates two that have the same.
            let before = node.entry(LogIndex(place)).map(|before| before.term);
            if before.is_some_and(|term| term != entry.term && self.palette.term(term) == colour) {
                self.context.set_fill_style_str(&self.palette.ink);
                self.context.fill_rect(x - 2.5, y - 2.0, 2.0, cell_height() + 4.0);
            }
            self.context.begin_path();
            let mark = model.mark(node, LogIndex(index)).unwrap_or(EntryMark::Undecided);
            if let EntryMark::Applied | EntryMark::Committed = mark {
                let _ = self.context.round_rect_with_f64(x, y, cell_px(), cell_height(), 4.0);
                self.context.set_fill_style_str(colour);
                self.context.fill();
                if mark == EntryMark::Applied {
                    self.context.set_fill_style_str(&self.palette.panel);
                    self.context.set_global_alpha(0.55);
                    self.context
                        .fill_rect(x + 2.0, y + cell_height() - 3.0, cell_px() - 4.0, 1.5);
                    self.context.set_global_alpha(1.0);
                }
                self.context.set_fill_style_str(&self.palette.panel);
            } else if let EntryMark::CommittedUnawares | EntryMark::Undecided = mark {
                let colour = if mark == EntryMark::Undecided {
                    &self.palette.dim
                } else {
                    colour
                };
                let _ = self.context.round_rect_with_f64(x, y, cell_px(), cell_height(), 4.0);
                self.context.set_fill_style_str(colour);
                self.context.set_global_alpha(PALE);
                self.context.fill();
                self.context.set_global_alpha(1.0);
            } else {
                let _ = self
                    .context
                    .round_rect_with_f64(x + 0.7, y + 0.7, cell_px() - 1.4, cell_height() - 1.4, 4.0);
                dashes(
                    self.context,
                    if mark == EntryMark::Unflushed {
                        &[1.5, 2.0]
                    } else {
                        &[4.0, 3.0]
                    },
                );
                self.context.set_stroke_style_str(colour);
                self.context.stroke();
                dashes(self.context, &[]);
                self.context.set_fill_style_str(colour);
            }
            // A frame marks the configuration in force.
            if node
                .status
                .as_ref()
                .is_some_and(|status| status.configuration_index.0 == index)
            {
                self.context.set_stroke_style_str(&self.palette.ink);
                self.context
                    .stroke_rect(x - 1.0, y - 1.0, cell_px() + 2.0, cell_height() + 2.0);
            }
            let write = &writes[(place - base) as usize];
            let is_repeat = write.is_some() && writes[..(place - base) as usize].contains(write);
            let text = if log_terms::are_shown() {
                entry.term.0.to_string()
            } else {
                translated(&short(entry))
            };
            let small = is_repeat || text.chars().count() > LETTERS;
            if small {
                self.set_font(SMALL);
            }
            let middle = x + cell_px() / 2.0 - if is_repeat { 5.0 } else { 0.0 };
            let room = cell_px() - if is_repeat { 14.0 } else { 4.0 };
            let _ = self
                .context
                .fill_text_with_max_width(&text, middle, y + cell_height() / 2.0, room);
            if small {
                self.set_font(FONT);
            }
            if is_repeat {
                self.has_repeats.set(true);
                self.repeat(x + cell_px() - 4.0, y + 3.0);
            }
        }
    }

    /// Draws a small 2: the client got no answer and sent this write again.
    fn repeat(&self, x: f64, y: f64) {
        let context = self.context;
        context.begin_path();
        let _ = context.arc(x, y, 5.5, 0.0, std::f64::consts::TAU);
        context.set_fill_style_str(&self.palette.ink);
        context.fill();
        context.set_fill_style_str(&self.palette.panel);
        self.set_font(SMALL);
        let _ = context.fill_text("2", x, y + 0.5);
        self.set_font(FONT);
    }

    /// Draws the entries before the first one of a node's log as one bar.
    fn snapshot(&self, node: &Node, y: f64) {
        let base = node.snapshot_index.0;
        let (left, end) = (
            self.x(self.span.first).max(LEFT),
            self.x(base) - column_px() + cell_px(),
        );
        let width = end - left;
        self.context.begin_path();
        let _ = self
            .context
            .round_rect_with_f64(left, y, width.max(0.0), cell_height(), 4.0);
        self.context.set_fill_style_str(&self.palette.line);
        self.context.fill();
        self.context.set_fill_style_str(&self.palette.ink);
        let text = if width < 2.0 * cell_px() || !is_in_snapshot(node, node.snapshot_index) {
            format!("1–{base}")
        } else {
            translated(&format!("snapshot of 1–{base}"))
        };
        self.set_font(SMALL);
        let middle = left + width.min(self.width - left) / 2.0;
        let _ = self.context.fill_text(&text, middle, y + cell_height() / 2.0);
        self.set_font(FONT);
    }

    /// Draws what the leader knows of each follower: a filled triangle below the last entry that matches, an empty one
    /// below the entry that it sends next.
    fn positions(&self, model: &Cluster) {
        let Some(Status { progress, .. }) = model.leader().and_then(|leader| leader.status.as_ref()) else {
            return;
        };
        self.context.set_fill_style_str(&self.palette.ink);
        self.context.set_stroke_style_str(&self.palette.ink);
        self.context.set_line_width(1.0);
        for (row, node) in model.nodes().enumerate() {
            let Some(known) = progress.iter().find(|progress| progress.id == node.id) else {
                continue;
            };
            let y = TOP + row as f64 * row_px() + cell_height() - 1.0;
            let matched = self.x(known.match_index.0) - 3.0 - 6.0;
            let next = self.x(known.next_index.0.saturating_sub(1)) + 6.0;
            for (x, full) in [(matched, true), (next, false)] {
                if x < LEFT || x > self.width {
                    continue;
                }
                self.context.begin_path();
                self.context.move_to(x - 4.0, y + 5.0);
                self.context.line_to(x, y);
                self.context.line_to(x + 4.0, y + 5.0);
                self.context.close_path();
                if full {
                    self.context.fill();
                } else {
                    self.context.set_fill_style_str(&self.palette.panel);
                    self.context.fill();
                    self.context.stroke();
                    self.context.set_fill_style_str(&self.palette.ink);
                }
            }
        }
    }
}
