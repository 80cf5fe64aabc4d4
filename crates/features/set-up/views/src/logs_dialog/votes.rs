//! The table of who would vote for whom.

use leptos::prelude::*;
use page_protocol::{Ballot, Candidacy, LogsReport, LogsRun};
use views::common::widgets::act;

use super::{answered, can_run, report_text, run, unless};

fn winners(report: &LogsReport) -> String {
    let winners = report.given.nodes.iter().zip(&report.candidates).filter(|(_, it)| it.can_win);
    winners.map(|(node, _)| node.name.as_str()).collect::<Vec<_>>().join(", ")
}

pub(super) fn section() -> AnyView {
    let heading = |report: &LogsReport| {
        let heading = if winners(report).is_empty() { "No node can be elected now." } else { "Can be elected now:" };
        heading.to_owned()
    };
    let key = |report: &LogsReport| {
        let needed = report.given.nodes.len() / 2 + 1;
        format!(
            "A row is a candidate, a column a voter; a majority is {needed}. Voters compare the candidate's last term with their own, and then the length."
        )
    };
    view! {
        <section class="setup-votes" hidden=unless(|report| !report.candidates.is_empty())>
            <h3>
                <span>{report_text(heading)}</span>
                " "
                <span data-own-text="">{report_text(winners)}</span>
            </h3>
            <p class="hint">{report_text(key)}</p>
            <div tabindex="0" role="group" aria-label="Who would vote for whom">
                {|| answered(|report| Some(table(report)))}
            </div>
        </section>
    }
    .into_any()
}

fn table(report: &LogsReport) -> AnyView {
    let names = || report.given.nodes.iter().map(|node| node.name.clone());
    let voters = names()
        .map(|name| {
            view! {
                <th scope="col" data-own-text="">
                    {name}
                </th>
            }
        })
        .collect_view();
    let standing = names().zip(&report.candidates).enumerate().filter(|(_, (_, it))| !it.ballots.is_empty());
    let rows = standing.map(|(row, (name, it))| candidate(row, name, it.clone())).collect_view();
    view! {
        <table>
            <thead>
                <tr>
                    <td></td>
                    <th scope="col">"Votes"</th>
                    {voters}
                    <td></td>
                </tr>
            </thead>
            <tbody>{rows}</tbody>
        </table>
    }
    .into_any()
}

fn candidate(row: usize, name: String, Candidacy { ballots, votes, can_win }: Candidacy) -> AnyView {
    let ballots = ballots.into_iter().map(|(ballot, why)| {
        let (class, answer) = match ballot {
            Ballot::Yes => ("ok", "Yes"),
            Ballot::Later => ("ok", "In a later term"),
            Ballot::No => ("warn", "No"),
            Ballot::Silent => ("", "–"),
        };
        view! {
            <td>
                <b class=class>{answer}</b>
                " "
                <small>{why}</small>
            </td>
        }
    });
    view! {
        <tr class:wins=can_win>
            <th scope="row" data-own-text="">
                {name}
            </th>
            <td>
                <b>{votes}</b>
                " "
                <small>{if can_win { "enough" } else { "too few" }}</small>
            </td>
            {ballots.collect_view()}
            <td>
                <button disabled=unless(can_run) on:click=act(move || run(LogsRun::Start(Some(row))))>
                    "Start its election"
                </button>
            </td>
        </tr>
    }
    .into_any()
}
