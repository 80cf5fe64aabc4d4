//! The queue: its items, and the buttons *Push* and *Pop*. They are part of the console.

use std::cell::Cell;

use ftqueue::{LABEL_MAX, Label, Operation, QueueId, Write};
use leptos::prelude::*;
use node::protocol::QueueSummary;
use page_protocol::Harm;
use raft_core::{Duration, Instant, NodeId};
use story::journal::QueueName;
use story::{Headline, Suggestion, headline};

use crate::control::app::{Caller, app};
use crate::control::browser;
use crate::control::learn::learning::learning;
use crate::state::folds::Part;
use crate::state::stage::queue_items::{self, ShortCommand, Shown, short_command};
use crate::state::why;
use crate::views::common::screen::{Screen, Source};
use crate::views::common::widgets::{self, Item, act, flag, item, list, text};

/// The label of the queue that *Push* creates.
const LABEL: Label = Label(7);
/// The number of items that are shown.
const PLACES: usize = 5;

thread_local! {
    /// How many of its items *Push* has passed.
    static PUSHES: Cell<usize> = const { Cell::new(0) };
    /// The lowest label that the buttons have not used. Their last queue may not exist yet.
    static NEXT_LABEL: Cell<Label> = const { Cell::new(LABEL) };
}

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
                let place = if is_at_end {
                    queue.items.len() + position - shown.len()
                } else {
                    position
                };
                Some(why::of_item(*value, queue.qid, node) + &why::occurrence(&queue.items, place))
            }
            _ => None,
        };
        let equal_before = shown[..position].iter().filter(|other| *other == it).count();
        item(
            format!("{text} {equal_before} {question:?}"),
            move || view! { <i class=class title=text.clone() data-why=question>{text.clone()}</i> },
        )
    };
    shown.iter().enumerate().map(element).collect()
}

/// The title and the items.
#[component]
pub(crate) fn QueueBox(source: Source) -> impl IntoView {
    let title = source.text(|screen| match shown_qid(screen) {
        None | Some(QueueId(1)) => "The queue".to_owned(),
        Some(qid) => format!("Queue {qid}"),
    });
    let items = list(Box::new(move || {
        source.watch(|screen| {
            let mut items = item_views(screen.queue(), None, PLACES);
            if let Some(Harm::Lost(lost)) = screen.harm() {
                items.push(item(
                    "lost".to_owned(),
                    move || view! { <s title="This item is lost">{lost.to_string()}</s> },
                ));
            }
            items
        })
    }));
    let has_several = move |screen: &Screen| source.is_page() && queue_items::queues(screen.cluster).len() > 1;
    let choices = list(Box::new(move || {
        source.read(|screen| {
            let all = queue_items::queues(screen.cluster)
                .iter()
                .filter(|_| has_several(screen));
            all.map(|queue| choice(queue.qid)).collect()
        })
    }));
    let is_gone = |screen: &Screen| queue_items::are_only_on_disks(screen.cluster);
    let choose = widgets::on(|event: web_sys::Event| {
        if let Ok(qid) = event_target_value(&event).parse() {
            app().choose_queue(QueueName::Id(QueueId(qid)));
        }
    });
    view! {
        <div class="queue-box">
            <h3 hidden=source.flag(has_several)>{title}</h3>
            <select aria-label="The queue" hidden=source.flag(move |screen| !has_several(screen)) on:change=choose>{choices}</select>
            <div class="queue-items" hidden=source.flag(is_gone) on:click=widgets::on(move |event| if source.is_page() { show_all(&event) })>{items}</div>
            <p class="queue-gone" hidden=source.flag(move |screen| !is_gone(screen))>"No node has it in memory. The logs will rebuild it."</p>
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
        app().unfold(Part::Queue, true);
        open_all_queues();
    }
}

fn choice(qid: QueueId) -> Item {
    item(qid.to_string(), move || {
        view! { <option value=qid.to_string() prop:selected=Source::Page.flag(move |screen| shown_qid(screen) == Some(qid))>{format!("Queue {qid}")}</option> }
    })
}

/// Returns the name of the button *Push*, with its next item.
pub(crate) fn push_label(screen: &Screen) -> String {
    format!("Push {}", queue_items::offer(PUSHES.get(), screen.queue()).0)
}

/// The two buttons.
#[component]
pub(crate) fn PushPop() -> impl IntoView {
    let class = text(|app| {
        let is_free = learning().lesson.read().is_none();
        let is_next = is_free && app.stage_suggestion() == Some(Suggestion::Push);
        if is_next { "quick next" } else { "quick" }.to_owned()
    });
    view! {
        <button class=class data-do="push" title="Add an item at the end of the queue" on:click=act(push)>
            {Source::Page.text(push_label)}
        </button>
        <button class="quick" data-do="pop" title="Take the oldest item out of the queue"
            disabled=Source::Page.flag(|screen| shown_qid(screen).is_none()) on:click=act(pop)>"Pop"</button>
    }
}

/// The buttons *Size* and *New queue*. They appear after a person's first action, or with the focus in the console.
#[component]
pub(crate) fn MoreOperations() -> impl IntoView {
    view! {
        // Safari gives a button no focus, so it would disappear before the click.
        <div class="more-operations" data-early=flag(|app| !app.has_person_acted())
            on:mousedown=widgets::on(|event: web_sys::MouseEvent| event.prevent_default())>
            <button data-do="size" title="Ask how many items the queue has"
                disabled=Source::Page.flag(|screen| shown_qid(screen).is_none()) on:click=act(ask_size)>"Size"</button>
            <button data-do="new-queue" title="Create an empty queue, and show it" on:click=act(create_queue)>"New queue"</button>
        </div>
    }
}

fn ask_size() {
    run(ShortCommand::Use("qsize"));
}

/// Creates a queue with a label that no other has.
fn create_queue() {
    let app = app();
    app.leave_replay();
    let taken: Vec<Label> = queue_items::queues(&app.shown())
        .iter()
        .map(|queue| queue.label)
        .collect();
    let unused = (NEXT_LABEL.get().0..=LABEL_MAX)
        .map(Label)
        .find(|label| !taken.contains(label));
    let label = unused.unwrap_or(LABEL);
    use_up(label);
    app.enter(&format!("create_queue {label}"), Caller::Button(None), |_| {});
}

fn use_up(label: Label) {
    NEXT_LABEL.set(Label(NEXT_LABEL.get().0.max(label.0 + 1)));
}

/// Reports whether a button has chosen this label.
pub(crate) fn is_own_label(label: Label) -> bool {
    (LABEL.0..NEXT_LABEL.get().0).contains(&label.0)
}

/// Runs a line that a person has typed. It may leave out the id of the shown queue.
pub(crate) fn enter(line: &str) {
    let app = app();
    match short_command(line) {
        Some(command) => run(command),
        // The error then says what an item is, and not that "1e155" is no operation.
        None if queue_items::is_meant_as_item(line) => app.enter(
            &format!("push {} {line}", Source::Page.peek(shown_qid).unwrap_or(QueueId(1))),
            Caller::Person,
            |_| {},
        ),
        None => app.enter(line, Caller::Person, |_| {}),
    }
}

fn shown_qid(screen: &Screen) -> Option<QueueId> {
    screen.queue().map(|queue| queue.qid)
}

/// Pushes the next item.
pub(crate) fn push() {
    let (item, passed) = Source::Page.peek(|screen| queue_items::offer(PUSHES.get(), screen.queue()));
    PUSHES.set(passed);
    run(ShortCommand::Push(item));
}

/// Sends a command to the queue that is being created, or else to the shown one. A push creates a queue if there is none.
fn run(command: ShortCommand) {
    let app = app();
    app.leave_replay();
    app.touch();
    let shown = Source::Page.peek(shown_qid);
    let mut coming = queue_items::coming_queue(
        &app.shown(),
        app.your_queue(),
        app.your_node(),
        &app.shown_journal().open_calls(app.shown_at()),
    );
    if let (None, None, ShortCommand::Push(_)) = (coming, shown, command) {
        use_up(LABEL);
        coming = Some(LABEL);
    }
    // Until the queue exists, the console shows its likely id.
    let next = QueueId(story::diagnosis::queue_source(&app.shown()).map_or(0, |node| node.queues.count) + 1);
    let qid = shown.filter(|_| coming.is_none()).unwrap_or(next);
    app.enter(&command.line(qid), Caller::Button(coming), |_| {});
}

/// Calls `then` as soon as a push needs only one entry: the queue exists, and the client has a session. Both take a majority.
pub(crate) fn prepare_push(then: fn()) {
    let app = app();
    let label = Source::Page.peek(|screen| screen.queue().map(|queue| queue.label));
    let is_ready = label.is_some() && app.clients.borrow().has_session();
    let can_commit = matches!(headline(&app.shown()), Headline::Leads { .. }) && !app.is_time_stopped();
    // Server processes cannot wait for a push after a cut, and their queues are not the page's to create.
    if is_ready || !can_commit || app.shows_past() || browser::processes().is_some() {
        return then();
    }
    // For a label that exists, this only opens the session.
    let create = Operation::Write(Write::CreateQueue {
        label: label.unwrap_or(LABEL),
    });
    app.submit(create, move |_| {
        when_commit_is_known(self::app().now(), then);
    });
}

/// Calls `then` when the leader has told its followers of its last commit, or has had time for two heartbeats since `answered`.
/// Else that news would be in flight beside the next sentence.
fn when_commit_is_known(answered: Instant, then: fn()) {
    let app = app();
    let heartbeat = Duration::from_millis(app.signals.settings.get_untracked().heartbeat_ms);
    let is_known = {
        let cluster = app.shown();
        let mut working = cluster.members_only().filter(|node| node.is_up() && !node.paused);
        // The answer can come before the leader's report of the commit.
        let last = cluster.leader().map(|leader| leader.last_index());
        working.all(|node| Some(node.last_committed()) == last)
    };
    if is_known || app.is_time_stopped() || app.shows_past() || app.now() > answered + heartbeat + heartbeat {
        then();
    } else {
        app.touch();
        browser::next_frame(move || when_commit_is_known(answered, then));
    }
}

/// Takes the oldest item.
pub(crate) fn pop() {
    run(ShortCommand::Use("pop"));
}
