//! The parts of the dialog that are always there, and the line that says what goes on.

use super::action::Action;
use super::dom::{El, ROOT, button, el, part};
use super::{patterns, preview, timeline};
use crate::protocol::{Request, Side};

/// What can be opened: each kind of file, with its examples.
const KINDS: [(&str, &str); 4] = [
    ("Logs of servers", "etcd, PD, Consul, Vault, Nomad, rqlite, TiKV, Kafka, NATS"),
    ("Any other log", "such as the debug lines of a test of MIT 6.5840"),
    ("Histories", "history.edn of Jepsen or Maelstrom, and the pages of Porcupine"),
    ("Traces", "the format raft-events, a run of “ftq test”, and the state trace of etcd"),
];

/// Creates the dialog. `send` gets the gestures on the timelines.
pub(super) fn create(send: fn(Request)) -> El {
    let chooser = |class: &str| el(&format!("input.{class}")).attr("type", "file").attr("multiple", "").shown(false);
    let head = el("header").with([
        el("h2").attr("id", "own-raft-title").say("Your own Raft"),
        el("span.size.dim"),
        el("select.run-choice").label("aria-label", "The run in these files").shown(false),
        el("div.file-tools").shown(false).with([
            button("Patterns", &Action::TogglePatterns).attr("class", "show-patterns"),
            button("Other files…", &Action::Begin),
            button("Share…", &Action::AskLink),
        ]),
        el("button.dismiss").own("×").label("aria-label", "Close").does(&Action::Close),
        chooser("choose-files"),
        chooser("choose-folder").attr("webkitdirectory", ""),
    ]);
    let status = el("div.state-line").shown(false).with([
        el("span").attr("role", "status"),
        el("progress").attr("max", "1").label("aria-label", "Reading the files…"),
        button("Cancel", &Action::Cancel),
    ]);
    let [shared_text, extent] = preview::create();
    let link = el("div.link-line").shown(false).with([
        el("span").attr("role", "status"),
        shared_text,
        extent,
        el("input").attr("type", "text").attr("readonly", "").label("aria-label", "The link"),
        button("Copy the link", &Action::Send(Request::Link)).attr("class", "copy"),
        button("Save as a page", &Action::Send(Request::Page)).attr("class", "save-page"),
        button("Close", &Action::CloseLink),
    ]);
    let pasted = el("textarea.pasted").attr("rows", "5").attr("spellcheck", "false");
    let begin = el("div.begin").with([
        el("h3.first-line").say("Drop the logs of your Raft here."),
        el("p").say(
            "The page tells who led when and why that changed, and whether a guarantee is broken. Nothing is uploaded.",
        ),
        el("div.marks").with([
            button("Choose files…", &Action::ChooseFiles).attr("class", "primary"),
            button("Choose a folder…", &Action::ChooseFolder),
        ]),
        el("label").with([el("h4").say("Or paste lines, one log after the other"), pasted]),
        el("div.marks").with([button("Read the pasted lines", &Action::ReadPasted)]),
        el("dl").with(KINDS.into_iter().flat_map(|(kind, examples)| [el("dt").say(kind), el("dd").say(examples)])),
    ]);
    let ours = el("div.ours-head").with([
        el("div").attr("role", "status").with([el("h4"), el("p.ours-violation")]),
        button("Hide it", &Action::Compare(None)),
    ]);
    let lines =
        el("div.file-lines").attr("tabindex", "0").attr("role", "region").label("aria-label", "Lines of the file");
    let run = el("div.run").shown(false).with([
        el("div.first-answer").attr("role", "status"),
        el("div.findings").attr("tabindex", "0").attr("role", "region").label("aria-label", "Leaders and guarantees"),
        el("div.stage").with([
            patterns::create(),
            el("section.theirs").with([timeline::create(Side::Theirs, send)]),
            el("section.ours").shown(false).with([ours, timeline::create(Side::Ours, send)]),
            el("section.file").with([
                el("div.file-message")
                    .shown(false)
                    .attr("tabindex", "0")
                    .attr("role", "region")
                    .label("aria-label", "The selected message"),
                el("details.file-choice").with([el("summary").say("Lines of the file")]),
                el("div.file-head"),
                lines,
            ]),
        ]),
    ]);
    // The dialog translates its own texts.
    let dialog = el("dialog").attr("id", ROOT).attr("aria-labelledby", "own-raft-title").attr("data-own-text", "");
    dialog.with([head, status, link, begin, run])
}

/// Shows the place for dropping and pasting, or the run.
pub(super) fn show_begin(is_shown: bool) {
    part(".begin").shown(is_shown);
    part(".run").shown(!is_shown);
    part(".file-tools").shown(!is_shown);
    part(".link-line").shown(false);
}

/// Says what goes on, with a bar and a button to cancel if it is work. An empty text hides the line.
pub(super) fn say(text: &str, is_working: bool) {
    part(".state-line").shown(!text.is_empty());
    part(".state-line span").cleared().say(text);
    let _ = part(".state-line progress").shown(is_working).0.remove_attribute("value");
    part(".state-line button").cleared().say(if is_working { "Cancel" } else { "Close" });
}
