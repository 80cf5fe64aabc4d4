//! Which parts of the page are unfolded. That changes what is shown, and never what an action does.

use std::fmt::{self, Display, Formatter};

/// A part of the page that can show more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// All operations, their results, all queues and the load.
    Queue,
    /// Indexes, `matchIndex`, `nextIndex`, and entries of any age.
    Logs,
    /// The recorder's timeline, with the runs and the verdict.
    Timeline,
    /// The tools beside the ring, and the tabs of the panel for reading. They come with the last panel that unfolds, and go with the
    /// last that folds.
    Tools,
}

impl Part {
    const ALL: [Part; 4] = [Part::Queue, Part::Logs, Part::Timeline, Part::Tools];

    /// Returns its name in the style sheet and in the browser's storage.
    pub fn name(self) -> &'static str {
        match self {
            Part::Queue => "queue",
            Part::Logs => "logs",
            Part::Timeline => "timeline",
            Part::Tools => "tools",
        }
    }
}

/// The unfolded parts. `Display` lists their names, as in `queue logs`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Unfolded([bool; 4]);

impl Unfolded {
    /// The workbench.
    pub const ALL: Unfolded = Unfolded([true; 4]);

    /// Reads a list of names, and ignores those that it does not know.
    pub fn parse(names: &str) -> Unfolded {
        Unfolded(Part::ALL.map(|part| names.split(' ').any(|name| name == part.name())))
    }

    /// Reports whether a part is unfolded.
    pub fn has(self, part: Part) -> bool {
        self.0[part as usize]
    }

    /// Unfolds or folds a part.
    #[must_use]
    pub fn with(mut self, part: Part, is_unfolded: bool) -> Unfolded {
        self.0[part as usize] = is_unfolded;
        match self.0 {
            [true, true, true, _] => Unfolded::ALL,
            [false, false, false, _] => Unfolded::default(),
            _ => self,
        }
    }
}

impl Display for Unfolded {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let names = Part::ALL.into_iter().filter(|part| self.has(*part)).map(Part::name);
        f.write_str(&Vec::from_iter(names).join(" "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tools_come_with_the_last_panel_and_go_with_the_last() {
        let (mut unfolded, mut seen) = (Unfolded::parse("unknown"), Vec::new());
        for is_unfolded in [true, false] {
            for part in [Part::Logs, Part::Queue, Part::Timeline] {
                unfolded = unfolded.with(part, is_unfolded);
                assert_eq!(Unfolded::parse(&unfolded.to_string()), unfolded);
                seen.push(unfolded.to_string());
            }
        }
        assert_eq!(
            seen,
            ["logs", "queue logs", "queue logs timeline tools", "queue timeline tools", "timeline tools", ""]
        );
    }
}
