//! Takes the frames of the moving picture in the README: `cargo xtask film` joins them.

use std::fmt::Write;
use std::fs;
use std::path::PathBuf;
use std::time::Instant;

use tests::{Page, drive, wait_until};

use crate::dares::{MOVES, waits_with};
use crate::learning::says;
use crate::pictures::folder;
use crate::simple_layout::first_screen;
use crate::slow_motion::{is_slow, set_pace, story_of};

const SECONDS_MAX: f64 = 30.0;

struct Film<'a> {
    page: &'a Page,
    folder: PathBuf,
    /// How long each frame stays, in seconds.
    frames: Vec<f64>,
}

impl Film<'_> {
    fn take(&self) {
        let name = format!("{}.png", self.frames.len());
        self.page.picture(&self.folder.join(name));
    }

    /// Adds one frame that stays for some time.
    fn rest(&mut self, seconds: f64) {
        self.page
            .eval("await Promise.allSettled(document.getAnimations().map((it) => it.finished))");
        self.take();
        self.frames.push(seconds);
    }

    /// Clicks without a pointer, which would open tips.
    fn click(&self, selector: &str) {
        self.page.find(selector);
        self.page.eval(&format!("document.querySelector({selector:?}).click()"));
    }

    /// Clicks, and adds frames in real time until slow motion ends.
    fn play(&mut self, selector: &str) {
        self.click(selector);
        wait_until(10.0, "slow motion", || is_slow(self.page));
        loop {
            let began = Instant::now();
            self.take();
            let goes_on = is_slow(self.page);
            self.frames.push(began.elapsed().as_secs_f64());
            if !goes_on {
                return;
            }
        }
    }

    /// Writes the list for the concat demuxer of FFmpeg, which ignores the duration of the last frame.
    fn finish(mut self) {
        self.rest(0.0);
        let mut list = String::new();
        for (number, seconds) in self.frames.iter().enumerate() {
            writeln!(list, "file {number}.png\nduration {seconds:.3}").unwrap();
        }
        fs::write(self.folder.join("frames.txt"), list).expect("the list can be written");
        let seconds: f64 = self.frames.iter().sum();
        assert!(seconds <= SECONDS_MAX, "the film takes {seconds:.1} s; run this again");
        println!("the film takes {seconds:.1} s");
    }
}

#[test]
#[ignore = "it writes pictures: cargo xtask film"]
fn of_a_crash_a_look_inside_and_a_lost_item() {
    drive("?view=simple&theme=light", |page| {
        page.resize(1340, 870);
        first_screen(page);
        // The recorder is compiled by then.
        page.eval("await ftqueue.timings()");
        set_pace(page, "quick");
        let mut film = Film {
            page,
            folder: folder(),
            frames: Vec::new(),
        };
        film.click("[data-do=push]");
        story_of(page, "You pushed 42");
        film.rest(0.8);
        film.play(".node.leader");
        film.rest(0.8);

        page.eval(
            "[...document.querySelectorAll('.episode [data-at]')].findLast((it) => it.textContent.includes('becomes leader')).click()",
        );
        says(page, ".sentence", "becomes leader");
        film.click(".log-row.leads b");
        says(page, "#page", "currentTerm");
        film.rest(2.2);
        film.click("[data-do=why]");
        page.find("[data-do=take-rule]");
        film.rest(2.2);

        film.click("[data-do=take-rule]");
        waits_with(page, "Your move.");
        film.rest(1.5);
        for (selector, words) in MOVES {
            film.play(selector);
            waits_with(page, words);
            film.rest(0.6);
        }
        film.rest(2.6);
        film.finish();
    });
}
