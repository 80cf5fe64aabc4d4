//! `window.ftqueue`: controls the cluster from the browser's console, from tests and from scripts.
//!
//! Every function returns a promise of plain data. The present and the past have the same form. `docs/reference/scripting.md`
//! describes all fields, and scripts rely on their names.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;

use js_sys::{Array, Object, Promise, Reflect};
use leptos::prelude::GetUntracked;
use node::protocol::{AdminRequest, Arriving, QueueSummary, RequestId, Status, Storage, ToNode};
use page_protocol::{LIVE, Question};
use raft_core::{Change, Configuration, Duration, Feature, Instant, LogIndex, NodeId, Standing};
use story::cluster::{Cluster, Node, RunState};
use story::journal::Author;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, future_to_promise};

use super::app::{App, Caller, app};
use super::browser::deferred::{Deferred, rejected};
use super::browser::{self, wall_ms};
use crate::state::queue::results::ResultOutcome;

/// How far in the future a requested instant may lie. The page waits for an instant that comes so soon.
const AHEAD_MAX: Duration = Duration::from_millis(5_000);

/// How long a script waits while no operation at all gets a result, in wall milliseconds.
const ANSWER_MS_MAX: f64 = 30_000.0;
/// If a timer is this late, the page has stood still. In wall milliseconds.
const LATE_MS: f64 = 5_000.0;

/// A promise of `submit`, until it is settled.
type Unanswered = Rc<Cell<Option<Deferred>>>;

thread_local! {
    /// The calls of `submit` since the oldest one without an answer, each with its wall time in milliseconds.
    static SUBMITTED: RefCell<VecDeque<(f64, Unanswered)>> = const { RefCell::new(VecDeque::new()) };
    /// Whether the timer of [`watch_submitted`] is set. One timer serves all calls.
    static IS_WATCHING: Cell<bool> = const { Cell::new(false) };
}

#[wasm_bindgen]
extern "C" {
    /// The outcome of an operation. There can be thousands a second, and [`object`] would convert each name each time.
    #[wasm_bindgen(extends = Object)]
    type Outcome;
    #[wasm_bindgen(method, setter)]
    fn set_ok(this: &Outcome, ok: bool);
    #[wasm_bindgen(method, setter)]
    fn set_text(this: &Outcome, text: &JsValue);
    #[wasm_bindgen(method, setter)]
    fn set_value(this: &Outcome, value: &JsValue);
    #[wasm_bindgen(method, setter)]
    fn set_error(this: &Outcome, error: &JsValue);
    #[wasm_bindgen(method, setter)]
    fn set_tries(this: &Outcome, tries: u32);
    #[wasm_bindgen(method, setter)]
    fn set_leaders(this: &Outcome, leaders: &JsValue);
    #[wasm_bindgen(method, setter)]
    fn set_wall_ms(this: &Outcome, wall_ms: f64);
    #[wasm_bindgen(method, setter)]
    fn set_virtual_ms(this: &Outcome, virtual_ms: f64);
}

/// Creates `window.ftqueue`.
pub(crate) fn install() {
    let api = Object::new();
    type Call = fn(JsValue) -> Promise;
    let calls: [(&str, Call); 13] = [
        ("status", |_| {
            Promise::resolve(&cluster_object(&app(), &app().live.borrow()))
        }),
        ("submit", submit),
        ("crash", crash),
        ("restart", restart),
        ("addNode", |options| administer(&|| add_request(&options))),
        ("removeNode", |number| {
            administer(&|| {
                Ok(AdminRequest::ChangeMembers(Change::of(
                    node(&number)?,
                    Standing::Outside,
                )))
            })
        }),
        ("makeLeader", |number| {
            administer(&|| Ok(AdminRequest::TransferLeadership(Some(node(&number)?))))
        }),
        ("trace", |_| app().ask_recorder(Question::Trace)),
        ("look", look),
        ("past", |_| past()),
        ("timings", |_| app().ask_recorder(Question::Timings)),
        ("reconstruct", reconstruct),
        ("why", |question| match question.as_string() {
            Some(question) => app().ask_about_shown(Question::Why(question, true)),
            None => rejected("why expects a question as text, such as why(\"commit index of node 2\")"),
        }),
    ];
    for (name, call) in calls {
        let call = move |argument| {
            app().run_freely();
            call(argument)
        };
        put(
            &api,
            name,
            Closure::<dyn Fn(JsValue) -> Promise>::new(call).into_js_value(),
        );
    }
    put(&browser::window(), "ftqueue", api.into());
}

fn put(object: &JsValue, name: &str, value: JsValue) {
    let _ = Reflect::set(object, &name.into(), &value);
}

/// Returns a plain object with these fields.
fn object<const N: usize>(fields: [(&str, JsValue); N]) -> JsValue {
    let object = Object::new();
    for (name, value) in fields {
        put(&object, name, value);
    }
    object.into()
}

fn list(items: impl Iterator<Item = JsValue>) -> JsValue {
    items.collect::<Array>().into()
}

/// Returns a count or an index. These are small enough for a JavaScript number.
fn number(value: u64) -> JsValue {
    JsValue::from_f64(value as f64)
}

/// Returns an item as a number, or as text if a JavaScript number would round it.
fn integer(value: i128) -> JsValue {
    const SAFE_MAX: i128 = (1 << 53) - 1;
    if value.abs() <= SAFE_MAX {
        JsValue::from_f64(value as f64)
    } else {
        value.to_string().into()
    }
}

fn or_null<T>(value: Option<T>, plain: impl Fn(T) -> JsValue) -> JsValue {
    value.map_or(JsValue::NULL, plain)
}

/// Returns the shown instant as soon as it is complete, or `null` if the present is shown.
fn past() -> Promise {
    let settled = app().ask_recorder(Question::Settled);
    future_to_promise(async {
        JsFuture::from(settled).await?;
        let app = app();
        Ok(if app.shows_past() {
            cluster_object(&app, &app.shown())
        } else {
            JsValue::NULL
        })
    })
}

/// Returns the cluster at an instant as plain data.
fn cluster_object(app: &App, cluster: &Cluster) -> JsValue {
    let moment = cluster.moment.as_ref();
    let at = moment.map_or_else(|| app.now(), |moment| moment.at);
    let is_in_memory = |node: &Node| matches!(node.storage, Some(Storage::Memory { .. }));
    let storage = if cluster.nodes().any(is_in_memory) {
        "memory"
    } else if cluster.are_processes() {
        "process"
    } else {
        "opfs"
    };
    let rate = if app.is_time_stopped() || moment.is_some() {
        0.0
    } else {
        app.signals.settings.get_untracked().rate
    };
    let leader = cluster.leader();
    let features = object([]);
    for feature in Feature::ALL {
        put(&features, feature.name(), cluster.options.features.has(*feature).into());
    }
    object([
        ("cluster", app.slot.cluster(app.founders()).into()),
        ("epoch", number(app.slot.epoch.get().0)),
        ("run", moment.map_or(LIVE, |moment| moment.run).0.into()),
        ("name", moment.map_or("Live", |moment| &moment.name).into()),
        ("at_us", number(at.0)),
        // In milliseconds, for older scripts.
        ("now_ms", (at.0 as f64 / 1000.0).into()),
        ("end_us", number(moment.map_or(at, |moment| moment.end).0)),
        ("hash", or_null(moment, |moment| format!("{:016x}", moment.hash).into())),
        ("note", moment.map_or("", |moment| &moment.note).into()),
        ("rate", rate.into()),
        ("leader", or_null(leader, |leader| leader.id.0.into())),
        ("term", number(leader.map_or(cluster.term(), Node::term).0)),
        ("commit_index", number(cluster.commit_index().0)),
        ("storage", storage.into()),
        ("configuration", configuration_object(cluster.configuration())),
        ("features", features),
        ("nodes", list(cluster.nodes().map(|node| node_object(cluster, node)))),
    ])
}

fn configuration_object(configuration: &Configuration) -> JsValue {
    let numbers = |nodes: &mut dyn Iterator<Item = NodeId>| list(nodes.map(|id| id.0.into()));
    object([
        ("voters", numbers(&mut configuration.voters())),
        ("next_voters", numbers(&mut configuration.next_voters())),
        ("learners", numbers(&mut configuration.learners())),
        ("joint", configuration.is_joint.into()),
    ])
}

fn node_object(cluster: &Cluster, node: &Node) -> JsValue {
    let status = node.status.as_ref();
    let index = |of: fn(&Status) -> LogIndex| number(status.map_or(0, |status| of(status).0));
    let error = match &node.power {
        RunState::Failed(why) => Some(why.as_str()),
        _ => None,
    };
    let votes = status.map_or(&[][..], |status| &status.votes);
    object([
        ("id", node.id.0.into()),
        ("role", node.role_name().into()),
        ("up", node.is_up().into()),
        ("term", number(node.term().0)),
        (
            "voted_for",
            or_null(status.and_then(|status| status.voted_for), |id| id.0.into()),
        ),
        ("votes", list(votes.iter().map(|vote| vote.0.into()))),
        (
            "leader",
            or_null(status.and_then(|status| status.leader), |id| id.0.into()),
        ),
        ("commit_index", index(|status| status.commit_index)),
        ("last_applied", index(|status| status.last_applied)),
        ("snapshot_index", index(|status| status.snapshot_index)),
        ("last_index", index(|status| status.last_index)),
        ("durable_index", index(|status| status.durable_index)),
        ("disk_bytes", number(status.map_or(0, |status| status.disk_bytes))),
        (
            "configuration",
            or_null(status, |status| configuration_object(&status.configuration)),
        ),
        ("configuration_index", index(|status| status.configuration_index)),
        ("rejoining", node.is_rejoining().into()),
        (
            "stretch",
            status
                .map_or(1.0, |status| f64::from(status.stretch_tenths) / 10.0)
                .into(),
        ),
        ("priority", cluster.options.priority(node.id).into()),
        ("deaf", cluster.is_deaf(node.id).into()),
        ("boot", node.boot.into()),
        ("paused", node.paused.into()),
        ("isolated", cluster.is_isolated(node.id).into()),
        ("bad_frames", number(status.map_or(0, |status| status.bad_frames))),
        ("error", or_null(error, JsValue::from)),
        ("lacks_room", or_null(node.lacks_room.as_deref(), JsValue::from)),
        (
            "queues",
            list(
                node.queues
                    .queues
                    .iter()
                    .take(node::protocol::QUEUES_SHOWN_MAX)
                    .map(queue),
            ),
        ),
        ("arriving", list(node.arriving.iter().map(arriving))),
        (
            "changed",
            list(node.changed.iter().map(|change| change.as_str().into())),
        ),
    ])
}

fn arriving(arriving: &Arriving) -> JsValue {
    object([
        ("from", arriving.message.from.0.into()),
        ("boot", arriving.message.boot.into()),
        ("number", number(arriving.message.number)),
        ("text", arriving.summary.to_string().into()),
        ("held", (arriving.arrives == Instant::NEVER).into()),
    ])
}

fn queue(queue: &QueueSummary) -> JsValue {
    object([
        ("label", integer(queue.label.0.into())),
        ("qid", number(queue.qid.0)),
        ("size", number(queue.size)),
        ("items", list(queue.items.iter().map(|&item| integer(item.into())))),
    ])
}

fn submit(text: JsValue) -> Promise {
    let Some(text) = text.as_string() else {
        return rejected("submit expects an operation as text, such as submit(\"push 1 42\")");
    };
    let app = app();
    // While the past is shown, the operation runs in a branch, and this script gets no answer.
    let in_branch = app.shown().moment.as_ref().map(|moment| {
        format!(
            "not done in the present: {} is shown at {}, so the operation was sent in a branch. Call ftqueue.look() to show the present",
            moment.name, moment.at
        )
    });
    let (promise, deferred) = Deferred::new();
    let deferred = Rc::new(Cell::new(Some(deferred)));
    SUBMITTED.with_borrow_mut(|submitted| submitted.push_back((wall_ms(), Rc::clone(&deferred))));
    watch_submitted();
    app.enter(&text, Caller::Script, move |mut returned| {
        if let Some(why) = in_branch.filter(|_| returned.ok) {
            (returned.ok, returned.text) = (false, why);
        }
        if let Some(deferred) = deferred.take() {
            deferred.resolve(&outcome(&returned));
        }
    });
    promise
}

/// Forgets the oldest calls of `submit` that have their answers, and returns the first that has none.
fn oldest_unanswered() -> Option<(f64, Unanswered)> {
    SUBMITTED.with_borrow_mut(|submitted| {
        loop {
            let (_, promise) = submitted.front()?;
            if let Some(deferred) = promise.take() {
                promise.set(Some(deferred));
                return submitted.front().cloned();
            }
            submitted.pop_front();
        }
    })
}

/// Answers each script that has waited for half a minute while no operation at all got a result.
///
/// The operation itself stays in progress, and its line stays among the results.
fn watch_submitted() {
    let Some((since_wall_ms, _)) = oldest_unanswered() else {
        return;
    };
    if IS_WATCHING.replace(true) {
        return;
    }
    let quiet_ms = app().clients.borrow().quiet_ms(since_wall_ms);
    let wait_ms = (ANSWER_MS_MAX - quiet_ms).max(1.0);
    let due_wall_ms = wall_ms() + wait_ms;
    browser::after(wait_ms as i32, move || {
        let app = app();
        if wall_ms() > due_wall_ms + LATE_MS {
            // The page stood still. Reading the clock detects this.
            app.now();
        }
        while let Some((since_wall_ms, promise)) = oldest_unanswered()
            && app.clients.borrow().quiet_ms(since_wall_ms) >= ANSWER_MS_MAX
            && let Some(deferred) = promise.take()
        {
            deferred.resolve(&outcome(&no_answer(&app, since_wall_ms)));
        }
        IS_WATCHING.set(false);
        watch_submitted();
    });
}

fn no_answer(app: &App, since_wall_ms: f64) -> ResultOutcome {
    let why = if app.is_time_stopped() {
        "time is stopped"
    } else if app.live.borrow().nodes().all(|node| !node.is_up()) {
        "no node runs"
    } else {
        "the cluster does not answer"
    };
    let text = format!(
        "no answer within {} s: {why}. The operation is still in progress and may be applied",
        ANSWER_MS_MAX / 1_000.0
    );
    ResultOutcome {
        wall_ms: wall_ms() - since_wall_ms,
        ..ResultOutcome::immediate(false, text)
    }
}

fn outcome(outcome: &ResultOutcome) -> JsValue {
    let text = JsValue::from(&outcome.text);
    let object: Outcome = Object::new().unchecked_into();
    object.set_ok(outcome.ok);
    object.set_text(&text);
    object.set_value(&or_null(outcome.value, integer));
    object.set_error(&if outcome.ok { JsValue::NULL } else { text });
    object.set_tries(outcome.tries);
    object.set_leaders(&list(outcome.leaders.iter().map(|&leader| leader.into())));
    object.set_wall_ms(outcome.wall_ms);
    object.set_virtual_ms(outcome.virtual_ms);
    object.into()
}

/// Returns the node with this number.
fn node(number: &JsValue) -> Result<NodeId, String> {
    let members = app().members();
    let found = members
        .iter()
        .copied()
        .find(|id| number.as_f64() == Some(f64::from(id.0)));
    found.ok_or_else(|| format!("there is no such node; use a number from 1 to {}", members.len()))
}

fn crash(number: JsValue) -> Promise {
    match node(&number).and_then(|id| app().crash(id, Author::Script)) {
        Ok(()) => Promise::resolve(&object([("id", number), ("role", "crashed".into())])),
        Err(why) => rejected(&why),
    }
}

fn restart(number: JsValue) -> Promise {
    match node(&number) {
        Ok(id) => {
            let app = app();
            // A running node is crashed first, as with two clicks.
            let _ = app.crash(id, Author::Script);
            app.start_and_wait(id)
        }
        Err(why) => rejected(&why),
    }
}

/// Sends a request about the members or the leader to the live cluster.
fn administer(request: &dyn Fn() -> Result<AdminRequest, String>) -> Promise {
    if app().shows_past() {
        return rejected("the page shows the past or a branch. Call ftqueue.look() to show the present");
    }
    request()
        .and_then(|request| app().administer_and_wait(request))
        .unwrap_or_else(|why| rejected(&why))
}

fn add_request(options: &JsValue) -> Result<AdminRequest, String> {
    let is_learner = if options.is_undefined() {
        Some(false)
    } else {
        browser::get(options, "learner").as_bool()
    };
    let is_learner = is_learner.ok_or("addNode expects nothing, or an object whose field learner is true or false")?;
    let goal = if is_learner { Standing::Learner } else { Standing::Voter };
    Ok(AdminRequest::ChangeMembers(Change::of(app().next_node()?, goal)))
}

/// Parses an instant: a number or a text with a number; without one, the present.
fn instant(at_ms: &JsValue) -> Result<Option<Instant>, String> {
    if at_ms.is_undefined() || at_ms.is_null() {
        return Ok(None);
    }
    let typed = at_ms.as_string();
    let ms = match &typed {
        // JavaScript would read a text of spaces as 0.
        Some(text) if text.trim().is_empty() => f64::NAN,
        Some(_) => at_ms.unchecked_into_f64(),
        None => at_ms.as_f64().unwrap_or(f64::NAN),
    };
    if !ms.is_finite() {
        return Err(
            "look expects an instant in milliseconds of virtual time, such as look(1250), or nothing for the present"
                .to_owned(),
        );
    }
    Ok(Some(Instant((ms * 1000.0).max(0.0).round() as u64)))
}

/// Shows an instant in virtual milliseconds, or the present. The promise resolves when it is shown.
fn look(at_ms: JsValue) -> Promise {
    let at = match instant(&at_ms) {
        Ok(at) => at,
        Err(why) => return rejected(&why),
    };
    let app = app();
    let is_live = app.shown().moment.as_ref().is_none_or(|moment| moment.run == LIVE);
    let now = app.now();
    if let Some(at) = at.filter(|at| is_live && at.since(now) > AHEAD_MAX) {
        return rejected(&format!("{at} has not come yet: it is {now}"));
    }
    app.ask_recorder(Question::Look(at))
}

/// Compares the state of a node with the state that the recorder rebuilds for the same step. Returns the checksums of
/// both, which must be equal.
fn reconstruct(number: JsValue) -> Promise {
    match node(&number) {
        Ok(id) => {
            let app = app();
            if !app.live.borrow().node(id).is_some_and(Node::is_up) {
                return rejected(&format!("{id} does not run, so it cannot report its state"));
            }
            if let Err(why) = app.may_ask_recorder() {
                return rejected(&why);
            }
            let (number, promise) = app.recorder.borrow_mut().prepare(Some(id));
            let request = RequestId(number.into());
            app.fleet.borrow().send(id, ToNode::Describe { request });
            promise
        }
        Err(why) => rejected(&why),
    }
}
