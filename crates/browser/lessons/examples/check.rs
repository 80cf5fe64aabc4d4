//! Checks lesson files with their own seed and 20 others: `cargo run -p lessons --example check -- [--show] FILE…`.
//!
//! `--show` uses only the file's seed, and prints what a learner reads and the state of the nodes after each step.

use std::process::ExitCode;

use lessons::{Answers, Lesson, PlayedStep, Setup, Simulation, Stage, check, play, text_of};
use raft_core::Instant;

fn main() -> ExitCode {
    let (flags, paths): (Vec<String>, Vec<String>) = std::env::args().skip(1).partition(|it| it == "--show");
    if paths.is_empty() {
        eprintln!("usage: cargo run -p lessons --example check -- [--show] FILE…");
        return ExitCode::FAILURE;
    }
    let mut code = ExitCode::SUCCESS;
    for path in paths {
        match check_file(&path, !flags.is_empty()) {
            Ok(()) => println!("{path}: ok"),
            Err(why) => {
                println!("{path}: {why}");
                code = ExitCode::FAILURE;
            }
        }
    }
    code
}

fn check_file(path: &str, shows: bool) -> Result<(), Box<dyn std::error::Error>> {
    let text = text_of(&std::fs::read(path)?)?;
    // A file in the folder of another language translates the English file of the same name.
    let original = path.rsplit_once("/lessons/").and_then(|(folder, name)| {
        let english = std::fs::read(format!("{folder}/../en/lessons/{name}")).ok()?;
        text_of(&english).ok().filter(|english| *english != text)
    });
    let lesson = match original {
        Some(original) => Lesson::read(&original, Some(&text))?,
        None => Lesson::read(&text, None)?,
    };
    for other in 0..=if shows { 0 } else { 20 } {
        let seed = lesson.setup.seed.wrapping_add(other);
        let checked = check(&lesson, seed);
        if shows || checked.is_err() {
            show(&lesson, &Setup { seed, ..lesson.setup.clone() }, shows);
        }
        checked.map_err(|why| format!("with seed {seed}, {why}"))?;
    }
    Ok(())
}

/// Prints the steps if `whole`. If the script fails, prints the nodes at its last action and at its end.
fn show(lesson: &Lesson, setup: &Setup, whole: bool) {
    let mut stage = Simulation::new(setup);
    let played = play(lesson, &mut stage);
    let show_at = |at: Instant| {
        let mut again = Simulation::new(setup);
        for (when, action) in stage.actions().iter().filter(|(when, _)| *when <= at) {
            again.skip_to(*when);
            again.act(action).expect("it worked the first time");
        }
        again.skip_to(at);
        show_nodes(&again);
    };
    let Ok(played) = played else {
        show_at(stage.actions().last().map_or(Instant(0), |(at, _)| *at));
        return show_nodes(&stage);
    };
    for (step, played) in lesson.steps.iter().zip(&played.steps).filter(|_| whole) {
        println!("## {}, from {}", step.title, played.from);
        show_texts(played);
        show_at(played.at);
    }
}

fn show_texts(played: &PlayedStep) {
    if let Some(asked) = &played.asked {
        println!("{} (at {})", asked.text, asked.at);
        let replies = match &asked.answers {
            Answers::Choices(choices) => choices.clone(),
            Answers::Nodes(nodes) => nodes.iter().map(|(id, reply)| (id.to_string(), reply.clone())).collect(),
            Answers::Instant => Vec::new(),
        };
        for (answer, reply) in replies {
            let mark = if reply.is_right { '✓' } else { '✗' };
            println!("  {mark} {answer}: {} {}", reply.facts.join(" "), reply.because.unwrap_or_default());
        }
    }
    println!("{}", played.captions.join("\n"));
}

fn show_nodes(stage: &Simulation) {
    println!("  at {}:", stage.now());
    for member in stage.moment().members {
        let Some(node) = member.node else { continue };
        let view = node.view();
        let role = if member.runs { view.role.to_string() } else { "down".to_owned() };
        let terms: Vec<u64> = view.log.iter().map(|entry| entry.term.0).collect();
        let cut: Vec<u8> = node.cut_outbound().iter().map(|id| id.0).collect();
        let vote = view.voted_for.map_or(0, |id| id.0);
        println!(
            "    {} {role}, {}, vote {vote}, log {terms:?} after {}, on disk {}, committed {}, cut {cut:?}",
            member.id,
            view.term,
            view.snapshot_index(),
            view.durable_index,
            view.commit_index
        );
    }
}
