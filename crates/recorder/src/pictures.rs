//! Pictures for homework: one episode or the logs, whole, on white and with a caption. They do not depend on the view of the timeline.

mod logs;

use raft_core::{Duration, Instant, NodeId, Role};
use timeline::{Layout, Look, OVERVIEW, Palette, Pen, Scene, Surface, seconds};
use trace::protocol::{LIVE, PictureOf};

use self::logs::LogTable;
use crate::recording::Recording;
use crate::run::Run;

/// The width of an episode, and the height of each of its lanes, in pixels.
const EPISODE_PX: f64 = 1_000.0;
const LANE_PX: f64 = 56.0;
/// The device pixels for each pixel of a PNG, so that it stays sharp in print.
const RATIO: f64 = 2.0;
/// The wait before an election is shown if it is at most so many times as long as the election. Otherwise the messages would be too close.
const LEAD_IN_TIMES: u64 = 6;

/// A picture that can be painted.
pub struct Picture {
    /// The first part of its file name.
    pub(crate) name: &'static str,
    /// What it shows, and then the run and the time.
    caption: [String; 2],
    content: Content,
}

enum Content {
    /// The timeline of a run between two instants, and the end of the episode. It is a copy, so the run may go on or be deleted.
    Episode(Box<timeline::EventIndex>, (Instant, Instant), Instant),
    Logs(LogTable),
}

impl Picture {
    /// Prepares a picture of the shown run.
    ///
    /// # Errors
    /// The run does not have what the picture should show.
    pub(crate) fn of(recording: &Recording, subject: &PictureOf) -> Result<Picture, String> {
        let (run, at) = recording.shown();
        match subject {
            PictureOf::Logs => {
                let table = LogTable::at(recording, run, at);
                Ok(Picture {
                    name: "logs",
                    caption: [table.caption(), with_label(run, seconds(at))],
                    content: Content::Logs(table),
                })
            }
            PictureOf::Election => {
                let run = recording.run_at(run, at);
                let (title, from, until) = last_election(run, at).ok_or("No node has been elected by this instant.")?;
                Picture::of_episode(recording, run, title, (from, until))
            }
            PictureOf::Episode { title, from, until } => {
                let run = recording.run_at(&recording.runs[&LIVE], *from);
                Picture::of_episode(recording, run, title.clone(), (*from, *until))
            }
        }
    }

    fn of_episode(
        recording: &Recording,
        run: &Run,
        title: String,
        (from, until): (Instant, Instant),
    ) -> Result<Picture, String> {
        if from < run.event_index.kept_from() {
            return Err("This episode is older than the recorded part of the run.".to_owned());
        }
        let (index, end) = (&run.event_index, recording.end_of(run));
        // The messages that are on their way at the end belong to it.
        let arrivals = index.on_the_way(until).map(|flight| flight.ends);
        let until = arrivals.fold(until, Instant::max).min(end).max(from);
        let margin = until.since(from).0 / 30 + 1_000;
        let (first, last) = (Instant(from.0.saturating_sub(margin)), until + Duration(margin));
        let mut index = index.clone();
        index.reach(last);
        Ok(Picture {
            name: "episode",
            caption: [
                title,
                with_label(run, format!("{} – {}", seconds(from), seconds(until))),
            ],
            content: Content::Episode(Box::new(index), (first, last), until),
        })
    }

    /// Returns the width and the height in pixels, and the device pixels for each pixel.
    pub fn size(&self) -> (f64, f64, f64) {
        let (width, height) = match &self.content {
            Content::Episode(index, ..) => (
                EPISODE_PX,
                Layout::filling(index.members(), lanes_px(index.members())).height,
            ),
            Content::Logs(table) => table.size(),
        };
        (width, height, RATIO)
    }

    /// Paints the picture in the language of the timeline.
    pub fn paint(&self, recording: &Recording, surface: &mut impl Surface) {
        let (palette, translator) = (Palette::default(), &recording.timeline.scene.translator);
        let (width, height, _) = self.size();
        surface.rectangle(Pen::new(&palette.panel), [0.0, 0.0, width, height]);
        match &self.content {
            Content::Episode(index, (first, last), until) => {
                let mut scene = Scene::new();
                let look = Look {
                    span: (*first, *last),
                    ..scene.look()
                };
                scene.set_look(look, Instant::NEVER);
                (scene.translator, scene.is_for_file) = (translator.clone(), true);
                scene.playhead = Some(*until);
                scene.height_px = lanes_px(index.members());
                timeline::paint(surface, &palette, index, &mut scene, width, *last);
                // The caption takes the place of the overview.
                surface.rectangle(Pen::new(&palette.panel), [0.0, 0.0, width, OVERVIEW]);
            }
            Content::Logs(table) => table.paint(surface, &palette, translator),
        }
        for (line, (colour, y)) in self.caption.iter().zip([(&palette.ink, 15.0), (&palette.dim, 30.0)]) {
            surface.text(Pen::new(colour), &translator.text(line), 10.0, y);
        }
    }
}

fn lanes_px(members: &[NodeId]) -> f64 {
    Layout::new(members).height + members.len().min(7) as f64 * (LANE_PX - 24.0)
}

/// Adds the label of an ablated or altered run to a line of a caption.
fn with_label(run: &Run, line: String) -> String {
    match run.label() {
        Some(label) => format!("{line} · {label}"),
        None => line,
    }
}

/// Returns the title of the last election by an instant, and its time: from the end of the leader before it, until the followers know the winner.
fn last_election(run: &Run, at: Instant) -> Option<(String, Instant, Instant)> {
    let index = &run.event_index;
    let reigns = || index.reigns(Instant(0)).filter(|(_, reign)| reign.from <= at);
    let was_won = |winner: NodeId, from: Instant| {
        let before = index.span_at(winner, Instant(from.0.saturating_sub(1)));
        before.is_some_and(|span| span.role == Role::Candidate)
    };
    let won = reigns().filter(|(winner, reign)| was_won(*winner, reign.from));
    let (winner, reign) = won.max_by_key(|(_, reign)| reign.from)?;
    let began = index.campaign_start(winner, reign.from);
    let ends = reigns().filter_map(|(_, earlier)| earlier.until);
    let lost = ends
        .filter(|ended| *ended <= began && began.since(*ended).0 <= LEAD_IN_TIMES * reign.from.since(began).0)
        .max();
    let title = format!("{winner} is elected in {}", reign.term);
    Some((title, lost.unwrap_or(began), reign.from))
}
