//! `window.ftqueue`: controls the cluster from the browser's console, from tests and from scripts.
//!
//! Every function returns a promise of plain data.

use js_sys::{Object, Promise};
use model::{Command, ScriptCall};
use node::protocol::AdminRequest;
use page_protocol::{LIVE, Question};
use raft_core::{Change, Duration, Instant, NodeId, Standing};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, future_to_promise};

use super::browser;
use super::browser::deferred::rejected;
use super::host::{self, model};
use super::replies::{self, ask_about_shown, ask_recorder};
use super::script_values::{cluster_object, object, put};

/// How far in the future a requested instant may lie. The page waits for an instant that comes so soon.
const AHEAD_MAX: Duration = Duration::from_millis(5_000);

/// Creates `window.ftqueue`.
pub fn install() {
    let api = Object::new();
    type Call = fn(JsValue) -> Result<Promise, String>;
    let calls: [(&str, Call); 13] = [
        ("status", |_| {
            run_freely();
            Ok(Promise::resolve(&cluster_object(&model(), model().live())))
        }),
        ("submit", |text| {
            let text = text.as_string();
            let text = text.ok_or("submit expects an operation as text, such as submit(\"push 1 42\")")?;
            Ok(replies::call(ScriptCall::Submit(text)))
        }),
        ("crash", crash),
        ("restart", |number| Ok(replies::call(ScriptCall::Restart(node(&number)?)))),
        ("addNode", |options| administer(&|| add_request(&options))),
        ("removeNode", |number| {
            administer(&|| Ok(AdminRequest::ChangeMembers(Change::of(node(&number)?, Standing::Outside))))
        }),
        ("makeLeader", |number| administer(&|| Ok(AdminRequest::TransferLeadership(Some(node(&number)?))))),
        ("trace", |_| Ok(ask(Question::Trace))),
        ("look", look),
        ("past", |_| Ok(past())),
        ("timings", |_| Ok(ask(Question::Timings))),
        ("reconstruct", |number| Ok(replies::call(ScriptCall::Reconstruct(node(&number)?)))),
        ("why", |question| {
            let question = question.as_string();
            let question = question.ok_or("why expects a question as text, such as why(\"commit index of node 2\")")?;
            run_freely();
            Ok(ask_about_shown(Question::Why(question, true)))
        }),
    ];
    for (name, call) in calls {
        let call = move |argument| call(argument).unwrap_or_else(|why| rejected(&why));
        put(&api, name, Closure::<dyn Fn(JsValue) -> Promise>::new(call).into_js_value());
    }
    put(&browser::window(), "ftqueue", api.into());
}

/// Ends slow motion, as each [`ScriptCall`] does.
fn run_freely() {
    host::input(Command::RunFreely.into());
}

fn ask(question: Question) -> Promise {
    run_freely();
    ask_recorder(question)
}

/// Returns the shown instant as soon as it is complete, or `null` if the present is shown.
fn past() -> Promise {
    let settled = ask(Question::Settled);
    future_to_promise(async {
        JsFuture::from(settled).await?;
        let model = model();
        Ok(if model.shows_past() { cluster_object(&model, model.shown()) } else { JsValue::NULL })
    })
}

/// Returns the node with this number.
fn node(number: &JsValue) -> Result<NodeId, String> {
    let members = model().members();
    let found = members.iter().copied().find(|id| number.as_f64() == Some(f64::from(id.0)));
    found.ok_or_else(|| format!("there is no such node; use a number from 1 to {}", members.len()))
}

fn crash(number: JsValue) -> Result<Promise, String> {
    let crashed = replies::call(ScriptCall::Crash(node(&number)?));
    Ok(future_to_promise(async {
        JsFuture::from(crashed).await?;
        Ok(object([("id", number), ("role", "crashed".into())]))
    }))
}

/// Sends a request about the members or the leader to the live cluster.
fn administer(request: &dyn Fn() -> Result<AdminRequest, String>) -> Result<Promise, String> {
    run_freely();
    if model().shows_past() {
        return Err("the page shows the past or a branch. Call ftqueue.look() to show the present".to_owned());
    }
    Ok(replies::call(ScriptCall::Administer(request()?)))
}

fn add_request(options: &JsValue) -> Result<AdminRequest, String> {
    let is_learner = if options.is_undefined() { Some(false) } else { browser::get(options, "learner").as_bool() };
    let is_learner = is_learner.ok_or("addNode expects nothing, or an object whose field learner is true or false")?;
    let goal = if is_learner { Standing::Learner } else { Standing::Voter };
    Ok(AdminRequest::ChangeMembers(Change::of(model().next_node()?, goal)))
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
fn look(at_ms: JsValue) -> Result<Promise, String> {
    let at = instant(&at_ms)?;
    run_freely();
    let (is_live, now) = (model().shown_run() == LIVE, model().now());
    if let Some(at) = at.filter(|at| is_live && at.since(now) > AHEAD_MAX) {
        return Err(format!("{at} has not come yet: it is {now}"));
    }
    Ok(ask_recorder(Question::Look(at)))
}
