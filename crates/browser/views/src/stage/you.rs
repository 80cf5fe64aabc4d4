//! *You*: the client of a person, outside the ring, with its messages. At a cut, a tap, a key or a drag changes its side.

use std::cell::Cell;
use std::f64::consts::TAU;
use std::rc::Rc;

use js_sys::Math;
use leptos::prelude::*;
use model::Command;
use model::state::ring::cuts::{self, Group};
use page_protocol::Harm;
use raft_core::NodeId;
use shell::host::{model, send};
use shell::{browser, frames};
use story::client_talks::Talk;
use story::viewpoint::Ticket;
use web_sys::{KeyboardEvent, PointerEvent};

use crate::common::screen::{Screen, Source};
use crate::common::widgets::{self, Item, act, flag, item, list, text};
use crate::ring::free_room::{self, Room};
use crate::ring::geometry::{ASPECT, LARGE_MAX, angle_of, around, centre_of, node_radius};
use crate::ring::wall_geometry::are_on_one_side;

/// How far *You* stand to the side of their node, in radians: usually, and at the top of a ring with few nodes.
const ASIDE: (f64, f64) = (0.45, 0.62);
/// How far *You* stand from the middle of the ring, as parts of the stage's width: upwards, and to the side at least and at most.
const HEIGHT: f64 = 0.44;
const WIDTH: (f64, f64) = (0.43, 0.62);
/// The room that *You* need beside their centre, in pixels.
const MARGIN_PX: f64 = 44.0;
/// The least width and height of the button, in pixels.
const BUTTON_PX_MIN: i32 = 38;
/// The most tickets. The style sheet piles up those in the middle.
const TICKETS_SHOWN: usize = 12;
/// How far the tickets may stand aside, as a part of the stage's width.
const TICKETS_REACH: f64 = 0.5;
/// A press that moves less than this is a click, in pixels.
const CLICK_PX: f64 = 10.0;

/// A place, as parts of the stage's width.
type Point = (f64, f64);

/// What the ring shows of the client.
#[derive(Clone, Default, PartialEq)]
struct Look {
    name: String,
    is_at_cut: bool,
    place: Point,
    /// Where its line meets the node.
    end: Point,
    talk: Talk,
    /// The calls without an answer, each with whether it waits on this side of a cut.
    tickets: Vec<(Ticket, bool)>,
    /// In a dare, the item with the last "ok", and whether the cluster has broken this promise.
    receipt: Option<(i64, bool)>,
}

thread_local! {
    /// Where the pointer went down on *You*, in pixels, and whether it has dragged since.
    static PRESS: Cell<Option<(Point, bool)>> = const { Cell::new(None) };
    /// Whether the last press was a drag. The click that follows must then be ignored.
    static HAS_DRAGGED: Cell<bool> = const { Cell::new(false) };
}

/// The button, its line and its messages.
#[component]
pub fn You(source: Source) -> impl IntoView {
    let (place, dragged) = (RwSignal::new(None::<Point>), RwSignal::new(None::<Point>));
    let button = NodeRef::<leptos::html::Button>::new();
    let now = Memo::new(move |_| {
        source.watch(|screen| {
            dragged.get().or(place.get()).filter(|_| screen.shows_you()).map(|place| look(screen, place))
        })
    });
    let arrange = move || {
        // A what-if can have been closed since the last frame.
        let you = button.try_get_untracked()??;
        let free = source.peek(|screen| free_place(screen, &you));
        if free != place.get_untracked() {
            place.set(free);
            return Some(true);
        }
        let walls = source.peek(|screen| cuts::walls(screen.cluster));
        clear_tickets(&you, free?, &walls)
    };
    let is_needed = Signal::derive(move || {
        now.track();
        source.peek(|screen| screen.shows_you())
    });
    free_room::keep_arranged(source, is_needed, Rc::new(arrange));
    let part = move |part: fn(&Look) -> String| text(move |_| now.read().as_ref().map(part).unwrap_or_default());
    let message = list(Box::new(move || {
        let now = now.read();
        let said = now.iter().filter_map(|look| Some((look.talk.message.clone()?, look.talk.sent.0)));
        said.map(|((words, is_request), sent)| {
            let class = if is_request { "you-says request" } else { "you-says" };
            item(format!("{sent} {words}"), move || view! { <span class=class>{words}</span> })
        })
        .collect()
    }));
    let tickets = list(Box::new(move || {
        now.read()
            .as_ref()
            .map(|look| ticket_views(&look.tickets).into_iter().chain(look.receipt.map(receipt_view)).collect())
            .unwrap_or_default()
    }));
    let click = act(|| {
        if !HAS_DRAGGED.take() && !change_sides() {
            browser::focus("[data-do=push]");
        }
    });
    let key = widgets::on(|event: KeyboardEvent| {
        if event.key().starts_with("Arrow") && change_sides() {
            event.prevent_default();
            event.stop_propagation();
        }
    });
    let release = move |is_dropped: bool| {
        widgets::on(move |_: PointerEvent| {
            HAS_DRAGGED.set(is_dropped && PRESS.get().is_some_and(|(_, drags)| drags));
            PRESS.set(None);
            if let Some(place) = dragged.get_untracked() {
                dragged.set(None);
                if is_dropped {
                    drop_at(place);
                }
            }
        })
    };
    view! {
        <div class=text(move |_| if dragged.read().is_some() { "client dragged" } else { "client" }.to_owned())
            hidden=flag(move |_| now.read().is_none())
            style:--x=part(|it| format!("{:.3}", it.place.0)) style:--y=part(|it| format!("{:.3}", it.place.1))
            style:--end-x=part(|it| format!("{:.3}", it.end.0)) style:--end-y=part(|it| format!("{:.3}", it.end.1))>
            <svg viewBox=format!("0 0 1 {ASPECT}") aria-hidden="true">
                <path d=part(|it| format!("M{:.3} {:.3}L{:.3} {:.3}", it.place.0, it.place.1, it.end.0, it.end.1)) />
            </svg>
            <div aria-hidden="true">{message}</div>
            <button class=part(|it| if it.is_at_cut { "you at-cut" } else { "you" }.to_owned()) node_ref=button data-do="you" data-word="client"
                aria-label=part(|it| it.name.clone()) title=part(|it| it.name.clone())
                on:click=click on:keydown=key on:transitionend=widgets::on(|_: web_sys::TransitionEvent| frames::redraw()) on:pointerdown=widgets::on(press)
                on:pointermove=widgets::on(move |event: PointerEvent| drag(&event, dragged))
                on:pointerup=release(true) on:pointercancel=release(false)>"You"</button>
            <ol class=part(|it| if it.place.1 > ASPECT * 0.7 { "tickets above" } else { "tickets" }.to_owned())
                aria-label="Your requests without an answer">{tickets}</ol>
        </div>
    }
}

/// Returns the tickets. If they are too many, a number stands for those in the middle, so the last click always shows.
fn ticket_views(tickets: &[(Ticket, bool)]) -> Vec<Item> {
    let view = |key: u32, class: &'static str, words: String| {
        item(format!("{key} {class} {words}"), move || view! { <li class=class>{words}</li> })
    };
    let mut all = Vec::from_iter(tickets.iter().map(|(ticket, is_here)| {
        let class = match (is_here, ticket.is_in_line) {
            (false, _) => "elsewhere",
            (true, true) => "in-line",
            (true, false) => "",
        };
        view(ticket.id.0, class, ticket.name.clone())
    }));
    if tickets.len() > TICKETS_SHOWN {
        all.swap(TICKETS_SHOWN - 1, tickets.len() - 1);
        all.truncate(TICKETS_SHOWN);
        all[TICKETS_SHOWN - 2] = view(0, "more", format!("+{}", tickets.len() + 1 - TICKETS_SHOWN));
    }
    all
}

fn receipt_view((number, is_broken): (i64, bool)) -> Item {
    let class = if is_broken { "receipt broken" } else { "receipt" };
    item(format!("{number} {class}"), move || {
        view! {
            <li class=class>
                <span>"push "</span>
                {format!("{number}: ok")}
            </li>
        }
    })
}

fn look(screen: &Screen, place: Point) -> Look {
    let (viewpoint, talk) = (screen.viewpoint(), screen.talk());
    let beside = screen.cluster.node_at_place(viewpoint.place);
    let cluster = screen.cluster;
    let count = cluster.nodes().count();
    let is_at_cut = !cluster.sides().is_empty() && screen.page().is_none_or(|page| page.can_take_sides());
    let (x, y) = centre_of(talk.node.unwrap_or(beside), count);
    let edge = 1.3 * node_radius(count) / Math::hypot(place.0 - x, place.1 - y).max(0.01);
    Look {
        name: if is_at_cut {
            format!("You, on the side of {beside}. Press to change sides.")
        } else {
            format!("You, the client. You talk to {beside}.")
        },
        is_at_cut,
        place,
        end: (x + (place.0 - x) * edge, y + (place.1 - y) * edge),
        talk,
        receipt: match screen.harm().and_then(Harm::item) {
            Some(item) => Some((item, true)),
            _ => screen.dare().and_then(|dare| dare.confirmed).map(|item| (item, false)),
        },
        tickets: viewpoint
            .tickets
            .into_iter()
            .map(|ticket| {
                let is_here = ticket.beside.is_none_or(|id| cluster.side_of(beside).contains(&id));
                (ticket, is_here)
            })
            .collect(),
    }
}

/// Returns the place of *You*, if the ring is shown: beside their node, on its side of each wall, and clear of nodes and labels.
fn free_place(screen: &Screen, you: &web_sys::HtmlElement) -> Option<Point> {
    let ring = you.closest(".ring-stage").ok()?.filter(|ring| ring.client_width() > 0)?;
    let (stage_px, space_px) = (f64::from(ring.client_width()), f64::from(ring.parent_element()?.client_width()));
    let (cluster, beside) = (screen.cluster, screen.cluster.node_at_place(screen.viewpoint().place));
    let count = cluster.nodes().count();
    let wanted = place_beside(beside, &cluster.side_of(beside), count, (space_px / 2.0 - MARGIN_PX) / stage_px);
    // The button has no size while it is hidden.
    let half = |px: i32| f64::from(px.max(BUTTON_PX_MIN)) / 2.0;
    let half = (half(you.offset_width()), half(you.offset_height()));
    let (walls, in_parts) = (cuts::walls(cluster), |(x, y): Point| (x / stage_px, y / stage_px));
    let is_allowed = |(x, y): Point| {
        let is_in_sight = (x - stage_px / 2.0).abs() + half.0 < space_px / 2.0 && y > 0.0 && y < stage_px * ASPECT;
        is_in_sight && are_on_one_side(&walls, in_parts((x, y)), wanted)
    };
    let mut room = Room::around(&ring, ".node-more, .side-size");
    room.avoid_corners(&ring);
    // In a crowded ring, the nearest free place can be far away. The line still leads to the node.
    let free = room.take((wanted.0 * stage_px, wanted.1 * stage_px), half, stage_px, &is_allowed);
    Some(free.map_or(wanted, in_parts))
}

/// Moves the tickets off the nodes, their words and their buttons, but not across a wall from `place`. Returns whether they have moved.
fn clear_tickets(you: &web_sys::HtmlElement, place: Point, walls: &[Group]) -> Option<bool> {
    let (ring, tickets) = (you.closest(".ring-stage").ok()??, you.next_element_sibling()?);
    tickets.first_element_child()?;
    let mut room = Room::around(&ring, ".node-more, .side-size, .you, .you-says");
    room.avoid_corners(&ring);
    let width = f64::from(ring.client_width());
    let is_beside = |(x, y): Point| are_on_one_side(walls, (x / width, y / width), place);
    Some(room.nudge(&ring, &tickets, TICKETS_REACH, &is_beside))
}

/// Returns the place outside the ring beside a node. `room` is the distance from the middle up to which *You* are in sight. The words at a node are above or below it, so the place is towards the left or right.
fn place_beside(id: NodeId, side: &[NodeId], count: usize, room: f64) -> Point {
    let angle = angle_of(f64::from(id.0), count);
    let is_open = |turn: f64| {
        let steps = if turn > 0.0 { 1 } else { count - 1 };
        side.contains(&NodeId(((usize::from(id.0) - 1 + steps) % count + 1) as u8))
    };
    let turn = if Math::sin(2.0 * angle) < -0.01 { 1.0 } else { -1.0 };
    let is_upright = Math::cos(angle).abs() < 0.01;
    let turn = if is_upright && !is_open(turn) && room >= WIDTH.1 { -turn } else { turn };
    let (width, height) = (room.clamp(WIDTH.0, WIDTH.1), if count > LARGE_MAX { HEIGHT + 0.02 } else { HEIGHT });
    if is_open(turn) {
        let angle = angle + turn * if is_upright && count < LARGE_MAX { ASIDE.1 } else { ASIDE.0 };
        return (around(angle, width, count).0, around(angle, height, count).1);
    }
    // The wall leaves the ring halfway to the next node.
    let angle = angle + turn * ASIDE.1.min(TAU / count as f64 / if is_upright { 3.0 } else { 4.0 });
    let radius = (width / Math::cos(angle).abs()).min(height / Math::sin(angle).abs());
    around(angle, radius.min(WIDTH.1), count)
}

fn press(event: PointerEvent) {
    HAS_DRAGGED.set(false);
    if event.button() == 0 && model().can_take_sides() && !model().shown().sides().is_empty() {
        PRESS.set(Some(((f64::from(event.client_x()), f64::from(event.client_y())), false)));
        let _ = browser::find(".you").map(|you| you.set_pointer_capture(event.pointer_id()));
    }
}

fn drag(event: &PointerEvent, dragged: RwSignal<Option<Point>>) {
    let (x, y) = (f64::from(event.client_x()), f64::from(event.client_y()));
    if let Some((from, drags)) = PRESS.get()
        && (drags || Math::hypot(x - from.0, y - from.1) > CLICK_PX)
        && let Some(stage) = browser::find(".ring-stage").map(|stage| stage.get_bounding_client_rect())
    {
        PRESS.set(Some((from, true)));
        dragged.set(Some(((x - stage.left()) / stage.width(), (y - stage.top()) / stage.width())));
    }
}

/// Puts the person on the side of the node that is nearest to a place.
fn drop_at((x, y): Point) {
    send(Command::LeaveReplay);
    let nodes = model().shown().members();
    let away = |id: &NodeId| {
        let centre = centre_of(*id, nodes.len());
        Math::hypot(centre.0 - x, centre.1 - y)
    };
    if let Some(nearest) = nodes.iter().min_by(|one, other| away(one).total_cmp(&away(other))) {
        send(Command::StandBeside(*nearest));
    }
}

/// Puts the person on the next side of a cut. Returns whether there is one.
fn change_sides() -> bool {
    if model().can_take_sides() {
        send(Command::ChangeSides);
    }
    model().can_change_sides()
}
