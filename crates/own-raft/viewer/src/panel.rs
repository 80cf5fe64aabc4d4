//! One timeline: its run, the part in view, and the selected instant.

use observed::{Clock, Cursor, Event, Finding, Judgement, Kind, Line, NodeState, Outcome, Reign, Run, Verdict};

use crate::picture::{Axis, Chart, Hit, Scene, Target, View};
use crate::protocol::{Frame, Gesture, NodeRow, Place, ShownEntry};

/// The share of the axis that is empty at each end of the whole run, and the smallest share in view.
const PADDING: f64 = 0.015;
const SPAN_MIN: f64 = 1e-9;
/// How far from a mark a click can be, in pixels.
const REACH_PX: f64 = 12.0;
/// The number of events around a visited line that the view has room for.
const NEIGHBOURS: usize = 120;
/// The number of entries in the table of nodes.
const ENTRIES_SHOWN: u64 = 12;

/// A column of the table of nodes: its head, whether an event fills it, and its value.
type Column = (&'static str, fn(&Event) -> bool, fn(&Run, &NodeState) -> Option<String>);

const COLUMNS: [Column; 5] = [
    (
        "role",
        |event| matches!(event.kind, Kind::Role(_) | Kind::Stop),
        |_, node| node.is_down.then_some("down").or(node.role.map(|role| role.name())).map(str::to_owned),
    ),
    ("term", |event| event.term.is_some(), |_, node| node.term.map(|term| term.to_string())),
    (
        "voted for",
        |event| matches!(&event.kind, Kind::Vote(vote) if Some(vote.voter) == event.node),
        |run, node| node.vote.map(|candidate| format!("“{}”", run.name(candidate))),
    ),
    (
        "commit index",
        |event| matches!(event.kind, Kind::Commit(_)),
        |_, node| node.commit.map(|index| index.to_string()),
    ),
    (
        "last index",
        |event| matches!(event.kind, Kind::Append(_) | Kind::Length(_)),
        |_, node| node.last.map(|index| index.to_string()),
    ),
];

pub(crate) struct Panel {
    pub(crate) run: Run,
    pub(crate) reigns: Vec<Reign>,
    broken: Vec<Finding>,
    /// Each line of the evidence for a verdict about an entry, with the index of that entry.
    entries: Vec<(Line, u64)>,
    chart: Chart,
    /// The axis with quiet times shortened, and the real one.
    axes: [Axis; 2],
    is_real_time: bool,
    view: View,
    columns: Vec<Column>,
    cursor: Cursor,
    playhead_us: i64,
    selected: Option<Target>,
    hits: Vec<Hit>,
}

/// Returns the index of the first entry that a verdict names. Quoted text is from the files, and does not count.
fn entry_in(verdict: &str) -> Option<u64> {
    let own = String::from_iter(verdict.split(['“', '”']).step_by(2)).to_lowercase();
    own.split("entry ").skip(1).find_map(|rest| rest.split([' ', ',', '.']).next()?.parse().ok())
}

impl Panel {
    /// Shows the first violation or wrong step, or else the first suspicion or stall. Without these, it shows the whole run, with the playhead at
    /// a failure, or at the end of the last leader, or at its election.
    pub(crate) fn new(run: Run, judgements: &[Judgement], width: f64) -> Panel {
        let (wrong_step, reigns) = (observed::wrong_step(&run), observed::reigns(&run));
        let stall = observed::stall(&run);
        let judged =
            judgements.iter().filter_map(|it| Some((it.verdict == Verdict::Broken, it.finding.as_ref()?, &it.text)));
        let mut found: Vec<_> = judged
            .chain(wrong_step.iter().map(|it| (true, &it.finding, &it.text)))
            .chain(stall.iter().map(|it| (false, &it.finding, &it.text)))
            .collect();
        found.sort_by_key(|(is_proven, finding, _)| (!is_proven, finding.at_us));
        let proven = found.iter().filter(|(is_proven, ..)| *is_proven);
        let broken: Vec<Finding> = proven.map(|(_, finding, _)| (*finding).clone()).collect();
        let entries = found
            .iter()
            .flat_map(|(_, finding, text)| finding.lines.iter().filter_map(|line| Some((*line, entry_in(text)?))));
        let failure = run.events.iter().position(|event| matches!(event.kind, Kind::Failure(..)));
        let first = found.first().map(|(_, it, _)| Place { at_us: it.at_us, line: it.lines[0] });
        let event = failure.or(reigns.last().map(|reign| reign.ended.unwrap_or(reign.event)));
        let mut panel = Panel {
            chart: Chart::of(&run, &reigns),
            axes: [Axis::shortened(&run, broken.iter().map(|finding| finding.at_us)), Axis::real(&run)],
            is_real_time: reigns.is_empty() || run.clock == Clock::Order,
            view: View { from: -PADDING, span: 1.0 + 2.0 * PADDING, width },
            columns: COLUMNS.into_iter().filter(|(_, fills, _)| run.events.iter().any(fills)).collect(),
            cursor: Cursor::default(),
            playhead_us: run.span().0,
            selected: None,
            hits: Vec::new(),
            run,
            reigns,
            broken,
            entries: entries.collect(),
        };
        let fallback = if panel.run.calls.is_empty() { Target::Event(0) } else { Target::Call(0) };
        panel.select(first.and_then(|place| panel.target_at(place)).or(event.map(Target::Event)).unwrap_or(fallback));
        first.into_iter().for_each(|place| panel.apply(Gesture::Go(place)));
        panel
    }

    fn axis(&self) -> &Axis {
        &self.axes[usize::from(self.is_real_time)]
    }

    /// Returns the line of the selected mark.
    pub(crate) fn line(&self) -> Option<Line> {
        self.selected.map(|target| self.place_of(target).line)
    }

    fn place_of(&self, target: Target) -> Place {
        let (at_us, line) = match target {
            Target::Event(position) => (self.run.events[position].at_us, self.run.events[position].line),
            Target::Call(position) => {
                let call = &self.run.calls[position];
                let moment = call.ended.unwrap_or(call.began);
                (moment.at_us, moment.line)
            }
        };
        Place { at_us, line }
    }

    /// Returns the mark of a line. Of several, it takes one at this instant, and one that is no message.
    fn target_at(&self, place: Place) -> Option<Target> {
        let events = (0..self.run.events.len()).map(Target::Event);
        let all = events
            .chain((0..self.run.calls.len()).map(Target::Call))
            .filter(|it| self.place_of(*it).line == place.line);
        let is_message = |target| matches!(target, Target::Event(at) if matches!(self.run.events[at].kind, Kind::Send(_) | Kind::Receive(_)));
        all.min_by_key(|target| (self.place_of(*target).at_us.abs_diff(place.at_us), is_message(*target)))
    }

    fn select(&mut self, target: Target) {
        (self.selected, self.playhead_us) = (Some(target), self.place_of(target).at_us);
    }

    /// Returns the number of events up to the playhead.
    fn count(&self) -> usize {
        match self.selected {
            Some(Target::Event(position)) => position + 1,
            _ => self.run.events.partition_point(|event| event.at_us <= self.playhead_us),
        }
    }

    pub(crate) fn apply(&mut self, gesture: Gesture) {
        let playhead = self.axis().position(self.playhead_us);
        match gesture {
            Gesture::Resize(width) => self.view.width = width.max(200.0),
            Gesture::Zoom(factor, x) => {
                let kept = x
                    .map_or(playhead.clamp(self.view.from, self.view.from + self.view.span), |x| self.view.position(x));
                let span = (self.view.span * factor).clamp(SPAN_MIN, 1.0 + 2.0 * PADDING);
                self.view.from = kept - (kept - self.view.from) * span / self.view.span;
                self.view.span = span;
            }
            Gesture::Pan(px) => self.view.from += px / self.view.room() * self.view.span,
            Gesture::Fit => self.view.span = 1.0 + 2.0 * PADDING,
            Gesture::RealTime(is_real_time) => {
                let ends =
                    [self.view.from, self.view.from + self.view.span].map(|position| self.axis().instant(position));
                self.is_real_time = is_real_time;
                self.show(ends[0], ends[1]);
            }
            Gesture::Click(x, y) => {
                // A small mark wins over the bar that it stands on.
                let distance = |([left, right, middle], _): &Hit| {
                    (x - x.clamp(*left, *right)).hypot(y - middle)
                        + if right - left > REACH_PX { REACH_PX / 2.0 } else { 0.0 }
                };
                let near = self.hits.iter().filter(|hit| distance(hit) <= REACH_PX + 3.0);
                match near.min_by(|a, b| distance(a).total_cmp(&distance(b))) {
                    Some((_, target)) => self.select(*target),
                    None => (self.selected, self.playhead_us) = (None, self.axis().instant(self.view.position(x))),
                }
            }
            Gesture::Step(is_later) => self.step(is_later),
            Gesture::End(is_last) => {
                let (first, last) = self.run.span();
                (self.selected, self.playhead_us) = (None, if is_last { last } else { first });
                self.reveal();
            }
            Gesture::Go(place) => {
                (self.selected, self.playhead_us) = (None, place.at_us);
                self.target_at(place).into_iter().for_each(|target| self.select(target));
                self.zoom_in();
            }
        }
        self.view.from = self.view.from.min(1.0 + PADDING - self.view.span).max(-PADDING);
    }

    fn show(&mut self, from_us: i64, until_us: i64) {
        let (from, until) = (self.axis().position(from_us), self.axis().position(until_us));
        let span = (until - from).max(SPAN_MIN);
        (self.view.from, self.view.span) = (from - span * PADDING, span * (1.0 + 2.0 * PADDING));
    }

    /// Narrows the view to the neighbours of the playhead, unless it is narrower.
    fn zoom_in(&mut self) {
        let (first, last) = self.run.span();
        let ends: Vec<i64> = match self.selected {
            Some(Target::Call(position)) => {
                let calls = [position.checked_sub(NEIGHBOURS / 8), Some(position + NEIGHBOURS / 12)];
                calls
                    .into_iter()
                    .zip([first, last])
                    .map(|(at, end)| at.and_then(|at| self.run.calls.get(at)).map_or(end, |it| it.began.at_us))
                    .collect()
            }
            _ => {
                let events = [self.count().checked_sub(NEIGHBOURS), Some(self.count() + NEIGHBOURS / 2)];
                events
                    .into_iter()
                    .zip([first, last])
                    .map(|(at, end)| at.and_then(|at| self.run.events.get(at)).map_or(end, |it| it.at_us))
                    .collect()
            }
        };
        let before = self.view;
        self.show(ends[0].min(self.playhead_us), ends[1].max(self.playhead_us + 1_000).min(last.max(first + 1)));
        if before.span < self.view.span {
            self.view = before;
        }
        self.reveal();
    }

    /// Moves the playhead into the view.
    fn reveal(&mut self) {
        let playhead = self.axis().position(self.playhead_us);
        if !(self.view.from..=self.view.from + self.view.span).contains(&playhead) {
            self.view.from = playhead - self.view.span / 2.0;
        }
    }

    fn step(&mut self, is_later: bool) {
        let is_routine = |event: &Event| {
            matches!(event.kind, Kind::Send(_) | Kind::Receive(_) | Kind::Term | Kind::Length(_) | Kind::Heal(_))
        };
        let events = self.run.events.iter().enumerate().filter(|(_, event)| !is_routine(event));
        let all =
            events.map(|(position, _)| Target::Event(position)).chain((0..self.run.calls.len()).map(Target::Call));
        let key = |target: Target| match target {
            Target::Event(position) => (self.place_of(target).at_us, 1, position),
            Target::Call(position) => (self.place_of(target).at_us, 2, position),
        };
        let now = self.selected.map_or((self.playhead_us, if is_later { 0 } else { 3 }, 0), key);
        let next = match is_later {
            true => all.filter(|it| key(*it) > now).min_by_key(|it| key(*it)),
            false => all.filter(|it| key(*it) < now).max_by_key(|it| key(*it)),
        };
        next.into_iter().for_each(|target| self.select(target));
        self.reveal();
    }

    pub(crate) fn frame(&mut self) -> Frame {
        let scene = Scene {
            run: &self.run,
            reigns: &self.reigns,
            chart: &self.chart,
            axis: self.axis(),
            view: self.view,
            broken: &self.broken,
            playhead_us: self.playhead_us,
            selected: self.selected,
        };
        let (picture, hits) = scene.draw();
        self.hits = hits;
        let (indexes, nodes) = self.table();
        Frame {
            picture,
            is_real_time: self.is_real_time,
            at: (self.run.clock.text(self.playhead_us), (self.axis().position(self.playhead_us) * 1_000.0) as u32),
            event: self.selected.map(|target| self.words(target)).unwrap_or_default(),
            columns: self.columns.iter().map(|(head, ..)| (*head).to_owned()).collect(),
            indexes,
            nodes,
        }
    }

    /// Returns the node or the client of a mark, and the mark in words.
    fn words(&self, target: Target) -> (String, String) {
        match target {
            Target::Event(position) => {
                let event = &self.run.events[position];
                let text = self.run.describe(event);
                let text = match &event.kind {
                    Kind::Send(message) | Kind::Receive(message) if message.id.is_none() => {
                        format!("{text} (guessed from the lines)")
                    }
                    _ if event.is_inferred => format!("{text} (concluded, not reported)"),
                    _ => text,
                };
                let node = event.node.filter(|node| !matches!(&event.kind, Kind::Vote(vote) if vote.voter == *node));
                (node.map_or("", |node| self.run.name(node)).to_owned(), text)
            }
            Target::Call(position) => {
                let call = &self.run.calls[position];
                let outcome = match call.outcome {
                    Outcome::Ok => "call that succeeded",
                    Outcome::Fail => "call that failed",
                    Outcome::Unknown => "call with an unknown outcome",
                };
                let route = call
                    .server
                    .as_ref()
                    .map_or(call.client.to_string(), |server| format!("{} → {server}", call.client));
                (route, format!("{outcome}: “{}”", call.label()))
            }
        }
    }

    /// Returns the indexes of the shown entries, and the nodes. The entries end with the longest log, or soon after the one that the selected
    /// line or its verdict is about.
    fn table(&mut self) -> (Vec<u64>, Vec<NodeRow>) {
        if self.columns.is_empty() {
            return Default::default();
        }
        let count = self.count();
        let about = self.run.events.get(count.wrapping_sub(1)).filter(|_| self.selected.is_some());
        let about = about.and_then(|event| match &event.kind {
            Kind::Append(append) if !append.is_end => Some(append.index),
            Kind::Commit(index) | Kind::Apply(index, _) | Kind::Truncate(index) => Some(*index),
            _ => None,
        });
        let judged = self.entries.iter().find(|(line, _)| Some(*line) == self.line()).map(|(_, index)| *index);
        let about = judged.or(about);
        let nodes = self.cursor.after(&self.run, count);
        let longest = nodes
            .iter()
            .filter_map(|node| node.entries_from(0).next_back())
            .map(|(index, _)| index)
            .max()
            .map(|longest| longest.max(judged.unwrap_or(0)));
        let last =
            longest.map(|longest| about.map_or(longest, |index| longest.min(index.saturating_add(ENTRIES_SHOWN / 3))));
        let indexes: Vec<u64> =
            last.into_iter().flat_map(|last| last.saturating_sub(ENTRIES_SHOWN - 1).max(1)..=last).collect();
        let rows = self.run.nodes.iter().zip(nodes).map(|(name, node)| {
            let entry = |index: &u64| {
                let (_, entry) = node.entries_from(*index).next().filter(|(at, _)| at == index)?;
                Some(ShownEntry {
                    term: entry.term,
                    command: entry.command.as_deref().unwrap_or_default().chars().take(80).collect(),
                    is_committed: node.commit >= Some(*index),
                })
            };
            NodeRow {
                name: name.name.clone(),
                cells: self
                    .columns
                    .iter()
                    .map(|(.., value)| value(&self.run, node).unwrap_or("–".to_owned()))
                    .collect(),
                entries: indexes.iter().map(entry).collect(),
            }
        });
        let rows = rows.collect();
        (indexes, rows)
    }
}
