//! Takes the frames of the moving picture in the README: `cargo xtask film` joins them.

use std::fmt::Write;
use std::fs;
use std::path::PathBuf;
use std::time::Instant;

use tests::{Page, drive, wait_until};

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
        self.page.eval("await Promise.allSettled(document.getAnimations().map((it) => it.finished))");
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
        self.watch(SECONDS_MAX);
    }

    /// Adds frames in real time until slow motion ends, but for at most so long.
    fn watch(&mut self, seconds_max: f64) {
        let start = Instant::now();
        loop {
            let began = Instant::now();
            self.take();
            let goes_on = is_slow(self.page) && start.elapsed().as_secs_f64() < seconds_max;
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
fn of_a_crash_and_a_changed_line() {
    drive("?view=simple&theme=light", |page| {
        page.resize(1340, 870);
        first_screen(page);
        // The recorder is compiled by then.
        page.eval("await ftqueue.timings()");
        set_pace(page, "quick");
        let mut film = Film { page, folder: folder(), frames: Vec::new() };
        film.rest(0.8);
        film.play("[data-do=push]");
        story_of(page, "You pushed 42");
        film.rest(0.8);
        film.play(".node.leader");
        film.rest(0.8);

        film.click(".top [data-do=rules]");
        film.click("[data-rule=copies_needed] > button");
        page.find("#rule-field");
        film.rest(2.0);
        page.eval("const field = document.querySelector('#rule-field'); field.focus(); field.select();");
        page.press("1");
        film.rest(2.0);
        film.click("[data-do=find-out]");
        page.shows_within(120.0, "#story .change-answer", "Unsafe");
        wait_until(30.0, "slow motion", || is_slow(page));
        film.watch(4.0);
        film.click("[data-do=slow-skip]");
        page.shows_within(60.0, ".guide", "And real Raft?");
        film.rest(4.0);
        film.finish();
    });
}
