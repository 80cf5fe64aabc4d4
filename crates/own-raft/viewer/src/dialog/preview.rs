//! Shows a person what a link or a saved page would contain, before they make one.

use super::dom::{El, el, part};
use crate::protocol::{Extent, Preview, Request};

/// Creates the parts that are always there.
pub(super) fn create() -> [El; 2] {
    let choice = el("label").with([el("input.share-all").attr("type", "checkbox")]);
    let text = el("textarea.shared-text")
        .attr("rows", "6")
        .attr("readonly", "")
        .attr("wrap", "off")
        .label("aria-label", "What is shared");
    [text, choice.say("Share all lines, with any secrets in them")]
}

/// Chooses how much is shared. The Worker takes its requests in order, so a link that is asked for afterwards has this
/// extent.
pub(super) fn ask(extent: Extent, send: fn(Request)) {
    part(".link-line span").cleared().say("Finding out what is shared…");
    part(".shared-text").set("value", "");
    // The link in this field may have another extent.
    part(".link-line > input").shown(false);
    part(".link-line .copy").shown(true);
    send(Request::Share(extent));
}

pub(super) fn show(preview: &Preview) {
    let (lines, all) = preview.lines;
    let sentence = match preview.extent {
        Extent::Used => format!(
            "A link or a page contains only the text below: the used words of {lines} of the {all} lines. \
             That includes the names of nodes and files."
        ),
        Extent::Everything => format!(
            "A link or a page contains all {all} lines of these files, with any names and secrets in them. \
             Everyone who gets it can read them."
        ),
    };
    let status = part(".link-line span").cleared().say(&sentence);
    if preview.is_cut {
        status.own(" ").say("The text is long, so only its beginning is shown here.");
    }
    part(".shared-text").set("value", &preview.text);
}
