//! The panel of the load generator.

use leptos::prelude::*;

use super::latencies::Latencies;
use crate::control::app::app;
use crate::control::load::{self, LoadPanel, Mix, Numbers};
use crate::state::settings::Range;
use crate::views::common::field;
use crate::views::common::widgets::{self, act, flag, text};

/// The whole panel.
#[component]
pub(crate) fn Load() -> impl IntoView {
    let panel = LoadPanel {
        running: RwSignal::new(false),
        rate: RwSignal::new(100),
        batch: RwSignal::new(1),
        mix: RwSignal::new(Mix::PushesAndPops),
        numbers: RwSignal::new(Numbers::default()),
        outcomes: RwSignal::new(Vec::new()),
    };
    let LoadPanel {
        running,
        rate,
        batch,
        mix,
        numbers,
        outcomes,
    } = panel;
    let number = move |range: Range, value: RwSignal<u32>| {
        field::number(
            range,
            Box::new(move || f64::from(value.get())),
            Box::new(move |typed| value.set(typed as u32)),
        )
    };
    view! {
        <details class="load" name="queue-lists">
            <summary>"Load" <span class="num">{text(move |_| if running.get() { summary(&numbers.get()) } else { String::new() })}</span></summary>
            <div class="load-row">
                {number(load::RATE, rate)}
                {number(load::BATCH, batch)}
                <select aria-label="Mix" on:change=widgets::on(move |event| {
                    let chosen = event_target_value(&event).parse::<usize>().ok().and_then(|position| Mix::ALL.get(position));
                    mix.set(chosen.map_or(Mix::Pushes, |(mix, _)| *mix));
                })>
                    {Mix::ALL.iter().enumerate().map(|(position, (this, name))| view! {
                        <option value=position selected=*this == mix.get_untracked()>{*name}</option>
                    }).collect_view()}
                </select>
                <button class=text(move |_| if running.get() { "on" } else { "" }.to_owned()) on:click=act(move || load::toggle(panel))>
                    {text(move |_| if running.get() { "Stop load" } else { "Start load" }.to_owned())}
                </button>
                <button title="Repeat the load while every link loses 10 % of its messages" on:click=act(move || load::start_with_loss(panel))>"Again, 10 % loss"</button>
            </div>
            <p class="hint">"Each load gets a row of results when it stops."</p>
            <table class="outcomes" hidden=flag(move |_| outcomes.with(Vec::is_empty))>
                <tr><th data-word="lost">"loss"</th><th>"delay"</th><th>"ops/s"</th><th>"p50"</th><th>"p95"</th><th title="Terms that began during the load">"elections"</th></tr>
                <For each=move || outcomes.get() key=|outcome| outcome.number let:outcome>
                    <tr>
                        <td>{format!("{} %", outcome.loss_percent)}</td><td>{format!("{} ms", outcome.delay_ms)}</td>
                        <td>{format!("{:.0}", outcome.numbers.rate)}</td><td>{format!("{:.0} ms", outcome.numbers.p50_ms)}</td>
                        <td>{format!("{:.0} ms", outcome.numbers.p95_ms)}</td><td>{outcome.elections.to_string()}</td>
                    </tr>
                </For>
            </table>
            <div hidden=flag(move |_| outcomes.with(Vec::is_empty))><Latencies outcomes /></div>
        </details>
    }
}

fn summary(numbers: &Numbers) -> String {
    let failed = if numbers.failed > 0 {
        format!(" · {} failed", numbers.failed)
    } else {
        String::new()
    };
    let loss = match app().signals.settings.with(|settings| settings.loss_percent) {
        0.0 => String::new(),
        percent => format!(" · {percent} % lost"),
    };
    format!(
        "{:.0} ops/s · p50 {:.0} · p95 {:.0} ms{failed}{loss}",
        numbers.rate, numbers.p50_ms, numbers.p95_ms
    )
}
