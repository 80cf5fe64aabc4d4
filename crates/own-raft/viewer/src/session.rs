//! The files that a person has opened, with their runs and timelines. It needs no browser.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use observed::{Judgement, Line, Verdict};
use readers::{Doubt, Files, Patterns, Problem, Reading};

use crate::link;
use crate::panel::Panel;
use crate::protocol::{Gesture, Lines, Report, Request, Response, ShownPatterns, Side};
use crate::report;
use crate::sharing::Sharing;

/// The number of lines before and after the selected one, and the most letters of a line.
const LINES_AROUND: u32 = 60;
const LETTERS_MAX: usize = 600;
/// The most runs in the list to choose from, besides broken ones.
const RUNS_MAX: usize = 2_000;

/// Opened files.
///
/// Create it with [`Session::open`], pass it each [`Request`], and send what [`Session::take_responses`] returns to the dialog.
pub struct Session {
    files: Files,
    reading: Reading,
    doubt: Option<Doubt>,
    judgements: Vec<Vec<Judgement>>,
    /// The position of the run that the panel has taken out of `reading`.
    chosen: usize,
    panels: [Option<Panel>; 2],
    width: f64,
    /// Which timelines must be drawn again.
    is_stale: [bool; 2],
    shown_line: Option<Line>,
    sharing: Sharing,
    responses: Vec<Response>,
}

impl Session {
    /// Reads and judges files. `patterns` has priority over those among the files. `progress` gets the share that is read.
    ///
    /// # Errors
    /// The patterns are wrong, or the files cannot be read.
    pub fn open(files: Files, patterns: Option<&str>, mut progress: impl FnMut(f64)) -> Result<Session, Problem> {
        let patterns = patterns.or(files.patterns.as_deref()).map(Patterns::parse).transpose()?;
        let reading = readers::read(&files, patterns, |share| {
            progress(share);
            true
        })?;
        let doubt = reading
            .patterns
            .as_ref()
            .filter(|_| reading.declined.is_none())
            .and_then(|it| it.doubt(&files, &reading.runs));
        let mut judged: Vec<_> = reading.runs.into_iter().map(|run| (observed::judge(&run), run)).collect();
        let mut room = RUNS_MAX;
        let all = judged.len();
        judged.retain(|(judgements, _)| is_broken(judgements) || room.checked_sub(1).map(|left| room = left).is_some());
        let (judgements, runs): (Vec<_>, Vec<_>) = judged.into_iter().unzip();
        let mut notices = reading.notices;
        notices.extend(files.is_excerpt.then(|| {
            "The sender has shared only what the timeline and the verdicts need. Other lines are empty, and \
             other words are replaced by …, x or 0."
                .to_owned()
        }));
        notices.extend(
            (runs.len() < all)
                .then(|| format!("The list leaves out {} runs in which nothing is broken.", all - runs.len())),
        );
        let has_failed =
            |run: &observed::Run| run.events.iter().any(|event| matches!(event.kind, observed::Kind::Failure(..)));
        let has_leader =
            |run: &observed::Run| run.events.iter().any(|it| it.kind == observed::Kind::Role(observed::Role::Leader));
        let chosen = judgements
            .iter()
            .position(|it| is_broken(it))
            .or_else(|| runs.iter().position(|run| observed::wrong_step(run).is_some()))
            .or_else(|| runs.iter().position(has_failed))
            .or_else(|| judgements.iter().position(|all| all.iter().any(|it| it.finding.is_some())))
            .or_else(|| runs.iter().position(has_leader).filter(|_| reading.patterns.is_some()));
        let mut session = Session {
            files,
            reading: Reading { runs, notices, ..reading },
            doubt,
            judgements,
            chosen: 0,
            panels: [None, None],
            width: 800.0,
            is_stale: [false; 2],
            shown_line: None,
            sharing: Sharing::default(),
            responses: Vec::new(),
        };
        session.choose(chosen.unwrap_or(0));
        Ok(session)
    }

    fn choose(&mut self, position: usize) {
        let runs = &mut self.reading.runs;
        if let Some(panel) = std::mem::take(&mut self.panels).into_iter().next().flatten() {
            runs[self.chosen] = panel.run;
        }
        let name = |run: &observed::Run| {
            [run.format, &run.title].into_iter().filter(|it| !it.is_empty()).collect::<Vec<_>>().join(": ")
        };
        let patterns = self.reading.patterns.as_ref().map(|patterns| ShownPatterns {
            text: patterns.text().to_owned(),
            is_guessed: patterns.is_guessed(),
            samples: patterns.samples(&self.files),
            offers: self.doubt.iter().flat_map(|doubt| doubt.offers.clone()).collect(),
        });
        let mut report = Report {
            runs: runs
                .iter()
                .zip(&self.judgements)
                .map(|(run, judgements)| (name(run), is_broken(judgements)))
                .collect(),
            chosen: position,
            size: (self.files.all.len(), self.files.all.iter().map(|file| u64::from(file.lines())).sum()),
            notices: self.reading.notices.clone(),
            patterns,
            ..Report::default()
        };
        match runs.get_mut(position) {
            Some(run) => {
                let panel = Panel::new(std::mem::take(run), &self.judgements[position], self.width);
                report::describe(&panel.run, &panel.reigns, &self.judgements[position], &self.files, &mut report);
                (self.chosen, self.panels[0], self.is_stale[0]) = (position, Some(panel), true);
            }
            None if let Some(declined) = &self.reading.declined => declined.clone_into(&mut report.headline),
            None if self.files.all.is_empty() => "None of these files has text.".clone_into(&mut report.headline),
            None => {
                "No line is recognised.".clone_into(&mut report.headline);
                "Show below where a line has its node, its term and its role.".clone_into(&mut report.summary);
            }
        }
        self.doubt.iter().for_each(|doubt| put_first(doubt, &mut report));
        self.shown_line = None;
        self.responses.push(Response::Report(Box::new(report)));
    }

    /// Shows one of our own runs beside the chosen one. `bytes` has it in the format *raft-events*.
    pub fn show_ours(&mut self, bytes: Vec<u8>) {
        let mut files = Files::default();
        let reading = files.add("", bytes).and_then(|()| readers::read(&files, None, |_| true));
        self.panels[1] = reading.ok().and_then(|reading| reading.runs.into_iter().next()).map(|run| {
            let judgements = observed::judge(&run);
            self.responses.extend(report::first_violation(&run, &judgements).map(Response::Ours));
            Panel::new(run, &judgements, self.width)
        });
        self.is_stale[1] = true;
    }

    /// Carries out a request.
    pub fn handle(&mut self, request: Request) {
        let patterns = self.reading.patterns.as_ref();
        match request {
            Request::Choose(position) if position < self.judgements.len() => self.choose(position),
            Request::Choose(_) => {}
            Request::View(side, gesture) => {
                if let Gesture::Resize(width) = gesture {
                    self.width = width;
                }
                self.panels[side as usize].iter_mut().for_each(|panel| panel.apply(gesture));
                if let Gesture::Go(place) = gesture {
                    self.shown_line = None;
                    // A complaint can have no mark on the timeline.
                    let lines = self.lines(place.line).filter(|_| self.selected_line().is_none());
                    let selected = Some(place.line);
                    self.responses.extend(lines.map(|lines| Response::Lines(Lines { selected, ..lines })));
                }
                self.is_stale[side as usize] = true;
            }
            Request::Lines(line) => self.responses.extend(self.lines(line).map(Response::Lines)),
            Request::Mark(mark) => self.responses.push(Response::Patterns(patterns.and_then(|it| it.with_mark(&mark)))),
            Request::Confirm => self.responses.push(Response::Patterns(patterns.map(Patterns::confirmed))),
            Request::Share(extent) => {
                self.sharing.extent = extent;
                let preview = self.sharing.preview(&self.files, patterns);
                self.responses.push(Response::Preview(preview));
            }
            Request::Link => {
                let bundle = self.sharing.bundle(&self.files, patterns);
                self.responses.push(Response::Link(link::base64_of(&bundle)));
            }
            Request::Page => {
                let bundle = self.sharing.bundle(&self.files, patterns);
                self.responses.push(Response::Page(URL_SAFE_NO_PAD.encode(bundle)));
            }
        }
    }

    /// Returns what the dialog must show after all requests so far. Each timeline is drawn once.
    pub fn take_responses(&mut self) -> Vec<Response> {
        for side in [Side::Theirs, Side::Ours] {
            if std::mem::take(&mut self.is_stale[side as usize])
                && let Some(panel) = &mut self.panels[side as usize]
            {
                self.responses.push(Response::Frame(side, Box::new(panel.frame())));
            }
        }
        if let Some(line) = self.selected_line().filter(|line| self.shown_line.replace(*line) != Some(*line)) {
            self.responses.extend(self.lines(line).map(Response::Lines));
        }
        std::mem::take(&mut self.responses)
    }

    fn selected_line(&self) -> Option<Line> {
        self.panels[0].as_ref()?.line()
    }

    fn lines(&self, middle: Line) -> Option<Lines> {
        let file = self.files.all.get(middle.file as usize)?;
        let first = middle.number.saturating_sub(LINES_AROUND).max(1);
        let texts = (first..=middle.number.saturating_add(LINES_AROUND)).map_while(|number| file.line(number));
        let shortened = |text: &str| {
            text.char_indices().nth(LETTERS_MAX).map_or(text.to_owned(), |(end, _)| format!("{}…", &text[..end]))
        };
        Some(Lines {
            name: file.name.clone(),
            middle,
            selected: self.selected_line(),
            original: (self.selected_line())
                .and_then(|line| self.files.quote(line).filter(|it| Some(&**it) != self.files.line(line)))
                .unwrap_or_default(),
            numbers: (first, file.lines()),
            texts: texts.map(shortened).collect(),
        })
    }
}

/// Makes a doubt the headline. Of the answer, only bad news stays: anything else would rest on the doubted guess.
fn put_first(doubt: &Doubt, report: &mut Report) {
    let headline = std::mem::replace(&mut report.headline, doubt.sentence.clone());
    let has_finding = report.guarantees.iter().any(|it| !it.lines.is_empty());
    if has_finding {
        report.summary = format!("{headline} {}", report.summary);
    } else if !report.failures.is_empty() && doubt.offers.is_empty() {
        // A red test without debug lines leaves nothing to guess.
        report.summary = std::mem::replace(&mut report.headline, headline);
    } else if !report.failures.is_empty() {
        report.summary = headline;
    } else if !report.runs.is_empty() || !doubt.offers.is_empty() {
        report.summary.clear();
    }
}

fn is_broken(judgements: &[Judgement]) -> bool {
    judgements.iter().any(|judgement| judgement.verdict == Verdict::Broken)
}
