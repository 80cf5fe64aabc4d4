//! Quotes from a person's files: a message as a card, and any other line as it is.

use super::dom::{El, el};
use crate::message_card::{MessageCard, cards};

/// Returns an element for each line of a text.
pub(super) fn all(text: &str) -> impl Iterator<Item = El> {
    // A whole line of JSON is a line of the file, and no message.
    text.lines().map(|line| match &cards(line)[..] {
        [first, ..] if first.name.is_empty() => el("code").own(line),
        [] => el("code").own(line),
        cards => el("div.message-cards").with(cards.iter().map(card)),
    })
}

fn card(card: &MessageCard) -> El {
    let row = |(name, value, meaning): &(String, String, &str)| {
        el("tr").with([el("th").attr("scope", "row").own(name), el("td").own(value), el("td").say(meaning)])
    };
    el("table.message-card").with([el("caption").own(&card.name)]).with(card.fields.iter().map(row))
}
