//! The path of *Learn*: which cards stand under which lesson, and the words by which a search finds them.

#[cfg(test)]
mod tests;

use model::state::glossary::Glossary;
use page_protocol::{About, DARES, LessonKind};

/// The line of the file under which the questions about edits stand. It names no file.
const QUESTIONS: &str = "change-a-line";

/// The content of `texts/en/path.txt`. The default names no card, so all cards stand after it.
#[derive(Debug, Default)]
pub struct LearningPath {
    lines: Vec<Line>,
}

#[derive(Debug)]
struct Line {
    name: String,
    is_lesson: bool,
    /// Keys of the glossary, and names that are searched as they stand.
    topics: Vec<String>,
}

/// The names of a site's cards, each in one place.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outline {
    /// The lessons in their order.
    pub stations: Vec<Station>,
    /// The questions about edits, in their order.
    pub questions: Vec<String>,
    /// The cards without a place on the path, such as a teacher's own.
    pub others: Vec<String>,
}

/// A lesson of the path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Station {
    /// Its name.
    pub lesson: String,
    /// The names of the cards beneath it.
    pub cards: Vec<String>,
}

impl LearningPath {
    /// Reads the file, whose head describes the format. A wrong line names no card, and so has no effect on the others.
    pub fn parse(file: &str) -> LearningPath {
        let mut lines = Vec::new();
        for line in file.trim_start_matches('\u{feff}').lines() {
            let (name, topics) = line.split_once(':').unwrap_or((line, ""));
            let name = name.trim();
            if !name.is_empty() && !name.starts_with('#') {
                let topics = topics.split(',').map(str::trim).filter(|topic| !topic.is_empty());
                lines.push(Line {
                    name: name.to_owned(),
                    is_lesson: !line.starts_with(char::is_whitespace),
                    topics: topics.map(str::to_owned).collect(),
                });
            }
        }
        LearningPath { lines }
    }

    /// Returns the places of the cards with these names. The cards of a missing lesson stand after the path.
    pub fn outline(&self, mut names: Vec<String>) -> Outline {
        let mut take = |line: &Line| {
            let position = names.iter().position(|name| *name == line.name)?;
            Some(names.remove(position))
        };
        let mut stations = Vec::new();
        let mut questions = Vec::new();
        for group in self.lines.chunk_by(|_, next| !next.is_lesson) {
            if group[0].name == QUESTIONS {
                questions.extend(group[1..].iter().filter_map(&mut take));
            } else if group[0].is_lesson
                && let Some(lesson) = take(&group[0])
            {
                let cards = group[1..].iter().filter_map(&mut take).collect();
                stations.push(Station { lesson, cards });
            }
        }
        Outline { stations, questions, others: names }
    }

    /// Returns the text in which a search looks for a card: what the card shows, and all names of its topics.
    ///
    /// `translate` puts a text of the code into the language of `about` and `glossary`.
    pub fn searched_text(
        &self,
        name: &str,
        about: &About,
        glossary: &Glossary,
        translate: &dyn Fn(&str) -> String,
    ) -> String {
        let parts = [
            about.title.clone(),
            about.summary.clone(),
            about.paper.clone(),
            translate(&about.paper),
            translate(kind_name(name, about)),
            self.topics(name, glossary),
        ];
        parts.join(" ")
    }

    /// Returns all names of the topics of a card or a tool.
    pub fn topics(&self, name: &str, glossary: &Glossary) -> String {
        let mut parts = Vec::new();
        let lines = self.lines.iter().filter(|line| line.name == name);
        for topic in lines.flat_map(|line| &line.topics) {
            match glossary.word(topic) {
                Some(word) => parts.extend(word.names().cloned()),
                None => parts.push(topic.clone()),
            }
        }
        parts.join(" ")
    }
}

impl Outline {
    /// Returns the next lesson after a lesson, and the next card of the same list after any other card.
    pub fn after(&self, name: &str) -> Option<String> {
        let lessons: Vec<String> = self.stations.iter().map(|station| station.lesson.clone()).collect();
        let beneath = self.stations.iter().map(|station| &station.cards);
        let mut pairs = beneath.chain([&lessons, &self.questions, &self.others]).flat_map(|list| list.windows(2));
        pairs.find(|pair| pair[0] == name).map(|pair| pair[1].clone())
    }
}

/// Returns what kind of card this is.
pub fn kind_name(name: &str, about: &About) -> &'static str {
    match about.kind {
        _ if DARES.iter().any(|(_, dare)| *dare == name) => "dare",
        LessonKind::Lesson => "lesson",
        LessonKind::Situation if about.source.is_empty() => "situation",
        LessonKind::Situation => "real bug",
        LessonKind::Misconception => "misconception",
        LessonKind::Challenge => "challenge",
        LessonKind::Question => "question",
    }
}
