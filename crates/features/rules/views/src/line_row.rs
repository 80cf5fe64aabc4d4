//! The row of one line of Raft: its question and its body. Unfolded, it has the field for an edit, and leads to the
//! line's uses.

use leptos::html::Textarea;
use leptos::prelude::*;
use model::state::panel::Panel;
use model::state::rules::{Row, tally};
use page_protocol::{Request, UsesRequest};
use raft_core::Line;
use rules::state::RulesCommand;
use rules::state::draft::{Draft, Mistake};
use rules::state::lines::help;
use shell::host::send;
use views::common::widgets::{self, Flag, Text, act, flag, item, list, panel_flag, panel_text, pressed};
use web_sys::{Event, KeyboardEvent};

use super::prediction::{find_out, predict_and_find_out, unfolding};
use crate::typed_lines::with_sheet;

fn with_draft<T>(look: impl FnOnce(&Draft) -> T) -> T {
    with_sheet(|sheet| look(&sheet.draft))
}

fn typed(line: Line) -> Text {
    Box::new(move || with_draft(|draft| draft.text(line)))
}

/// Returns the row.
pub(super) fn line_row(line: Line) -> AnyView {
    let head = view! {
        <span>{line.question()}</span>
        <code lang="en">{typed(line)}</code>
        <small>{line.source().to_string()}</small>
    };
    let is_changed = Box::new(move || with_draft(|draft| draft.is_changed(line)));
    unfolding(Row::Line(line), line.name(), is_changed, head.into_any(), move || editor(line))
}

fn editor(line: Line) -> AnyView {
    let field = NodeRef::<Textarea>::new();
    let help = help(line);
    let mistake = Memo::new(move |_| with_draft(|draft| draft.edit(line).err()));
    let is_wrong: Text = Box::new(move || pressed(widgets::current(mistake).is_some()));
    let is_unchanged: Flag = Box::new(move || !with_draft(|draft| draft.is_changed(line)));
    let input = widgets::on(move |event: Event| send(RulesCommand::Type(line, event_target_value(&event))));
    let key = widgets::on(|event: KeyboardEvent| {
        if event.key() == "Enter" && !event.shift_key() && !event.is_composing() {
            event.prevent_default();
            find_out();
        }
    });
    let argument = move |(name, _): &(&'static str, _)| {
        let name = *name;
        view! {
            <button title="Put this name into the line" on:click=act(move || insert(line, field, name))>
                <code>{name}</code>
            </button>
        }
    };
    let prepared = move |&(words, body): &(&'static str, &'static str)| {
        let is_chosen: Text = Box::new(move || pressed(with_draft(|draft| draft.text(line) == body)));
        view! {
            <button aria-pressed=is_chosen on:click=act(move || send(RulesCommand::Type(line, body.to_owned())))>
                {words}
            </button>
        }
    };
    view! {
        <div class="rule-body">
            <p>{line.reason()}</p>
            <label for="rule-field">
                <code>{line.name()}" ="</code>
            </label>
            <textarea
                id="rule-field"
                node_ref=field
                rows="1"
                lang="en"
                spellcheck="false"
                autocapitalize="off"
                autocomplete="off"
                enterkeyhint="go"
                aria-invalid=is_wrong
                aria-describedby="rule-mistake rule-arguments"
                prop:value=typed(line)
                on:input=input
                on:keydown=key
            ></textarea>
            <div id="rule-mistake" aria-live="polite">
                {move || widgets::current(mistake).map(pointed_at)}
            </div>
            <p class="rule-was" hidden=is_unchanged>
                <span>
                    <span>"Raft has:"</span>
                    " "
                    <code lang="en">{line.body()}</code>
                </span>
                {undo(line, field)}
            </p>
            <div class="rule-chips" role="group" aria-label="Prepared changes">
                {help.prepared.iter().map(prepared).collect_view()}
            </div>
            <div class="rule-names" role="group" aria-label="Arguments">
                {line.arguments().iter().map(argument).collect_view()}
            </div>
            <p id="rule-arguments">{help.arguments}</p>
            {other_changes(line, field)}
            {predict_and_find_out()}
            {uses(line)}
        </div>
    }
    .into_any()
}

/// Puts a name in place of the selection, because a phone makes it hard to type.
fn insert(line: Line, field: NodeRef<Textarea>, name: &str) {
    let Some(field) = field.get_untracked() else { return };
    let start = field.selection_start().ok().flatten().unwrap_or(0);
    let end = start + name.len() as u32;
    if field.set_range_text(name).and_then(|()| field.set_selection_range(end, end)).is_ok() {
        let _ = field.focus();
        send(RulesCommand::Type(line, field.value()));
    }
}

fn pointed_at(Mistake { pieces, why }: Mistake) -> AnyView {
    let [before, wrong, after] = pieces;
    view! {
        <code lang="en">{before}<mark>{wrong}</mark>{after}</code>
        <p>{why}</p>
    }
    .into_any()
}

fn undo(line: Line, field: NodeRef<Textarea>) -> AnyView {
    let restore = act(move || {
        send(RulesCommand::Type(line, line.body()));
        // This button disappears, and the field would call up the keyboard of a phone.
        let head = field.get_untracked().and_then(|field| field.closest(".rule-row").ok()?);
        if let Some(head) = head.and_then(|row| row.first_element_child()) {
            let _ = wasm_bindgen::JsCast::unchecked_into::<web_sys::HtmlElement>(head).focus();
        }
    });
    view! {
        <button data-undo=line.name() on:click=restore>
            "Undo"
        </button>
    }
    .into_any()
}

/// Lists the other changed lines, because the search takes them all.
fn other_changes(own: Line, field: NodeRef<Textarea>) -> AnyView {
    let row = move |line: Line| {
        item(line.name().to_owned(), move || {
            view! {
                <p class="rule-was warn">
                    <span>
                        <span>"Also changed:"</span>
                        " "
                        <code lang="en">{line.name()}" = "{typed(line)}</code>
                    </span>
                    {undo(line, field)}
                </p>
            }
        })
    };
    list(Box::new(move || with_draft(|draft| draft.changed().filter(|line| *line != own).map(row).collect())))
}

/// Returns the buttons that go through the instants at which the line has decided something in the shown run.
fn uses(line: Line) -> AnyView {
    fn of(panel: &Panel, line: Line) -> Option<&page_protocol::LineUses> {
        panel.uses.as_ref().filter(|uses| uses.line == line.name())
    }
    let step = move |later: bool, name: &'static str, sign: &'static str| {
        let has_none = panel_flag(move |panel| of(panel, line).is_none_or(|uses| uses.count == 0));
        view! {
            <button
                aria-label=name
                title=name
                disabled=has_none
                on:click=widgets::request(move || Request::Uses(UsesRequest::Visit { later }))
            >
                {sign}
            </button>
        }
    };
    let tally = move |says: fn(&page_protocol::LineUses) -> bool| {
        panel_text(move |panel| of(panel, line).filter(|uses| says(uses)).map(tally).unwrap_or_default())
    };
    view! {
        <div class="rule-uses" hidden=flag(|model| model.may_ask_recorder().is_err())>
            // Screen readers announce only a visited use, because the total keeps growing.
            <p>
                <span>{tally(|uses| uses.position.is_none())}</span>
                <span aria-live="polite">{tally(|uses| uses.position.is_some())}</span>
            </p>
            {step(false, "Previous use", "‹")}
            {step(true, "Next use", "›")}
        </div>
    }
    .into_any()
}
