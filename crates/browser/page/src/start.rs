//! Opens the page: finds a cluster for this tab, shows it and starts its nodes.

use model::{Browser, Input, LinkKind, Opening, Topic};
use shell::host::{self, model};
use shell::layout::{self, Preset};
use shell::nodes::{cluster_slot, other_cluster, previous_page};
use shell::sharing::link;
use shell::signals::signals;
use shell::{address, browser, effects, frames, stored_settings};
use views::ring::painter;
use wasm_bindgen::prelude::*;

use crate::lazy_views;

/// Opens the page. The document calls this once, after it has loaded this module.
///
/// A Worker loads the same module, but calls [`worker::start_node`] instead.
///
/// # Errors
/// Returns the reason if the page has no place for a cluster.
#[wasm_bindgen]
#[allow(unreachable_pub, reason = "JavaScript calls it")]
pub async fn open_page() -> Result<(), JsValue> {
    console_error_panic_hook::set_once();
    open().await.map_err(JsValue::from)
}

async fn open() -> Result<(), String> {
    if link().is_some() {
        browser::show_start_message("Opening the shared run…");
    } else if matches!(address::read().topic(), Topic::Named(_) | Topic::Linked(_)) {
        browser::show_start_message("Opening the lesson…");
    }
    let (mut home, refused) = cluster_slot::acquire().await;
    let before = previous_page::how_it_ended(&home, refused.is_some());
    let is_cluster_handled = home.beside.is_some() || refused.is_some();
    let (mut settings, changed) = stored_settings::load(&home.settings_key(), is_cluster_handled);
    if let Some(nodes) = browser::processes().or(home.beside.as_ref().map(|(_, nodes)| *nodes)) {
        settings.nodes = nodes;
    }
    let found = cluster_slot::find_epoch(home.root(settings.nodes)).await;
    home.epoch = found.clone().unwrap_or_default();
    let last_stored = cluster_slot::last_stored_node(&home, settings.nodes).await;
    let root_without_logs = home.root(settings.nodes).filter(|_| found.is_ok() && last_stored.is_none());
    let missed = root_without_logs.and_then(|root| previous_page::missed_logs(&root));
    let is_recorded = !stored_settings::address_says("record", "no");
    let opening = Opening {
        build: worker::BUILD,
        seed: browser::seed(),
        home,
        earlier_nodes: browser::last_process().or(last_stored),
        settings,
        tempo: Preset::of_document().tempo(),
        unfolded: layout::unfolded(),
        is_recorded,
        browser: Browser {
            has_processes: browser::processes().is_some(),
            has_fixed_speed: stored_settings::address_has("speed"),
            processors: browser::window().navigator().hardware_concurrency() as u32,
            ..Browser::default()
        },
    };
    host::open(opening, effects::carry_out)?;
    signals();
    host::look_at_browser();
    painter::show();
    catch_up_on_return();
    frames::touch();
    frames::draw();
    if !is_recorded && link().is_some() {
        host::notify(
            "The run in this address was not opened: with record=no there is no recorder. Remove record=no from the address to see the run.".to_owned(),
        );
    }
    for text in [missed, before, refused, changed].into_iter().flatten() {
        host::notify(text);
    }
    let is_for_episode = link().is_some_and(|(kind, _)| kind != LinkKind::Instant) && browser::processes().is_none();
    match found {
        // Without a readable epoch record, nodes could start with empty logs and forget their votes.
        Err(why) => host::notify(format!("The nodes were not started: {why}.")),
        Ok(_) if settings.start_all && is_for_episode => start_when_shown(),
        Ok(_) if settings.start_all => other_cluster::start_initial_nodes(),
        Ok(_) => {}
    }
    lazy_views::fetch_in_time();
    Ok(())
}

/// Starts the nodes when the page first shows them. An election would change the logs of a person who only watches a link.
fn start_when_shown() {
    let has_started = std::cell::Cell::new(false);
    frames::on_frame(move || {
        if !has_started.get() && !model().shows_past() && browser::find("[data-link]").is_none() {
            has_started.set(true);
            browser::spawn(async { other_cluster::start_initial_nodes() });
        }
    });
}

/// Catches up when a person returns to the page: from another tab, or after the browser had frozen or cached the page.
///
/// The page then serves waiting clients and looks for a newer build. Clocks that stood still continue from where they
/// were.
fn catch_up_on_return() {
    let back = || {
        host::look_at_browser();
        if !browser::document().hidden() {
            host::input(Input::Returned);
            effects::check_for_new_build();
        }
    };
    browser::on(&browser::document(), "visibilitychange", back);
    browser::on(&browser::document(), "resume", back);
    browser::on(&browser::window(), "pageshow", back);
}
