//! The first thing that a person reads: the headline, the leaders and the guarantees.

use observed::Verdict;

use super::action::Action;
use super::dom::{El, button, el, part};
use super::{patterns, quotes};
use crate::protocol::{Gesture, Item, Judged, Leader, Report, Request, ShownStep, Side, Source};

pub(super) fn show(report: &Report) {
    let class = if report.is_broken { "h3.first-line.is-bad" } else { "h3.first-line" };
    let first = [el(class).attr("tabindex", "-1").say(&report.headline), el("p.summary").say(&report.summary)];
    let has_finding = report.guarantees.first().is_some_and(|first| !first.lines.is_empty());
    let is_guessed = report.patterns.as_ref().is_some_and(|patterns| patterns.is_guessed);
    let is_suspected = |it: &Judged| it.verdict == Verdict::Unknown && !it.lines.is_empty();
    let check = (is_guessed && report.guarantees.iter().any(is_suspected))
        .then(|| button("Check the guessed patterns…", &Action::CheckPatterns));
    let offers = report.patterns.as_ref().and_then(patterns::offers);
    part(".first-answer").cleared().with(first).with(offers).with(check);
    let notices = el("ul.file-notices").with(report.notices.iter().map(|notice| el("li").say(notice)));
    let leaders = el("ol.leaders").with(report.leaders.iter().map(leader));
    let remarks = el("ul.remarks").with(report.remarks.iter().map(|it| item("li.dim", it)));
    let failures = el("ul.remarks").with(report.failures.iter().map(|it| item("li", it)));
    let guarantees = el("ul.guarantees").with(report.guarantees.iter().map(guarantee));
    let details = el("ul.remarks").with(report.details.iter().map(|it| item("li", it)));
    let complaints = el("ul.remarks").with(report.complaints.iter().map(complaint));
    let mut sections = [
        (!report.details.is_empty()).then(|| section("At the end of the lines", [details])),
        (!report.leaders.is_empty() || !report.remarks.is_empty()).then(|| section("Who led when", [leaders, remarks])),
        (!report.complaints.is_empty()).then(|| section("The lines complain of", [complaints])),
        (!report.failures.is_empty()).then(|| section("The tester reports", [failures])),
        (!report.guarantees.is_empty()).then(|| section("Guarantees, in what these files show", [guarantees])),
    ];
    let stall = report.stall.as_ref().map(|it| step("Where progress stops: a lead, not proven", "li", it));
    let wrong_step = report.wrong_step.as_ref().map(|it| step("The first wrong step", "li.is-broken", it));
    if report.is_broken || has_finding {
        sections.reverse();
    }
    let (before, after) = if has_finding { (None, stall) } else { (stall, None) };
    let mut sections = [wrong_step, before].into_iter().chain(sections).chain([after]).flatten();
    let answers = part(".findings").cleared().with(sections.next());
    let answers = answers.with((!report.notices.is_empty()).then_some(notices));
    answers.with(sections).0.set_scroll_top(0);
}

fn section<const N: usize>(title: &str, children: [El; N]) -> El {
    el("section").with([el("h4").say(title)]).with(children)
}

/// Returns a button that leads to a line.
fn visit(source: &Source) -> El {
    let go = Action::Send(Request::View(Side::Theirs, Gesture::Go(source.place)));
    el("button.source").own(&source.label).does(&go)
}

fn item(tag: &str, item: &Item) -> El {
    let node = (!item.node.is_empty()).then(|| el("b").own(&item.node).own(" "));
    el(tag).with(node).say(&item.text).own(" ").with(item.source.iter().map(visit))
}

fn leader(leader: &Leader) -> El {
    let hue = leader.term.map_or("li".to_owned(), |term| format!("li.t{}", term % 5));
    let warnings = (!leader.warnings.is_empty()).then(|| {
        let list = el("ul.warnings").with(leader.warnings.iter().map(|it| item("li", it)));
        list.label("aria-label", "Warnings before the election")
    });
    el(&hue)
        .with([el("p.num.dim").say(&leader.at), item("p.title", &leader.title)])
        .with((!leader.reason.text.is_empty()).then(|| item("p", &leader.reason)))
        .with(warnings)
}

fn quote((source, text): &(Source, String)) -> El {
    el("div.quote").with([visit(source)]).with(quotes::all(text))
}

fn complaint((level, extent, (source, text)): &(String, String, (Source, String))) -> El {
    let head = el("p").with([el("b").say(level)]).own(", ").say(extent).own(" ").with([visit(source)]);
    el("li.quote").with([head, el("code").own(text)])
}

fn step(title: &str, tag: &str, step: &ShownStep) -> El {
    let rule = (!step.rule.is_empty()).then(|| el("p.dim").say(&step.rule));
    let card = el(tag).with([el("p.explanation").say(&step.text)]).with(rule);
    section(title, [el("ul.guarantees").with([card.with(step.lines.iter().map(quote))])])
}

fn guarantee(judged: &Judged) -> El {
    let (tag, sign) = match judged.verdict {
        Verdict::Broken => ("li.is-broken", "✗"),
        Verdict::Held => ("li.is-held", "✓"),
        Verdict::Unknown => ("li.is-unknown", "?"),
    };
    let head = el("p.title").label("title", &judged.statement).with([
        el("span.sign").attr("aria-hidden", "true").own(sign),
        el("span").say(&judged.name),
        el("span.state").say(judged.verdict.words()),
    ]);
    let statement = (!judged.lines.is_empty()).then(|| el("p.dim").say(&judged.statement));
    let text = (!judged.text.is_empty()).then(|| el("p.explanation").say(&judged.text));
    let lines = judged.lines.iter().map(quote);
    let compare = Action::Compare(Some(judged.rule.clone()));
    let offer = (judged.verdict == Verdict::Broken).then(|| button("Show our Raft without this rule", &compare));
    el(tag).with([head]).with(statement).with(text).with(lines).with(offer)
}
