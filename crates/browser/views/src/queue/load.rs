//! The panel of the load generator.

use leptos::prelude::*;
use model::Command;
use model::load::{self, LoadCommand, Mix, Numbers, Plan};
use model::state::settings::Range;
use shell::host::{model, send};
use shell::signals::signals;
use shell::{browser, stored_settings, typed_text};

use super::latencies::Latencies;
use crate::common::field;
use crate::common::widgets::{self, act, flag, text};

/// The whole panel.
#[component]
pub(crate) fn Load() -> impl IntoView {
    let plan = follow(|load| load.plan);
    let running = follow(|load| load.is_running());
    let numbers = follow(|load| load.numbers);
    let outcomes = follow(|load| load.outcomes.clone());
    let change = |change: &dyn Fn(&mut Plan)| {
        let mut plan = model().load().plan;
        change(&mut plan);
        send(Command::Load(LoadCommand::SetPlan(plan)));
    };
    let number = move |range: Range, value: fn(&mut Plan) -> &mut u32| {
        let set = move |typed: f64| change(&|plan| *value(plan) = typed as u32);
        let stored = typed_text::stored(range.label);
        if let Some(Ok(typed)) = stored.map(|text| range.check(stored_settings::number(&text))) {
            // The model can't take a command while a view reads it.
            browser::after(0, move || set(typed));
        }
        field::number(
            range,
            Box::new(move || {
                // The signal follows only in the next frame, and the field would show the old number until then.
                plan.track();
                let mut present = model().load().plan;
                f64::from(*value(&mut present))
            }),
            Box::new(move |typed| {
                typed_text::store(range.label, &typed.to_string());
                set(typed);
            }),
        )
    };
    view! {
        <details class="load" name="queue-lists">
            <summary>
                "Load"
                <span class="num">
                    {text(move |_| if running.get() { summary(&numbers.get()) } else { String::new() })}
                </span>
            </summary>
            <div class="load-row">
                {number(load::RATE, |plan| &mut plan.rate)} {number(load::BATCH, |plan| &mut plan.batch)}
                <select
                    aria-label="Mix"
                    on:change=widgets::on(move |event| {
                        let chosen = event_target_value(&event)
                            .parse::<usize>()
                            .ok()
                            .and_then(|position| Mix::ALL.get(position));
                        change(&|plan| plan.mix = chosen.map_or(Mix::Pushes, |(mix, _)| *mix));
                    })
                >
                    {Mix::ALL
                        .iter()
                        .enumerate()
                        .map(|(position, (this, name))| {
                            view! {
                                <option value=position selected=*this == plan.get_untracked().mix>
                                    {*name}
                                </option>
                            }
                        })
                        .collect_view()}
                </select>
                <button
                    class=text(move |_| if running.get() { "on" } else { "" }.to_owned())
                    on:click=act(|| send(Command::Load(LoadCommand::StartOrStop)))
                >
                    {text(move |_| if running.get() { "Stop load" } else { "Start load" }.to_owned())}
                </button>
                <button
                    title="Repeat the load while every link loses 10 % of its messages"
                    on:click=act(|| send(Command::Load(LoadCommand::StartWithLoss)))
                >
                    "Again, 10 % loss"
                </button>
            </div>
            <p class="hint">"Each load gets a row of results when it stops."</p>
            <table class="outcomes" hidden=flag(move |_| outcomes.with(Vec::is_empty))>
                <tr>
                    <th data-word="lost">"loss"</th>
                    <th>"delay"</th>
                    <th>"ops/s"</th>
                    <th>"p50"</th>
                    <th>"p95"</th>
                    <th title="Terms that began during the load">"elections"</th>
                </tr>
                <For each=move || outcomes.get() key=|outcome| outcome.number let:outcome>
                    <tr>
                        <td>{format!("{} %", outcome.loss_percent)}</td>
                        <td>{format!("{} ms", outcome.delay_ms)}</td>
                        <td>{format!("{:.0}", outcome.numbers.rate)}</td>
                        <td>{format!("{:.0} ms", outcome.numbers.p50_ms)}</td>
                        <td>{format!("{:.0} ms", outcome.numbers.p95_ms)}</td>
                        <td>{outcome.elections.to_string()}</td>
                    </tr>
                </For>
            </table>
            <div hidden=flag(move |_| outcomes.with(Vec::is_empty))>
                <Latencies outcomes />
            </div>
        </details>
    }
}

/// Returns a value of the load that updates itself.
fn follow<T: PartialEq + Send + Sync + 'static>(read: fn(&load::Load) -> T) -> Memo<T> {
    Memo::new(move |_| {
        signals().changes.track();
        read(model().load())
    })
}

fn summary(numbers: &Numbers) -> String {
    let failed = if numbers.failed > 0 { format!(" · {} failed", numbers.failed) } else { String::new() };
    let loss = match signals().settings.with(|settings| settings.loss_percent) {
        0.0 => String::new(),
        percent => format!(" · {percent} % lost"),
    };
    format!("{:.0} ops/s · p50 {:.0} · p95 {:.0} ms{failed}{loss}", numbers.rate, numbers.p50_ms, numbers.p95_ms)
}
