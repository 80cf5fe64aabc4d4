//! The strip for a slide: one frame for each chosen sentence, with the logs and a caption.

use raft_core::{LogIndex, Term};
use story::Claim;
use story::cluster::{Cluster, Node};
use story::requests::Still;

use super::logs::Logs;
use super::{Colour, Figure, LETTER_WIDTH, Translate};
use crate::state::stage::log_table::Detail;

/// The most frames. More could not be read on a slide.
pub const FRAMES_MAX: usize = 9;
/// The most frames that the page chooses by itself: two rows.
pub const FRAMES_USUAL: usize = 6;
/// The width of a frame, the space around it, the size of all texts, and the height of a line. In pixels.
const FRAME_PX: f64 = 520.0;
const GAP_PX: f64 = 36.0;
const FONT_PX: f64 = 22.0;
const LINE_PX: f64 = 29.0;

/// Draws a strip.
pub fn strip(frames: &[(Claim, Still)], detail: Detail, translate: Translate) -> Figure {
    let are_short = frames
        .iter()
        .all(|(_, still)| still.cluster().nodes().all(|node| node.last_index().0 <= 5));
    let frame_px = if are_short { 0.8 * FRAME_PX } else { FRAME_PX };
    let columns = if frames.len() == 4 { 2 } else { frames.len().clamp(1, 3) };
    let width = GAP_PX + columns as f64 * (frame_px + GAP_PX);
    let (mut figure, mut top, mut letters) = (Figure::default(), GAP_PX, 'a'..);
    let mut before: Option<Cluster> = None;
    for row in frames.chunks(columns) {
        let mut bottom = top;
        for (column, ((claim, still), letter)) in row.iter().zip(letters.by_ref()).enumerate() {
            let (left, cluster) = (GAP_PX + column as f64 * (frame_px + GAP_PX), still.cluster());
            let logs = Logs {
                cluster: &cluster,
                lit: claim.actor(),
                detail,
                em: FONT_PX,
            };
            logs.draw(&mut figure, (left, top), frame_px, translate);
            let (below, indent) = (top + logs.height() + LINE_PX / 3.0, 2.1 * FONT_PX);
            figure.add_mark(
                (left + FONT_PX, below + LINE_PX / 2.0),
                FONT_PX,
                Colour::Ink,
                format!("({letter})"),
            );
            let news = before
                .and_then(|before| news(&before, &cluster))
                .filter(|_| detail == Detail::Terms);
            let caption = Vec::from_iter([claim.to_string()].iter().chain(&news).map(|it| translate(it))).join(" ");
            before = Some(cluster);
            bottom = bottom.max(paragraph(
                &mut figure,
                (left + indent, below),
                frame_px - indent,
                Colour::Ink,
                &caption,
            ));
        }
        top = bottom + GAP_PX;
    }
    let notes = [
        Some("A row is the log of a node. An entry is filled if its node knows that it is committed."),
        (detail == Detail::Terms).then_some("Each entry shows its term, below its index."),
        frames.first().and_then(|(_, still)| still.label.as_deref()),
    ];
    let notes = Vec::from_iter(notes.into_iter().flatten().map(translate)).join(" ");
    let height = paragraph(&mut figure, (GAP_PX, top), width - 2.0 * GAP_PX, Colour::Dim, &notes) + GAP_PX;
    figure.size = (width, height);
    figure.add_box([0.0, 0.0, width, height], 0.0, Colour::Panel, true);
    figure.shapes.rotate_right(1);
    figure
}

/// Adds a text in lines of at most a width, and returns where it ends.
fn paragraph(figure: &mut Figure, (left, top): (f64, f64), width: f64, colour: Colour, text: &str) -> f64 {
    let letters_max = (width / (FONT_PX * LETTER_WIDTH * 0.9)) as usize;
    let mut lines: Vec<String> = Vec::new();
    for word in text.split(' ') {
        match lines
            .last_mut()
            .filter(|line| line.chars().count() + word.chars().count() < letters_max)
        {
            Some(line) => line.extend([" ", word]),
            None => lines.push(word.to_owned()),
        }
    }
    lines.into_iter().fold(top, |top, line| {
        figure.add_text((left, top + LINE_PX / 2.0), FONT_PX, colour, line);
        top + LINE_PX
    })
}

/// Returns a sentence about the first entry that has reached further nodes between two instants.
fn news(before: &Cluster, now: &Cluster) -> Option<String> {
    let term_on = |cluster: &Cluster, id, index| Some(cluster.node(id)?.entry(index)?.term);
    let first_new = |node: &Node| {
        let known = before.node(node.id)?.snapshot_index.max(node.snapshot_index);
        let index = (known.0 + 1..=node.last_index().0)
            .map(LogIndex)
            .find(|it| term_on(before, node.id, *it) != term_on(now, node.id, *it))?;
        Some((index, term_on(now, node.id, index)?))
    };
    let (index, term) = now.nodes().filter_map(first_new).min()?;
    let has_it = |node: &&Node| term_on(now, node.id, index) == Some(term);
    let (count, all) = (now.members_only().filter(has_it).count(), now.members_only().count());
    Some(format!("Entry {index} of {term} is in {count} of {all} logs."))
}

/// Returns the positions of the frames that tell most: one for each state of the logs. If these are too many, the last of each term stays.
pub fn turning_points(frames: &[(Claim, Still)]) -> Vec<usize> {
    type End = (LogIndex, Option<Term>);
    let end = |node: &Node| (node.last_index(), node.log.last().map(|entry| entry.term));
    let all: Vec<(usize, Vec<_>)> = frames
        .iter()
        .map(|(_, still)| still.cluster().nodes().map(end).collect())
        .enumerate()
        .collect();
    let rank = |position: &usize| match frames[*position].0 {
        Claim::Violated { .. } | Claim::Lost { .. } | Claim::Overwrites { .. } | Claim::Drops { .. } => 0,
        Claim::Wins { .. } | Claim::CaughtUp { .. } | Claim::Done { .. } => 1,
        Claim::Links { .. } | Claim::Split { .. } | Claim::TimesOut { .. } => 3,
        _ => 2,
    };
    let best = |same: &[(usize, Vec<End>)]| {
        let newest = same[0].1.iter().filter_map(|(_, term)| *term).max()?;
        Some((same.iter().map(|(position, _)| *position).min_by_key(rank)?, newest))
    };
    let mut points: Vec<_> = all.chunk_by(|one, next| one.1 == next.1).filter_map(best).collect();
    // With several terms, the paper's figures have one frame for each, and begin where the logs first differ.
    let mut of_terms = Vec::from_iter(
        points
            .chunk_by(|one, next| one.1 == next.1)
            .map(|same| same[same.len() - 1]),
    );
    if of_terms.len() > 3 {
        let are_equal = all[of_terms[0].0].1.windows(2).all(|two| two[0] == two[1]);
        points = of_terms.split_off(are_equal.into());
    }
    while points.len() > FRAMES_USUAL {
        points.remove(points.windows(2).position(|two| two[0].1 == two[1].1).unwrap_or(0));
    }
    points.into_iter().map(|(position, _)| position).collect()
}
