//! The three doors of *Learn*: how far a learner has come behind each, and the one step that comes next.

/// How far a learner has come in a card.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reached {
    /// The learner has at most looked at its beginning.
    Nothing,
    /// It is begun.
    Part,
    /// It is done.
    All,
}

/// The cards behind a door, in their order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Door(pub Vec<(String, Reached)>);

/// The doors.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Doors {
    /// *Break it*.
    pub dares: Door,
    /// *Understand it*.
    pub lessons: Door,
    /// *Question it*.
    pub questions: Door,
}

impl Door {
    /// Returns the number of its cards that are done.
    pub fn done(&self) -> usize {
        self.0.iter().filter(|(_, reached)| *reached == Reached::All).count()
    }

    /// Reports whether it has cards, and all are done.
    pub fn is_done(&self) -> bool {
        !self.0.is_empty() && self.done() == self.0.len()
    }

    /// Returns the position of its first card that is begun, or else of the first that is not done.
    fn next(&self) -> Option<usize> {
        let first = |wanted| self.0.iter().position(|(_, reached)| *reached == wanted);
        first(Reached::Part).or(first(Reached::Nothing))
    }

    /// Returns the positions and names of so many cards in a row. They include the next one, and the one before it.
    pub fn tiles(&self, count: usize) -> Vec<(usize, String)> {
        let before_next = self.next().map_or(0, |next| next.saturating_sub(1));
        let first = before_next.min(self.0.len().saturating_sub(count));
        let names = self.0.iter().map(|(name, _)| name.clone());
        names.enumerate().skip(first).take(count).collect()
    }
}

impl Doors {
    /// Reports whether the learner has begun anything.
    pub fn has_progress(&self) -> bool {
        let mut cards = [&self.dares, &self.lessons, &self.questions].into_iter().flat_map(|door| &door.0);
        cards.any(|(_, reached)| *reached != Reached::Nothing)
    }

    /// Returns the card to take next: one that is begun, or else the next one behind a door that the learner has used.
    /// The dares lead on to the questions, and a newcomer begins with the first lesson.
    pub fn next(&self) -> Option<&str> {
        let doors = [
            (&self.dares, self.dares.done() > 0, 0),
            (&self.questions, self.questions.done() > 0 || self.dares.is_done(), 0),
            (&self.lessons, self.lessons.done() > 0, 1),
        ];
        let steps = doors.into_iter().filter_map(|(door, is_used, for_newcomer)| {
            let (name, reached) = &door.0[door.next()?];
            let rank = match (reached, is_used) {
                (Reached::Part, _) => 3,
                (_, true) => 2,
                (_, false) => for_newcomer,
            };
            Some((rank, name.as_str()))
        });
        steps.rev().max_by_key(|(rank, _)| *rank).map(|(_, name)| name)
    }

    /// Returns the heading of the home.
    pub fn heading(&self) -> String {
        let dares = self.dares.done();
        let lessons = self.lessons.done();
        let questions = self.questions.done();
        match self.next() {
            _ if !self.has_progress() => "Learn Raft by breaking it".to_owned(),
            None => "You have been through all three doors.".to_owned(),
            _ if self.dares.is_done() && lessons + questions == 0 => "You have broken all five rules.".to_owned(),
            _ if dares > 0 && !self.dares.is_done() => format!("You have won {dares} of {} dares.", self.dares.0.len()),
            _ if lessons > 0 => format!("You have finished {lessons} of {} lessons.", self.lessons.0.len()),
            _ if questions > 0 => format!("You have answered {questions} of {} questions.", self.questions.0.len()),
            _ => "Your place is kept.".to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns cards that are named by a letter and their position. `x` is done, `/` is begun, and `.` is neither.
    fn door(letter: char, marks: &str) -> Door {
        let card = |(position, mark)| {
            let reached = match mark {
                'x' => Reached::All,
                '/' => Reached::Part,
                _ => Reached::Nothing,
            };
            (format!("{letter}{position}"), reached)
        };
        Door(marks.chars().enumerate().map(card).collect())
    }

    fn doors([dares, lessons, questions]: [&str; 3]) -> Doors {
        Doors { dares: door('d', dares), lessons: door('l', lessons), questions: door('q', questions) }
    }

    #[test]
    fn the_next_step_continues_what_the_learner_has_begun() {
        for (marks, next, heading) in [
            (["...", "...", "..."], Some("l0"), "Learn Raft by breaking it"),
            (["x..", "x..", "..."], Some("d1"), "You have won 1 of 3 dares."),
            (["x..", "x./", "..."], Some("l2"), "You have won 1 of 3 dares."),
            (["...", "xx.", "..."], Some("l2"), "You have finished 2 of 3 lessons."),
            (["xxx", "...", "..."], Some("q0"), "You have broken all five rules."),
            (["...", "xxx", "..."], Some("d0"), "You have finished 3 of 3 lessons."),
            (["...", "...", "/.."], Some("q0"), "Your place is kept."),
            (["xxx", "xxx", "xxx"], None, "You have been through all three doors."),
        ] {
            let doors = doors(marks);
            assert_eq!((doors.next(), &*doors.heading()), (next, heading), "{marks:?}");
        }
    }

    #[test]
    fn the_next_step_is_never_done_and_always_has_a_tile() {
        for number in 0..3_usize.pow(8) {
            let marks: String = (0..8).map(|place| ['.', '/', 'x'][number / 3_usize.pow(place) % 3]).collect();
            let doors = doors([&marks[..1], &marks[1..7], &marks[7..]]);
            let all = [&doors.dares, &doors.lessons, &doors.questions];
            let is_open_tile = |name: &str| {
                let has_it = |door: &&Door| {
                    let is_it = |(position, own): &(usize, String)| own == name && door.0[*position].1 != Reached::All;
                    door.tiles(3).iter().any(is_it)
                };
                all.iter().any(has_it)
            };
            assert!(doors.next().map_or(marks == "xxxxxxxx", is_open_tile), "{marks}");
            assert_eq!(doors.lessons.tiles(3).len(), 3, "{marks}");
        }
    }
}
