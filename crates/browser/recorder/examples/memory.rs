//! Measures how much of the recorder's memory an operation takes, minute by minute, in a run of five nodes without faults.
//!
//! `cargo run --release --package recorder --example memory -- MINUTES OPERATIONS_PER_SECOND [world]`. With `world`, it measures only the
//! simulated world that produces the run, so that you can subtract it.

use page_protocol::{Question, ToRecorder};
use raft_core::Instant;
use sim::World;
use trace::ClientEvent;

use test_kit::calls::Teller;
use test_kit::page::{Page, busy_scenario};

/// Returns the memory of this process in bytes, or 0 if the system does not report it.
fn resident_bytes() -> usize {
    os::resident_bytes(std::process::id()).unwrap_or(0) as usize
}

fn main() {
    let given: Vec<String> = std::env::args().collect();
    let number = |position: usize, usual: u32| given.get(position).and_then(|it| it.parse().ok()).unwrap_or(usual);
    let (minutes, rate) = (number(1, 13), number(2, 100));
    let is_alone = given.iter().any(|it| it == "world");
    let scenario = busy_scenario(5, minutes * 60 + 1, rate);
    let mut world = World::new(&scenario).expect("the world begins");
    world.record_inputs();
    let mut page = Page::new(5, 0);
    let (mut clients, mut operations) = (Teller::default(), 0_usize);
    println!("minute  operations  resident MB  told");
    for tenth in 1..=u64::from(minutes) * 600 {
        world.run_until(Instant(tenth * 100_000), |_| false).expect("no guarantee is broken");
        let asked = clients.take(world.history());
        let returned = |it: &&(Instant, u16, ClientEvent)| matches!(it.2, ClientEvent::Returned(_));
        operations += asked.iter().filter(returned).count();
        let told = world.take_segments();
        if !is_alone {
            page.receive(ToRecorder::ClientEvents(asked));
            page.post(told);
            if tenth % 10 == 0 {
                page.judge();
                page.frame_at(tenth as f64 * 100.0);
            }
        }
        if tenth % 600 == 0 {
            let told = page.ask(Question::Timings);
            println!(
                "{:>6}  {operations:>10}  {:>11.1}  tape {} bytes, {} events{}",
                tenth / 600,
                resident_bytes() as f64 / 1e6,
                told["tape_bytes"],
                told["events"],
                told.get("kept").map(|kept| format!(", {kept}")).unwrap_or_default(),
            );
        }
    }
}
