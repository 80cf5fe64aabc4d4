//! Leads from a rule to a run without it, and from such a run back to the same moves with the rule.

use leptos::prelude::*;
use model::Command;
use page_protocol::dare_without;
use raft_core::Rule;
use share_views::episode_link::{self, Way};
use shell::browser::{self, clipboard};
use shell::episodes::Episodes;
use shell::host::{model, notify, report, send};
use shell::lesson::learning;
use story::requests::Passage;
use story::what_if::Change;
use trace::rules::title;
use views::common::widgets::act;
use what_if::messages::LinkToWhatIf;

use super::side_by_side;

/// Returns the button that takes a rule away: in its dare if it has one, and else in a what-if of the shown episode. It
/// names the rule, because a card can show several.
pub fn button(rule: Rule) -> AnyView {
    if dare_without(rule).is_some() {
        view! {
            <button data-do="take-rule" on:click=act(move || send(Command::OpenDare(rule)))>
                {format!("Take away the rule “{}”", title(rule))}
            </button>
        }
        .into_any()
    } else {
        let play = act(move || browser::spawn(async move { report(play_without(rule).await) }));
        view! {
            <button data-do="without-rule" aria-haspopup="dialog" on:click=play>
                {Change::Without(rule).question(&|rule| title(rule).to_owned())}
            </button>
        }
        .into_any()
    }
}

async fn play_without(rule: Rule) -> Result<(), String> {
    let episodes = Episodes::of_shown_run().await?;
    if episodes.all[episodes.shown].ended.is_none() {
        return Err("This episode has not ended yet. Let it go on, or choose an earlier one.".to_owned());
    }
    if let Some(passage) = episodes.passage(episodes.with_consequence(episodes.shown)) {
        side_by_side::open(passage, Change::Without(rule)).await;
    }
    Ok(())
}

/// Plays the shown run beside the same moves with Raft's own lines and all rules.
pub(crate) fn compare_with_rule() {
    if model().shows_dare() {
        return compare_dare();
    }
    browser::spawn(async { report(play_with_rule().await) });
}

async fn play_with_rule() -> Result<(), String> {
    let episodes = Episodes::of_shown_run().await?;
    if let Some(passage) = Passage::whole(episodes.run, &episodes.all, episodes.end) {
        side_by_side::open(passage, Change::AllRules).await;
    }
    Ok(())
}

/// Plays the moves of the shown dare beside the same moves with its rule.
fn compare_dare() {
    browser::spawn(async {
        if let Some((passage, change)) = moves_of_dare().await {
            side_by_side::open(passage, change).await;
        }
    });
}

/// Copies the link to that comparison.
pub(crate) fn copy_dare_link() {
    clipboard::reserve();
    share_dare(Way::Link);
}

/// Passes that comparison on.
pub(crate) fn share_dare(way: Way) {
    browser::spawn(async move {
        if let Some((passage, change)) = moves_of_dare().await {
            episode_link::open_for(
                way,
                &LinkToWhatIf(passage.clone(), change),
                &passage,
                side_by_side::question(change).await,
            );
        }
    });
}

async fn moves_of_dare() -> Option<(Passage, Change)> {
    let dare = (learning().lesson).with_untracked(|view| view.as_ref()?.dare().cloned())?;
    let episodes = Episodes::of_shown_run().await.map_err(notify).ok()?;
    let passage = Passage::after(episodes.run, &episodes.all, dare.began, dare.stands_at)?;
    Some((passage, dare.rule().map_or(Change::AllRules, Change::With)))
}
