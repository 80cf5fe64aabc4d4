//! The queue: its items, and the buttons *Push* and *Pop*. They are part of the console.

use ftqueue::QueueId;
use leptos::prelude::*;
use model::state::folds::Part;
use model::state::questions;
use model::state::stage::queue_items::{self, Shown};
use model::{Command, Model};
use node::protocol::QueueSummary;
use page_protocol::Harm;
use raft_core::NodeId;
use shell::browser;
use shell::host::{model, send};
use story::journal::QueueName;

use crate::common::screen::{Screen, Source};
use crate::common::widgets::{self, Item, act, flag, item, list};

/// An item that has left the queue, with a number that tells equal items apart.
type Departure = (i64, u32);

/// The number of items that are shown.
const PLACES: usize = 5;

/// Returns the items of a queue as elements. Each keeps its element while it stays, so only a new one fades in.
/// `node` has this copy; without one, it is the cluster's.
pub(crate) fn item_views(queue: Option<&QueueSummary>, node: Option<NodeId>, boxes: usize) -> Vec<Item> {
    let shown = queue.map(|queue| queue_items::items(queue, boxes)).unwrap_or_default();
    let element = |(position, it): (usize, &Shown)| {
        let (class, text) = match it {
            Shown::Item(value) => ("", value.to_string()),
            Shown::More(count) => ("more", format!("+{count}")),
        };
        let question = match (it, queue) {
            (Shown::Item(value), Some(queue)) => {
                // The items after a number are the last ones.
                let is_at_end = shown[..position].iter().any(|it| matches!(it, Shown::More(_)));
                let place = if is_at_end { queue.items.len() + position - shown.len() } else { position };
                Some(questions::of_item(*value, queue.qid, node) + &questions::occurrence(&queue.items, place))
            }
            _ => None,
        };
        let equal_before = shown[..position].iter().filter(|other| *other == it).count();
        item(format!("{text} {equal_before} {question:?}"), move || {
            view! {
                <i class=class title=text.clone() data-why=question>
                    {text.clone()}
                </i>
            }
        })
    };
    shown.iter().enumerate().map(element).collect()
}

/// The title and the items.
#[component]
pub fn QueueBox(
    /// The page, or one side of a comparison.
    source: Source,
) -> impl IntoView {
    let title = source.text(|screen| match shown_qid(screen) {
        None | Some(QueueId(1)) => "The queue".to_owned(),
        Some(qid) => format!("Queue {qid}"),
    });
    let items = list(Box::new(move || {
        source.watch(|screen| {
            let mut items = item_views(screen.queue(), None, PLACES);
            let lost = screen.harm().and_then(|harm| match harm {
                Harm::Lost { item, .. } | Harm::Skipped { item, .. } => Some(item),
                _ => None,
            });
            // A slide has no journal. Its queue can be that of another leader.
            let is_absent = |item: &i64| screen.queue().is_none_or(|queue| !queue.items.contains(item));
            let missing = (screen.page()).map_or(Vec::from_iter(lost.filter(is_absent)), Model::missing_items);
            items.extend(missing.into_iter().take(2).map(|missing| {
                let is_away = lost != Some(missing);
                item(format!("{missing} {is_away}"), move || {
                    view! {
                        <s data-away=is_away title="This item was confirmed, but this copy of the queue lacks it">
                            {missing.to_string()}
                        </s>
                    }
                })
            }));
            items
        })
    }));
    let has_several = move |screen: &Screen| source.is_page() && queue_items::queues(screen.cluster).len() > 1;
    let choices = list(Box::new(move || {
        source.read(|screen| {
            let all = queue_items::queues(screen.cluster).iter().filter(|_| has_several(screen));
            all.map(|queue| choice(queue.qid)).collect()
        })
    }));
    // The shown queue, and the last item that has left it.
    let departures = Memo::new(move |before: Option<&(Option<QueueSummary>, Option<Departure>)>| {
        let (earlier, last) = before.cloned().unwrap_or_default();
        let now = source.read(|screen| screen.queue().cloned());
        let left = earlier.zip(now.as_ref()).and_then(|(earlier, now)| queue_items::left_item(&earlier, now));
        (now, left.map(|item| (item, last.map_or(0, |(_, count)| count + 1))).or(last))
    });
    let leaving = list(Box::new(move || {
        let left = departures.with(|(_, left)| *left);
        Vec::from_iter(left.map(|(value, count)| {
            item(
                count.to_string(),
                move || view! { <u class="leaving" aria-hidden="true" data-item=value.to_string()></u> },
            )
        }))
    }));
    let is_gone = |screen: &Screen| queue_items::are_only_on_disks(screen.cluster);
    let choose = widgets::on(|event: web_sys::Event| {
        if let Ok(qid) = event_target_value(&event).parse() {
            send(Command::ChooseQueue(QueueName::Id(QueueId(qid))));
        }
    });
    view! {
        <div class="queue-box">
            <h3 hidden=source.flag(has_several)>{title}</h3>
            <select aria-label="The queue" hidden=source.flag(move |screen| !has_several(screen)) on:change=choose>
                {choices}
            </select>
            <div class="queue-track" hidden=source.flag(is_gone)>
                {leaving}
                <div
                    class="queue-items"
                    on:click=widgets::on(move |event| {
                        if source.is_page() {
                            show_all(&event)
                        }
                    })
                >
                    {items}
                </div>
            </div>
            <p class="queue-gone" hidden=source.flag(move |screen| !is_gone(screen))>
                "No node has the queue in memory. Only the logs are left."
            </p>
        </div>
    }
}

/// Opens the list *All queues*.
pub(crate) fn open_all_queues() {
    browser::find(".all-queues").map(|list| list.set_attribute("open", ""));
}

/// Lists the items that a click on their number asks for.
fn show_all(event: &web_sys::MouseEvent) {
    if event_target::<web_sys::Element>(event).class_list().contains("more") {
        send(Command::Unfold(Part::Queue));
        open_all_queues();
    }
}

fn choice(qid: QueueId) -> Item {
    item(qid.to_string(), move || {
        view! {
            <option value=qid.to_string() prop:selected=Source::Page.flag(move |screen| shown_qid(screen) == Some(qid))>
                {format!("Queue {qid}")}
            </option>
        }
    })
}

/// Returns the name of the button *Push*, with its next item.
pub fn push_label(screen: &Screen) -> String {
    format!("Push {}", model().offered_item(screen.queue()))
}

/// The two buttons.
#[component]
pub(crate) fn PushPop() -> impl IntoView {
    view! {
        <button
            class="quick"
            data-do="push"
            title="Add an item at the end of the queue"
            on:click=act(|| send(Command::Push))
        >
            {Source::Page.text(push_label)}
        </button>
        <button
            class="quick"
            data-do="pop"
            title="Take the oldest item out of the queue"
            disabled=Source::Page.flag(|screen| shown_qid(screen).is_none())
            on:click=act(|| send(Command::Pop))
        >
            "Pop"
        </button>
    }
}

/// The buttons *Size* and *New queue*. They appear after a person's first action, or with the focus in the console.
#[component]
pub(crate) fn MoreOperations() -> impl IntoView {
    view! {
        // Safari gives a button no focus, so it would disappear before the click.
        <div
            class="more-operations"
            data-early=flag(|model| !model.has_person_acted())
            on:mousedown=widgets::on(|event: web_sys::MouseEvent| event.prevent_default())
        >
            <button
                data-do="size"
                title="Ask how many items the queue has"
                disabled=Source::Page.flag(|screen| shown_qid(screen).is_none())
                on:click=act(|| send(Command::AskSize))
            >
                "Size"
            </button>
            <button
                data-do="new-queue"
                title="Create an empty queue, and show it"
                on:click=act(|| send(Command::NewQueue))
            >
                "New queue"
            </button>
        </div>
    }
}

fn shown_qid(screen: &Screen) -> Option<QueueId> {
    screen.queue().map(|queue| queue.qid)
}
