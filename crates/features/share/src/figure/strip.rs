//! The strip for a slide: one frame for each chosen sentence, with the logs and a caption.

use model::state::stage::log_table::Detail;
use raft_core::{LogIndex, NodeId, Term};
use story::cluster::{Cluster, Node};
use story::edited::OfChange;
use story::requests::Still;
use story::{Claim, headline};

use super::logs::Logs;
use super::{Colour, Figure, LETTER_WIDTH, Translate};

/// The most frames. More could not be read on a slide.
pub const FRAMES_MAX: usize = 9;
/// The most frames that the page chooses by itself: two rows.
pub const FRAMES_USUAL: usize = 6;
/// The width of a frame, the space around it, the size of all texts, and the height of a line. In pixels.
const FRAME_PX: f64 = 520.0;
const GAP_PX: f64 = 36.0;
const FONT_PX: f64 = 22.0;
const LINE_PX: f64 = 29.0;

/// Draws a strip. A frame without a sentence gets its instant and its headline.
pub fn strip(frames: &[(impl Clone + Into<Option<Claim>>, Still)], detail: Detail, translate: Translate) -> Figure {
    let are_short = frames.iter().all(|(_, still)| still.cluster().nodes().all(|node| node.last_index().0 <= 5));
    let frame_px = if are_short { 0.8 * FRAME_PX } else { FRAME_PX };
    let columns = if frames.len() == 4 { 2 } else { frames.len().clamp(1, 3) };
    let width = GAP_PX + columns as f64 * (frame_px + GAP_PX);
    let mut figure = Figure::default();
    let mut top = GAP_PX;
    let mut letters = 'a'..;
    let mut before: Option<Cluster> = None;
    for row in frames.chunks(columns) {
        let mut bottom = top;
        for (column, ((claim, still), letter)) in row.iter().zip(letters.by_ref()).enumerate() {
            let left = GAP_PX + column as f64 * (frame_px + GAP_PX);
            let cluster = still.cluster();
            let claim: Option<Claim> = claim.clone().into();
            let logs = Logs {
                cluster: &cluster,
                names: &still.node_names,
                lit: claim.as_ref().and_then(Claim::actor),
                marked: claim.as_ref().and_then(Claim::marked_entry),
                detail,
                em: FONT_PX,
            };
            logs.draw(&mut figure, (left, top), frame_px, translate);
            let below = top + logs.height() + LINE_PX / 3.0;
            let indent = 2.1 * FONT_PX;
            figure.add_mark((left + FONT_PX, below + LINE_PX / 2.0), FONT_PX, Colour::Ink, format!("({letter})"));
            let mut sentences = match claim {
                Some(claim) => vec![claim.to_string()],
                None => vec![format!("{}:", still.shown.at), format!("{}.", headline(&cluster))],
            };
            if detail == Detail::Terms
                && let Some(before) = before.as_ref()
            {
                sentences.extend(news(before, &cluster));
            }
            let caption = sentences.iter().map(|sentence| translate(sentence)).collect::<Vec<_>>().join(" ");
            before = Some(cluster);
            bottom =
                bottom.max(paragraph(&mut figure, (left + indent, below), frame_px - indent, Colour::Ink, &caption));
        }
        top = bottom + GAP_PX;
    }
    let notes = [
        Some("A row is the log of a node. An entry is filled if its node knows that it is committed."),
        Some("A star marks a leader, and a band the node that acts."),
        (detail == Detail::Terms).then_some("Each entry shows its term, below its index."),
        frames.first().and_then(|(_, still)| still.label.as_deref()),
    ];
    let notes = notes.into_iter().flatten().map(translate).collect::<Vec<_>>().join(" ");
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
        match lines.last_mut().filter(|line| line.chars().count() + word.chars().count() < letters_max) {
            Some(line) => line.extend([" ", word]),
            None => lines.push(word.to_owned()),
        }
    }
    lines.into_iter().fold(top, |top, line| {
        figure.add_text((left, top + LINE_PX / 2.0), FONT_PX, colour, line);
        top + LINE_PX
    })
}

fn term_on(cluster: &Cluster, id: NodeId, index: LogIndex) -> Option<Term> {
    Some(cluster.node(id)?.entry(index)?.term)
}

/// Returns the number of members that have an entry.
fn copies(cluster: &Cluster, index: LogIndex, term: Term) -> usize {
    let has_it = |node: &&Node| term_on(cluster, node.id, index) == Some(term);
    cluster.members_only().filter(has_it).count()
}

/// Returns the first entry that has reached further nodes between two instants.
fn first_new(before: &Cluster, now: &Cluster) -> Option<(LogIndex, Term)> {
    let of_node = |node: &Node| {
        let known = before.node(node.id)?.snapshot_index.max(node.snapshot_index);
        let index = (known.0 + 1..=node.last_index().0)
            .map(LogIndex)
            .find(|index| term_on(before, node.id, *index) != term_on(now, node.id, *index))?;
        Some((index, term_on(now, node.id, index)?))
    };
    now.nodes().filter_map(of_node).min()
}

/// Returns the entry that this new entry has replaced on most nodes between two instants, and the number of these
/// nodes.
fn overwritten(before: &Cluster, now: &Cluster, index: LogIndex, new: Term) -> Option<(Term, usize)> {
    let replaced = |node: &Node| {
        term_on(before, node.id, index).filter(|old| *old != new && term_on(now, node.id, index) == Some(new))
    };
    let all: Vec<Term> = now.members_only().filter_map(replaced).collect();
    let counted = all.iter().map(|term| (*term, all.iter().filter(|other| *other == term).count()));
    counted.max_by_key(|(_, count)| *count)
}

/// Returns sentences about the first entry that has reached further nodes between two instants, and about the one that
/// it has replaced.
fn news(before: &Cluster, now: &Cluster) -> Vec<String> {
    let Some((index, term)) = first_new(before, now) else {
        return Vec::new();
    };
    let count = copies(now, index, term);
    let all = now.members_only().count();
    let mut sentences = vec![format!("Entry {index} of {term} is in {count} of {all} logs.")];
    let knows_commit = |node: &Node| node.last_committed() >= index && term_on(now, node.id, index) == Some(term);
    let has_later_commit = now.nodes().any(|node| term_on(now, node.id, node.last_committed()) > Some(term));
    if let Some((old, count)) = overwritten(before, now, index, term) {
        sentences.push(format!("Entry {index} of {old} was overwritten in {count} of {all} logs."));
    } else if term < now.term() && now.nodes().any(knows_commit) {
        sentences.push("This older entry is committed.".to_owned());
        sentences.extend(
            (has_later_commit && now.edits.is_empty())
                .then(|| "A later entry of the leader’s own term has reached a majority.".to_owned()),
        );
    } else if term < now.term() && 2 * count > all && now.leader().is_some_and(|leader| leader.term() > term) {
        sentences.push("It is from an earlier term, and not yet committed.".to_owned());
    }
    sentences
}

/// Reports whether a majority has lost an entry between two instants, as in figure 8 of the paper.
fn is_majority_overwritten(before: &Cluster, now: &Cluster) -> bool {
    let lost = first_new(before, now).and_then(|(index, term)| overwritten(before, now, index, term));
    lost.is_some_and(|(_, count)| 2 * count > now.members_only().count())
}

/// Returns the positions of the frames that tell most: one for each state of the logs. If these are too many, the last
/// of each term stays.
pub fn turning_points(frames: &[(Claim, Still)]) -> Vec<usize> {
    type End = (LogIndex, Option<Term>);
    let end = |node: &Node| (node.last_index(), node.log.last().map(|entry| entry.term));
    let all: Vec<(usize, Vec<_>)> =
        frames.iter().map(|(_, still)| still.cluster().nodes().map(end).collect()).enumerate().collect();
    let rank = |position: &usize| match frames[*position].0 {
        Claim::Violated { .. }
        | Claim::Found(_)
        | Claim::Edited(OfChange::Decides { .. })
        | Claim::Lost { .. }
        | Claim::Overwrites { .. }
        | Claim::Drops { .. } => 0,
        Claim::Replaces { .. } | Claim::ReadsStale { .. } | Claim::Commits { is_replaced: true, .. } => 0,
        Claim::Wins { .. } | Claim::CaughtUp { .. } | Claim::Done { .. } => 1,
        Claim::Links { .. } | Claim::Split { .. } | Claim::TimesOut { .. } => 3,
        Claim::OneWay { .. } | Claim::LinkedOnly { .. } | Claim::Mended { .. } => 3,
        // These would say nothing about the logs.
        Claim::Pending | Claim::Set(_) | Claim::Unfinished | Claim::Cancelled | Claim::Altered { .. } => 4,
        _ => 2,
    };
    let best = |same: &[(usize, Vec<End>)]| {
        let newest = same[0].1.iter().filter_map(|(_, term)| *term).max()?;
        Some((same.iter().map(|(position, _)| *position).min_by_key(rank)?, newest))
    };
    let mut points: Vec<_> = all.chunk_by(|one, next| one.1 == next.1).filter_map(best).collect();
    // With several terms, the paper's figures have one frame for each, and begin where the logs first differ.
    let mut of_terms: Vec<_> = points.chunk_by(|one, next| one.1 == next.1).map(|same| same[same.len() - 1]).collect();
    if of_terms.len() > 3 {
        let are_equal = all[of_terms[0].0].1.windows(2).all(|two| two[0] == two[1]);
        points = of_terms.split_off(are_equal.into());
    }
    if points.len() > FRAMES_USUAL {
        let cluster = |(position, _): (usize, Term)| frames[position].1.cluster();
        let loss = points.windows(2).position(|two| is_majority_overwritten(&cluster(two[0]), &cluster(two[1])));
        // The way to such a loss is the point of the run. One more frame shows how it ends, with a refused vote if it
        // has one.
        if let Some(loss) = loss.filter(|loss| loss + 2 < FRAMES_USUAL) {
            let (last, term) = points[points.len() - 1];
            let is_refusal = |position: &usize| matches!(frames[*position].0, Claim::Refuses { .. });
            points.truncate(loss + 2);
            points.push(((last..frames.len()).rfind(is_refusal).unwrap_or(last), term));
        }
    }
    while points.len() > FRAMES_USUAL {
        points.remove(points.windows(2).position(|two| two[0].1 == two[1].1).unwrap_or(0));
    }
    points.into_iter().map(|(position, _)| position).collect()
}
