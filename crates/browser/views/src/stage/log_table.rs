//! The table of the logs: a row for each node, with its copy of the queue at the end.

use std::ops::RangeInclusive;

use leptos::html::{Div, Span};
use leptos::prelude::*;
use model::Command;
use model::state::folds::Part;
use model::state::glossary::words;
use model::state::inside::selection::Selection;
use model::state::logs::entry::summary;
use model::state::questions;
use model::state::stage::log_table::{self, Cell, Content, Detail, log_table_showing};
use page_protocol::{Area, Request, ViewRequest};
use raft_core::{LogIndex, NodeId, Role, Term};
use shell::host::{model, send};
use shell::signals::signals;
use story::cluster::Node;
use wasm_bindgen::JsCast;

use super::log_tools::{self, Scroll};
use crate::cards;
use crate::common::screen::{Screen, Source};
use crate::common::widgets::{self, Flag, Item, Text, flag, item, list, text};
use crate::common::{canvas, log_terms};
use crate::queue::queue_box::item_views;
use crate::ring::geometry::DRAWN_MAX;

/// The number of items that a node shows.
const PLACES: usize = 3;
/// The height of the line of the terms, in the unit of the table's widths. The style sheet sets it.
const TERMS_HEIGHT: i32 = 15;
/// Below this width, a heading has no room for a number.
const NUMBER_WIDTH_MIN: u32 = 14;
/// The most letters of a given name for which a row has room.
const NAME_LETTERS_MAX: usize = 8;

type Table = Memo<log_table::LogTable>;

/// The table.
#[component]
pub fn LogTable(source: Source) -> impl IntoView {
    let is_shown = |screen: &Screen| screen.is_unfolded(Part::Logs) || screen.cluster.nodes().count() <= DRAWN_MAX;
    let (detail, scroll) = (Memo::new(move |_| source.read(detail_of)), Scroll::default());
    let (terms, room) = (NodeRef::<Span>::new(), RwSignal::new(0));
    terms.on_load(|terms| canvas::watch_size(&terms));
    source.on_frame(Box::new(move || {
        if let Some(terms) = terms.get_untracked().filter(|_| source.peek(is_shown)) {
            let width = (terms.client_width() * TERMS_HEIGHT / terms.client_height().max(1)) as u32;
            if room.get_untracked() != width {
                room.set(width);
            }
        }
    }));
    let scroller = NodeRef::<Div>::new();
    follow_lit_row(source, scroller);
    let table = Memo::new(move |_| {
        source.read(|screen| {
            if screen.is_unfolded(Part::Logs) && scroll.has_left_end() {
                log_table::log_table_until(screen.cluster, room.get(), detail.get(), scroll.until())
            } else if is_shown(screen) {
                log_table_showing(
                    screen.cluster,
                    room.get(),
                    detail.get(),
                    screen.marked_entry().map(|(index, _)| index),
                )
            } else {
                log_table::LogTable::default()
            }
        })
    });
    if source.is_page() {
        follow_card(table, scroll);
    }
    let headings = list(Box::new(move || table.read().terms.iter().enumerate().map(heading).collect()));
    let indexes = list(Box::new(move || {
        let number = |&(index, width): &(LogIndex, u32)| {
            item(
                format!("{index} {width}"),
                move || view! { <span style:--w=width.to_string()>{index.to_string()}</span> },
            )
        };
        table.read().indexes.iter().map(number).collect()
    }));
    let rows = list(Box::new(move || {
        let ids: Vec<NodeId> = table.read().rows.iter().map(|row| row.id).collect();
        ids.into_iter().map(|id| item(id.0.to_string(), move || row(source, table, scroll, id))).collect()
    }));
    let is_early =
        move |screen: &Screen| detail.get() == Detail::Plain && screen.page().is_some_and(|page| page.is_untouched());
    view! {
        <section class="log-table" data-terms=flag(move |_| detail.get() == Detail::Terms) aria-label="Each node’s log" tabindex="-1" data-marks="log entry no-op session snapshot configuration" style:--fold=text(move |_| table.read().fold_width.to_string())
            style:--name=source.text(name_width)>
            <div class="log-head">
                <h3>"Each node’s log"</h3>
                {source.is_page().then(log_tools::buttons)}
            </div>
            <p class="sr-only">{source.text(|screen| if screen.is_unfolded(Part::Logs) { summary(screen.cluster) } else { String::new() })}</p>
            <div class="log-row terms" aria-hidden="true">
                <b>"term"</b><span class="entries" node_ref=terms>{headings}</span>
                <span class="progress"><span data-word="match">"match"</span><span data-word="next">"next"</span></span>
                <span class="own-queue" hidden=source.flag(|screen| screen.queue().is_none())>"its queue"</span>
            </div>
            <div class="log-row terms indexes" aria-hidden="true" hidden=flag(move |_| detail.get() == Detail::Plain)>
                <b>"#"</b><span class="entries">{indexes}</span>
            </div>
            <div class="log-rows" node_ref=scroller tabindex=source.text(|screen| if screen.is_unfolded(Part::Logs) { "0" } else { "-1" }.to_owned()) role="group" aria-label="Logs"
                on:wheel=widgets::on(move |event| if source.is_page() { scroll.turn(&event) })>{rows}</div>
            <div class="log-foot">
                <p class="log-key" hidden=source.flag(is_early)>
                    <span data-word="committed"><i class="firm"></i>"committed"</span><span data-word="uncommitted"><i></i>{source.text(outline_meaning)}</span>
                    <span data-word="term">"numbers: terms"</span><span class="of-badges" data-word="term"><i class="badge"></i>"its term"</span><span data-word="snapshot"><i class="snapshot"></i>"snapshot"</span>
                    <span data-word="configuration"><i class="new-members"></i>"members"</span><span data-word="no-op"><i class="no-op"></i>"new leader"</span>
                    <span data-word="session"><i class="set-up"></i>"bookkeeping"</span><span data-word="writing"><i class="unflushed"></i>"writing"</span>
                </p>
                {source.is_page().then(|| log_tools::slider(scroll))}
            </div>
        </section>
    }
}

/// Returns what an outlined entry means. A crashed node has forgotten which entries are committed.
fn outline_meaning(screen: &Screen) -> String {
    if screen.cluster.members_only().all(Node::is_up) { "not yet" } else { "maybe not" }.to_owned()
}

/// Returns the room for the names that a person has typed, in letters.
fn name_width(screen: &Screen) -> String {
    let letters = screen.given_names().iter().map(|name| name.chars().count().min(NAME_LETTERS_MAX) + 1);
    letters.max().unwrap_or(0).to_string()
}

fn detail_of(screen: &Screen) -> Detail {
    let (area, is_unfolded) = (screen.lesson(|view| view.lights.area), screen.is_unfolded(Part::Logs));
    match area {
        _ if is_unfolded && log_terms::are_shown() => Detail::Terms,
        _ if is_unfolded => Detail::Words,
        Some(Some(Area::Terms)) => Detail::Terms,
        None if !screen.given_names().is_empty() => Detail::Terms,
        Some(_) => Detail::Indexes,
        // A card names entries by their indexes.
        None if screen.page().is_some() && cards::is_card_open() => Detail::Indexes,
        None => Detail::Plain,
    }
}

/// Scrolls to the entry of a card if that is out of view, and back to the end when another run is shown.
fn follow_card(table: Table, scroll: Scroll) {
    Effect::new(move || {
        if let Selection::Entry(_, index) = signals().selected.get()
            && model().is_unfolded(Part::Logs)
            && !model().shows_lesson()
            && table.read_untracked().indexes.iter().all(|(shown, _)| *shown != index)
        {
            scroll.go_to(index);
        }
    });
    let run = Memo::new(|_| Source::Page.read(|_| model().shown_run()));
    Effect::new(move || run.with(|_| scroll.follow_newest()));
}

/// Scrolls the lit row into view when another is lit, or the room changes. In between, a person can scroll freely.
fn follow_lit_row(source: Source, scroller: NodeRef<Div>) {
    scroller.on_load(|rows| canvas::watch_size(&rows));
    let followed = std::cell::Cell::new(None);
    source.on_frame(Box::new(move || {
        let lit = source.peek(|screen| screen.lit_node()).zip(scroller.get_untracked());
        let place = lit.and_then(|(id, rows)| {
            let row: web_sys::HtmlElement =
                rows.query_selector(&format!("[data-copy='{}']", id.0)).ok()??.unchecked_into();
            Some((row.offset_top(), row.offset_height(), rows.client_height()))
        });
        if followed.replace(place) != place
            && let Some(((top, height, room), rows)) = place.zip(scroller.get_untracked())
        {
            rows.set_scroll_top(rows.scroll_top().max(top + height - room).min(top));
        }
    }));
}

fn heading((position, &(term, width)): (usize, &(Option<Term>, u32))) -> Item {
    item(format!("{position} {width} {term:?}"), move || {
        let name = term.filter(|_| width >= NUMBER_WIDTH_MIN).map(|term| {
            view! { <u style:--c=canvas::term_variable(term)>{term.0.to_string()}</u> }
        });
        view! { <span style:--w=width.to_string()>{name}</span> }
    })
}

fn row(source: Source, table: Table, scroll: Scroll, id: NodeId) -> impl IntoView {
    let follow = move |look: fn(&Screen, &Node, &log_table::Row) -> Vec<Item>| {
        list(Box::new(move || {
            source.read(|screen| {
                let table = table.read();
                let both = screen.cluster.node(id).zip(table.rows.iter().find(|row| row.id == id));
                both.map(|(node, row)| look(screen, node, row)).unwrap_or_default()
            })
        }))
    };
    let class = source.text(move |screen| {
        let state = match screen.cluster.node(id) {
            Some(node) if node.role() == Some(Role::Leader) => " leads",
            Some(node) if node.runs() => "",
            _ => " down",
        };
        let lit = if screen.lit_node() == Some(id) { " lit" } else { "" };
        ["log-row", state, lit].concat()
    });
    let question: Text = Box::new(move || source.read(|screen| newest_item(screen, id)));
    view! {
        <div
            class=class
            role="group"
            aria-label=format!("Copy of {id}")
            data-copy=id.0.to_string()
            on:click=widgets::on(move |event| {
                if source.is_page() {
                    open_card(id, scroll, &event)
                }
            })
        >
            <b aria-hidden="true">
                {id.0.to_string()}<small data-own-text="">{source.text(move |screen| screen.given_name(id))}</small>
            </b>
            <span class="entries" role="img" aria-label=source.text(move |screen| describe_log(screen, id))>
                {follow(entries)}
            </span>
            {source.is_page().then(|| log_tools::progress(id))}
            <span class="own-queue" data-why=question>
                {follow(own_items)}
            </span>
        </div>
    }
}

fn entries(screen: &Screen, node: &Node, row: &log_table::Row) -> Vec<Item> {
    let of_lesson = screen.lesson(|view| view.lights.entry).flatten();
    let of_lesson = of_lesson.and_then(|(id, index)| Some((index, Some(screen.cluster.node(id)?.entry(index)?.term))));
    let (id, (base, taken)) = (node.id, row.snapshot.unwrap_or_default());
    let snapshot = row.snapshot.map(|(_, width)| item(format!("snapshot {base} {width}"), move || {
        let word = if width >= log_table::SNAPSHOT_WORD_WIDTH { "snapshot" } else { "▣" };
        view! { <i class="snapshot" title=format!("A snapshot replaces entries 1 to {base}") data-index=base.to_string() data-meant=is_meant(id, 1..=base.0) style:--w=width.to_string()>{word}</i> }
    }));
    let (last, count) = (row.folded, row.folded.saturating_sub(base.0));
    let fold = (count > 0).then(|| item(format!("+{count} {last} {taken}"), move || {
        view! { <i class="earlier" title="Earlier entries" data-index=last.to_string() data-meant=is_meant(id, base.0 + 1..=last) style:--taken=taken.to_string()>{format!("+{count}")}</i> }
    }));
    let cells = row
        .cells
        .iter()
        .filter(|it| it.index > base)
        .map(|it| cell(screen, node, it, of_lesson == Some((it.index, it.term))));
    snapshot.into_iter().chain(fold).chain(cells).collect()
}

/// Returns whether the open card points at one of these entries of a node.
fn is_meant(id: NodeId, indexes: RangeInclusive<u64>) -> Flag {
    Box::new(move || cards::meant().read().iter().any(|(node, index)| *node == id && indexes.contains(&index.0)))
}

/// Opens the card of the entry that was clicked, or else that of its node. The number of earlier entries leads to these.
fn open_card(id: NodeId, scroll: Scroll, event: &web_sys::MouseEvent) {
    let index =
        event_target::<web_sys::Element>(event).get_attribute("data-index").and_then(|index| index.parse().ok());
    if let Some(index) = index.filter(|_| event_target::<web_sys::Element>(event).class_list().contains("earlier")) {
        send(Command::Unfold(Part::Logs));
        return scroll.go_to(LogIndex(index));
    }
    if let Some(index) = index.filter(|_| model().is_unfolded(Part::Timeline)) {
        // The timeline lights the entry's way through the nodes.
        send(Request::View(ViewRequest::Light(LogIndex(index))));
    }
    cards::open_card(index.map_or(Selection::Node(id), |index| Selection::Entry(id, LogIndex(index))));
}

/// Returns the items of a node's queue. A crashed node has none, because queues are only in its memory.
fn own_items(screen: &Screen, node: &Node, _: &log_table::Row) -> Vec<Item> {
    let qid = screen.queue().map(|queue| queue.qid).filter(|_| node.is_up());
    let own = node.queues.queues.iter().find(|queue| Some(queue.qid) == qid);
    item_views(own, Some(node.id), PLACES)
}

/// Returns the question for the free space in a node's copy of the queue: why it has the newest item, or lacks it.
fn newest_item(screen: &Screen, id: NodeId) -> String {
    let newest = screen.queue().and_then(|queue| Some((*queue.items.last()?, queue.qid)));
    newest.map_or_else(
        || questions::of_node("commitIndex", Some(id)),
        |(item, queue)| questions::of_item(item, queue, Some(id)),
    )
}

fn describe_log(screen: &Screen, id: NodeId) -> String {
    let last = screen.cluster.node(id).map(Node::last_index).unwrap_or_default();
    format!("Entries in its log: {last}")
}

fn cell(screen: &Screen, node: &Node, cell: &Cell, is_lit: bool) -> Item {
    let term = cell.term.unwrap_or_default().0.to_string();
    let (kind, sign) = match &cell.content {
        Content::Term(_) => ("", &*term),
        Content::InSnapshot => ("replaced", ""),
        Content::SetUp => ("set-up", ""),
        Content::NoOp => ("no-op", ""),
        Content::Word(word) => ("worded", &**word),
        Content::Members | Content::NewDisk => ("new-members", ""),
        Content::Repeat(sign) => ("sent-again", &**sign),
        Content::Write(sign) => ("", &**sign),
    };
    let lost = screen.dare().and_then(|dare| dare.lost_entry);
    let marks = [
        (lost.is_some_and(|(index, term)| index == cell.index && Some(term) != cell.term), "harmed"),
        (cell.is_committed, "firm"),
        (cell.is_unflushed, "unflushed"),
        (is_lit, "lit"),
        (screen.marked_entry().is_some_and(|(index, nodes)| index == cell.index && nodes.contains(&node.id)), "marked"),
        (node.status.as_ref().is_some_and(|status| status.configuration_index == cell.index), "in-force"),
        (true, kind),
    ];
    let class = marks.map(|(is_so, name)| if is_so { name } else { "" }).join(" ");
    let colour = cell.term.map_or_else(|| "var(--faint)".to_owned(), canvas::term_variable);
    let (question, sign, width) = (questions::of_entry(node, cell.index), sign.to_owned(), cell.width);
    let (id, index, badge) = (node.id, cell.index.0, cell.shows_term.then(|| term.clone()));
    // The glossary says more than a tooltip.
    let words = screen.is_unfolded(Part::Logs).then(|| words::in_log(screen.cluster, node, cell.index).join(" "));
    let title = words.is_none().then(|| cell.tooltip(screen.cluster));
    item(format!("{index} {class} {sign} {colour} {width} {title:?} {words:?} {badge:?}"), move || {
        view! { <i class=class title=title data-word=words data-why=question data-term=badge data-index=index.to_string() data-meant=is_meant(id, index..=index) style:--c=colour style:--w=width.to_string()>{sign}</i> }
    })
}
