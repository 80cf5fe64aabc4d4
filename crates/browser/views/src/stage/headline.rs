//! The state of the cluster in words, in the top line.

use leptos::prelude::*;
use model::Model;
use model::state::questions::of_headline;
use model::state::ring::availability::availability;
use page_protocol::Harm;
use shell::signals::signals;
use story::recovery::data_loss;
use story::viewpoint::Viewpoint;
use story::{Claim, Suggestion, headline};

use crate::common::screen::{Screen, Source};
use crate::common::widgets::text;

/// From this delay on, the page says that the network is slow. In milliseconds.
const SLOW_DELAY_MS: u64 = 50;

/// What the top line says.
#[derive(Default, PartialEq)]
struct Said {
    state: String,
    detail: String,
    /// Whether the detail describes the network. Such a detail stays where space is short.
    is_about_network: bool,
    is_harm: bool,
    question: String,
    /// How many voters run, and how many are needed.
    numbers: String,
}

/// The headline and its detail.
#[component]
pub fn Headline(source: Source) -> impl IntoView {
    let now = Memo::new(move |_| source.watch(said));
    let part = move |part: fn(&Said) -> &str| text(move |_| part(&now.read()).to_owned());
    view! {
        <p class="headline" title=part(|it| &it.numbers) data-why=part(|it| &it.question)>
            <b class=part(|it| if it.is_harm { "bad" } else { "" })>{part(|it| &it.state)}</b>
            " "
            <span class=part(|it| if it.is_about_network { "network" } else { "" })>{part(|it| &it.detail)}</span>
        </p>
    }
}

/// Reports whether the page says what it is, because a person has done nothing and the cluster needs no help.
pub(super) fn is_first_screen(model: &Model) -> bool {
    let cluster = model.shown();
    let is_whole = || cluster.members_only().all(|node| node.runs()) && data_loss(cluster).is_none();
    model.is_untouched() && is_whole()
}

/// Returns why the nodes elect no leader, if the page was opened with a network that is too slow.
pub(super) fn slow_start(model: &Model) -> Option<Claim> {
    let Suggestion::LengthenTimers(round_trip_ms) = is_first_screen(model).then(|| model.suggestion())?? else {
        return None;
    };
    let timeout_ms = signals().settings.get().election_ms.1;
    Some(Claim::VotesTooLate { round_trip_ms, timeout_ms })
}

/// Names the rule that a dare lacks, until its first move.
fn missing_rule(screen: &Screen) -> Option<String> {
    screen.dare().filter(|dare| dare.stands_at == dare.began)?;
    let off = screen.page()?.panel().ablation.rules.ablated();
    Some(trace::rules::heading_without(*off.first()?))
}

fn said(screen: &Screen) -> Said {
    let (cluster, network) = (screen.cluster, bad_network(&screen.viewpoint()));
    let headline = headline(cluster);
    let (harm, dared) = (screen.harm(), missing_rule(screen));
    let (state, detail) = match (screen.page().is_some_and(is_first_screen), cluster.are_processes()) {
        _ if harm.is_some() => (harm.map(Harm::headline).unwrap_or_default().to_owned(), String::new()),
        // A phone has the text of a dare below the logs.
        _ if dared.is_some() => (dared.unwrap_or_default(), String::new()),
        (true, true) => ("A Raft cluster of real servers".to_owned(), String::new()),
        (true, false) => ("A real Raft cluster in this tab".to_owned(), String::new()),
        (false, _) => (headline.to_string(), headline.detail()),
    };
    Said {
        state,
        is_about_network: network.is_some(),
        is_harm: harm.is_some(),
        detail: network.unwrap_or(detail),
        question: of_headline(&headline),
        numbers: availability(cluster).text,
    }
}

/// Describes the network, if the settings make it slow or lossy.
fn bad_network(viewpoint: &Viewpoint) -> Option<String> {
    let (delay, loss) = (viewpoint.delay_ms, viewpoint.loss_percent);
    match (delay >= SLOW_DELAY_MS, loss > 0) {
        (true, true) => Some(format!("Messages take {delay} ms, and {loss} % get lost.")),
        (true, false) => Some(format!("Messages take {delay} ms.")),
        (false, true) => Some(format!("{loss} % of all messages get lost.")),
        (false, false) => None,
    }
}
