//! Draws the timeline of an observed run.

mod axis;
mod chart;
mod sheet;

use observed::{Event, Finding, Kind, MessageKind, Outcome, Reign, Role, Run, duration};

use crate::protocol::Picture;
pub(crate) use axis::Axis;
pub(crate) use chart::Chart;
use chart::Standing;
pub(crate) use sheet::{Hit, Target};
use sheet::{Layer, Sheet};

/// The heights of rows, and the margin at the right, in pixels.
const RULER: f64 = 24.0;
const ROW: f64 = 24.0;
const CALL_LANE: f64 = 18.0;
const MARGIN: f64 = 12.0;
/// The most arrows of a picture. With more messages in view, only those of elections are drawn.
const ARROWS_MAX: usize = 500;

/// The classes of marks, each with its outline from its middle, and its meaning.
const MARKS: [(&str, &str, &str); 6] = [
    ("warning", "m0 -14l5 9h-10z", "warning"),
    ("start", "m-3 -6l9 6l-9 6z", "start"),
    ("stop", "m-4 -4l8 8m0 -8l-8 8", "stop"),
    ("vote", "m0 -12a3 3 0 1 0 .1 0z", "vote"),
    ("commit", "m0 5l4 4l-4 4l-4 -4z", "commit"),
    ("note", "m0 6v6", "other line"),
];

/// The part of the axis that is in view, and its place in the picture.
#[derive(Clone, Copy)]
pub(crate) struct View {
    pub(crate) from: f64,
    pub(crate) span: f64,
    pub(crate) width: f64,
}

impl View {
    /// Returns the width of the column with the names.
    pub(crate) fn left(&self) -> f64 {
        if self.width < 560.0 { 64.0 } else { 116.0 }
    }

    pub(crate) fn room(&self) -> f64 {
        (self.width - self.left() - MARGIN).max(1.0)
    }

    /// Returns the position on the axis of a point of the picture.
    pub(crate) fn position(&self, x: f64) -> f64 {
        self.from + (x - self.left()) / self.room() * self.span
    }
}

/// Everything that a picture shows.
pub(crate) struct Scene<'a> {
    pub(crate) run: &'a Run,
    pub(crate) reigns: &'a [Reign],
    pub(crate) chart: &'a Chart,
    pub(crate) axis: &'a Axis,
    pub(crate) view: View,
    /// The places at which guarantees are broken.
    pub(crate) broken: &'a [Finding],
    pub(crate) playhead_us: i64,
    pub(crate) selected: Option<Target>,
}

fn hue(term: Option<u64>) -> String {
    term.map_or("plain".to_owned(), |term| format!("t{}", term % 5))
}

fn mark_of(kind: &Kind) -> Option<usize> {
    Some(match kind {
        Kind::Trouble(..) | Kind::Warning(_) | Kind::Cause(_) | Kind::Wipe => 0,
        Kind::Start { .. } => 1,
        Kind::Stop => 2,
        Kind::Vote(_) | Kind::ForgetsVote => 3,
        Kind::Commit(_) | Kind::Apply(..) => 4,
        Kind::Note(_) | Kind::Append(_) | Kind::Truncate(_) | Kind::Names(..) | Kind::Led(..) => 5,
        _ => return None,
    })
}

impl Scene<'_> {
    fn x(&self, at_us: i64) -> f64 {
        self.view.left() + (self.axis.position(at_us) - self.view.from) / self.view.span * self.view.room()
    }

    /// Returns the ends of a stretch of time, cut to the view, if any of it is in view.
    fn ends(&self, from_us: i64, until_us: i64) -> Option<(f64, f64)> {
        let (left, right) = (self.view.left(), self.view.left() + self.view.room());
        let (from, until) = (self.x(from_us), self.x(until_us));
        (from <= right + 0.5 && until >= left - 0.5).then(|| (from.max(left), until.min(right)))
    }

    fn lane_height(&self) -> f64 {
        if self.run.nodes.len() > 9 { 28.0 } else { 40.0 }
    }

    pub(crate) fn draw(&self) -> (Picture, Vec<Hit>) {
        let (mut sheet, mut legend) = (Sheet::default(), Vec::new());
        let span_us = [self.view.from, self.view.from + self.view.span].map(|position| self.axis.instant(position));
        let first = self.run.events.partition_point(|event| event.at_us < span_us[0]);
        let events =
            &self.run.events[first..self.run.events.partition_point(|event| event.at_us <= span_us[1]).max(first)];
        let mut y = RULER;
        if !self.reigns.is_empty() {
            self.draw_leaders(&mut sheet, y + ROW / 2.0);
            y += ROW;
        }
        let lanes_top = y;
        self.draw_lanes(&mut sheet, lanes_top, span_us);
        self.draw_marks(&mut sheet, lanes_top, first, events, &mut legend);
        self.draw_messages(&mut sheet, lanes_top, first, events, &mut legend);
        y += self.lane_height() * self.run.nodes.len() as f64;
        y = self.draw_calls(&mut sheet, y, span_us, &mut legend);
        y = self.draw_faults(&mut sheet, y) + 6.0;
        self.draw_ruler(&mut sheet, y);
        let failures =
            (first..).zip(events).filter(|(_, event)| matches!(event.kind, Kind::Failure(..) | Kind::Stall(_)));
        let failures = failures.map(|(position, event)| (event.at_us, Some(Target::Event(position))));
        for (at_us, target) in failures.chain(self.broken.iter().map(|finding| (finding.at_us, None))) {
            if let Some((x, _)) = self.ends(at_us, at_us).filter(|(x, _)| sheet.has_room("broken", *x, 0.0, 2.0)) {
                sheet.path(Layer::Top, "broken", (x, RULER - 4.0), format_args!("V{y}"));
                sheet.hits.extend(target.map(|target| ([x, x, RULER], target)));
                legend.push(("broken", "violation or failure"));
            }
        }
        if let Some((x, _)) = self.ends(self.playhead_us, self.playhead_us) {
            sheet.path(Layer::Top, "playhead", (x, RULER - 2.0), format_args!("l-4 -6h8l-4 6V{y}"));
        }
        if let Some(([left, _, y], _)) =
            sheet.hits.iter().rev().find(|(_, target)| Some(*target) == self.selected).copied()
        {
            let x = self.ends(self.playhead_us, self.playhead_us).map_or(left, |(x, _)| x);
            sheet.path(Layer::Top, "selected", (x, y - 9.0), "a9 9 0 1 0 .1 0z");
        }
        legend.sort_unstable();
        legend.dedup();
        let legend = legend.into_iter().map(|(class, meaning)| (class.to_owned(), meaning.to_owned()));
        sheet.finish((self.view.width, y), legend.collect())
    }

    /// The axis need not be linear, so the ticks stand at equal distances, and each says its own time.
    fn draw_ruler(&self, sheet: &mut Sheet, bottom: f64) {
        let apart = 7.0 * self.run.clock.text(self.playhead_us).len() as f64 + 36.0;
        let mut previous = String::new();
        for x in (0..)
            .map(|number| self.view.left() + f64::from(number) * apart)
            .take_while(|x| x + apart - 36.0 < self.view.width)
        {
            let text = self.run.clock.text(self.axis.instant(self.view.position(x)));
            if text != previous {
                sheet.path(Layer::Grid, "grid", (x, RULER - 6.0), format_args!("V{bottom}"));
                sheet.label("dim", (x + 3.0, 13.0), &text, apart);
                previous = text;
            }
        }
    }

    fn draw_leaders(&self, sheet: &mut Sheet, y: f64) {
        sheet.label("dim", (6.0, y + 4.0), "leader", self.view.left());
        for (number, reign) in self.reigns.iter().enumerate() {
            let next_us = self.reigns.get(number + 1).map_or(i64::MAX, |next| next.from_us);
            let ends = self.ends(reign.from_us, reign.until_us.min(next_us));
            if let Some((left, right)) =
                ends.filter(|(left, right)| right - left > 2.0 || sheet.has_room("reign", *left, y, 2.0))
            {
                sheet.bar(&format!("reign {}", hue(reign.term)), (left, right), y, 18.0, Target::Event(reign.event));
                let (name, term) =
                    (self.run.name(reign.node), reign.term.map(|term| format!(" · {term}")).unwrap_or_default());
                let text = [format!("★ {name}{term}"), name.to_owned()]
                    .into_iter()
                    .find(|text| Sheet::fits(text, right - left - 6.0));
                sheet.label("own strong", (left + 4.0, y + 4.0), &text.unwrap_or(name.to_owned()), right - left - 6.0);
            }
            // The others can miss a leader that has not stepped down.
            let old = self.reigns[..number].last();
            let gap = reign
                .leaderless
                .filter(|gap| old.is_some_and(|old| old.until_us <= reign.from_us - gap.us))
                .and_then(|gap| Some((gap, self.ends(reign.from_us - gap.us, reign.from_us)?)));
            if let Some((gap, (left, right))) = gap {
                let long = format!("no leader: {}", duration(gap.us));
                let text = [long, duration(gap.us)].into_iter().find(|text| Sheet::fits(text, right - left - 16.0));
                text.iter().for_each(|text| sheet.label("dim", (left + 6.0, y + 4.0), text, right - left));
            }
        }
    }

    fn lane_y(&self, top: f64, node: observed::Node) -> f64 {
        top + self.lane_height() * (f64::from(node.0) + 0.5)
    }

    fn draw_lanes(&self, sheet: &mut Sheet, top: f64, [from_us, until_us]: [i64; 2]) {
        let end_us = self.run.span().1;
        for (node, lane) in (0..).map(observed::Node).zip(&self.chart.lanes) {
            let y = self.lane_y(top, node);
            let name = self.run.name(node);
            // Addresses and ids differ most at their ends.
            let room = ((self.view.left() - 10.0) / 8.2) as usize;
            let skipped = name.chars().count().saturating_sub(room);
            let short: String = if skipped > 0 {
                ['…'].into_iter().chain(name.chars().skip(skipped + 1)).collect()
            } else {
                name.to_owned()
            };
            sheet.label("own strong", (6.0, y + 4.0), &short, self.view.left());
            sheet.path(Layer::Grid, "unknown", (self.view.left(), y), format_args!("h{:.1}", self.view.room()));
            let first = lane.partition_point(|stretch| stretch.from_us <= from_us).saturating_sub(1);
            for (number, stretch) in lane.iter().enumerate().skip(first).take_while(|(_, it)| it.from_us <= until_us) {
                let (class, height, term) = match stretch.standing {
                    Standing::Unknown | Standing::Down => continue,
                    Standing::Runs(Some(Role::Leader), term) => ("leads", 12.0, term),
                    Standing::Runs(Some(Role::Candidate), term) => ("stands", 8.0, term),
                    Standing::Runs(Some(Role::PreCandidate), term) => ("asks", 8.0, term),
                    Standing::Runs(_, term) => ("follows", 3.0, term),
                };
                let Some((left, right)) =
                    self.ends(stretch.from_us, lane.get(number + 1).map_or(end_us, |next| next.from_us))
                else {
                    continue;
                };
                if right - left > 2.0 || sheet.has_room(class, left, y, 2.0) {
                    sheet.bar(
                        &format!("{class} {}", hue(term)),
                        (left, right),
                        y,
                        height,
                        Target::Event(stretch.event),
                    );
                    if let (Standing::Runs(Some(role), _), Some(term)) = (stretch.standing, term) {
                        let texts = [format!("{}, term {term}", role.name()), term.to_string()];
                        let text = texts.into_iter().find(|text| Sheet::fits(text, right - left - 26.0));
                        let class = format!("small {}", hue(Some(term)));
                        text.iter().for_each(|text| sheet.label(&class, (left + 10.0, y - 9.0), text, right - left));
                    }
                }
            }
        }
    }

    fn draw_marks(&self, sheet: &mut Sheet, top: f64, first: usize, events: &[Event], legend: &mut Vec<(&str, &str)>) {
        for (position, event) in (first..).zip(events) {
            let Some((node, mark)) = event.node.zip(mark_of(&event.kind)) else {
                continue;
            };
            let ((class, outline, meaning), x, y) = (MARKS[mark], self.x(event.at_us), self.lane_y(top, node));
            if sheet.has_room(class, x, y, 7.0) || self.selected == Some(Target::Event(position)) {
                sheet.path(Layer::Marks, class, (x, y), outline);
                let offset = [-9.0, 0.0, 0.0, -9.0, 9.0, 9.0][mark];
                sheet.hits.push(([x, x, y + offset], Target::Event(position)));
                legend.push((class, meaning));
            }
        }
    }

    fn draw_messages(
        &self,
        sheet: &mut Sheet,
        top: f64,
        first: usize,
        events: &[Event],
        legend: &mut Vec<(&str, &str)>,
    ) {
        let ends = (first..).zip(events).filter_map(|(position, event)| match &event.kind {
            Kind::Send(message) => Some((position, event, message, true)),
            Kind::Receive(message) if !self.chart.partners.contains_key(&position) => {
                Some((position, event, message, false))
            }
            _ => None,
        });
        let is_of_election = |kind| {
            matches!(
                kind,
                MessageKind::RequestVote | MessageKind::Vote | MessageKind::RequestPreVote | MessageKind::PreVote
            )
        };
        let is_crowded = ends.clone().nth(ARROWS_MAX).is_some();
        if is_crowded {
            legend.push(("hidden", "Zoom in to see all messages."));
        }
        for (position, event, message, is_sent) in
            ends.filter(|(_, _, message, _)| !is_crowded || is_of_election(message.kind))
        {
            let Some(node) = event.node else { continue };
            let (x, own_y, peer_y) = (self.x(event.at_us), self.lane_y(top, node), self.lane_y(top, message.peer));
            if is_crowded && !sheet.has_room("arrow", x, own_y * 4_096.0 + peer_y, 12.0) {
                continue;
            }
            let stub_y = own_y + (peer_y - own_y).signum() * self.lane_height() * 0.45;
            let partner = self.chart.partners.get(&position).map(|other| self.x(self.run.events[*other].at_us));
            let (from, to) = match partner {
                Some(arrival) => ((x, own_y), (arrival, peer_y)),
                None if is_sent => ((x, own_y), (x + 5.0, stub_y)),
                None => ((x - 5.0, stub_y), (x, own_y)),
            };
            let (class, meaning) = match (message.id, partner) {
                (None, _) => ("guessed", "message, guessed from the lines"),
                (Some(_), Some(_)) => ("arrow", "message"),
                (Some(_), None) => ("lost", "message that never arrives"),
            };
            legend.push((class, meaning));
            let faint = if matches!(message.kind, MessageKind::Heartbeat | MessageKind::Other) { " faint" } else { "" };
            let (class, (dx, dy)) = (format!("{class} {}{faint}", hue(message.term)), (to.0 - from.0, to.1 - from.1));
            sheet.path(Layer::Arrows, &class, from, format_args!("l{dx:.1} {dy:.1}"));
            let length = dx.hypot(dy).max(1.0);
            let (along, across) = (5.0 * dx / length, 5.0 * dy / length);
            let head = match message.id.is_some() && partner.is_none() {
                true => "m-3 -3l6 6m0 -6l-6 6".to_owned(),
                false => format!(
                    "m{:.1} {:.1}L{:.1} {:.1}l{:.1} {:.1}",
                    -along - across / 2.0,
                    -across + along / 2.0,
                    to.0,
                    to.1,
                    -along + across / 2.0,
                    -across - along / 2.0
                ),
            };
            sheet.path(Layer::Arrows, &format!("arrow {}{faint}", hue(message.term)), to, head);
            let middle = (from.0 + dx * 0.3, from.1 + dy * 0.3);
            sheet.hits.push(([middle.0, middle.0, middle.1], Target::Event(position)));
        }
    }

    /// Returns where the next row begins.
    fn draw_calls(
        &self,
        sheet: &mut Sheet,
        top: f64,
        [from_us, until_us]: [i64; 2],
        legend: &mut Vec<(&str, &str)>,
    ) -> f64 {
        let (lanes, names) = &self.chart.call_lanes;
        let lane_y = |lane: usize| top + CALL_LANE * (lane as f64 + 0.5) + 4.0;
        for (lane, name) in names.iter().enumerate().filter(|(lane, name)| *lane == 0 || !name.is_empty()) {
            let text = if name.is_empty() { "clients".to_owned() } else { format!("client {name}") };
            sheet.label("dim", (6.0, lane_y(lane) + 4.0), &text, self.view.left());
        }
        for (number, (call, lane)) in self.run.calls.iter().zip(lanes).enumerate() {
            let ended = call.ended.unwrap_or(call.began);
            if call.began.at_us > until_us || ended.at_us < from_us {
                continue;
            }
            let Some((left, right)) = self.ends(call.began.at_us, ended.at_us) else {
                continue;
            };
            let is_wrong = self
                .broken
                .iter()
                .any(|finding| finding.at_us == ended.at_us && finding.lines.first() == Some(&ended.line));
            let (class, meaning) = match call.outcome {
                Outcome::Ok if is_wrong => ("call-wrong", "call with an impossible answer"),
                Outcome::Ok => ("call-ok", "call that succeeded"),
                Outcome::Fail => ("call-failed", "call that failed"),
                Outcome::Unknown => ("call-unknown", "call with an unknown outcome"),
            };
            if right - left > 3.0
                || sheet.has_room(class, left, lane_y(*lane), 3.0)
                || self.selected == Some(Target::Call(number))
            {
                sheet.bar(class, (left, right), lane_y(*lane), 14.0, Target::Call(number));
                sheet.label("own small", (left + 3.0, lane_y(*lane) + 4.0), &call.label(), right - left);
                legend.push((class, meaning));
            }
        }
        top + CALL_LANE * names.len() as f64 + if names.is_empty() { 0.0 } else { 8.0 }
    }

    /// Returns where the next row begins.
    fn draw_faults(&self, sheet: &mut Sheet, top: f64) -> f64 {
        let Some(last_lane) = self.chart.faults.iter().map(|(.., lane)| *lane).max() else {
            return top;
        };
        sheet.label("dim", (6.0, top + ROW / 2.0 + 4.0), "faults", self.view.left());
        for (position, until_us, lane) in &self.chart.faults {
            let (event, y) = (&self.run.events[*position], top + ROW * (*lane as f64 + 0.5));
            let ends = self.ends(event.at_us, *until_us);
            if let Some((left, right)) =
                ends.filter(|(left, right)| right - left > 2.0 || sheet.has_room("fault", *left, y, 2.0))
                && let Kind::Fault(text) = &event.kind
            {
                sheet.bar("fault", (left, right - 1.0), y, 18.0, Target::Event(*position));
                sheet.label("own small", (left + 4.0, y + 4.0), text, right - left - 4.0);
            }
        }
        top + ROW * (last_lane + 1) as f64
    }
}
