//! Measures how long *Why?* takes in a long run of five nodes.
//!
//! `cargo run --release --package causes --example answer_time -- MINUTES OPERATIONS_PER_SECOND`

use std::time::Instant as WallInstant;

use causes::{EXAMPLES, explain};
use page_protocol::ToRecorder;
use raft_core::Instant;
use sim::World;
use test_kit::calls::Teller;
use test_kit::page::{Page, busy_scenario};

/// Each question is asked at so many instants, in the second half of the run.
const INSTANTS: u64 = 10;

fn main() {
    let given: Vec<String> = std::env::args().collect();
    let number = |position: usize, usual: u32| given.get(position).and_then(|it| it.parse().ok()).unwrap_or(usual);
    let (seconds, rate) = (number(1, 60) * 60, number(2, 10));
    let scenario = busy_scenario(5, seconds + 1, rate);
    let mut world = World::new(&scenario).expect("the world begins");
    world.record_inputs();
    let (mut page, mut clients) = (Page::new(5, seconds), Teller::default());
    for second in 1..=u64::from(seconds) {
        let ran = world.run_until(Instant(second * 1_000_000), |_| false);
        ran.expect("no guarantee is violated");
        page.receive(ToRecorder::ClientEvents(clients.take(world.history())));
        page.post(world.take_segments());
        page.judge();
    }
    page.frame();
    println!("median ms  longest ms  question");
    for question in EXAMPLES {
        let time = |number: u64| {
            let at = Instant(u64::from(seconds) * 500_000 * (2 * INSTANTS - number) / INSTANTS);
            let began = WallInstant::now();
            explain(&page.recording, question, Some(at)).ok()?;
            Some(began.elapsed().as_secs_f64() * 1e3)
        };
        let mut times: Vec<f64> = (0..INSTANTS).filter_map(time).collect();
        times.sort_by(f64::total_cmp);
        if let Some(longest) = times.last() {
            println!("{:>9.1}  {longest:>10.1}  {question}", times[times.len() / 2]);
        }
    }
}
