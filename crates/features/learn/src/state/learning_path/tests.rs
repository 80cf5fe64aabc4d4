//! Tests of the path and its search, with the files that the page ships.

use std::fs;

use lessons::Lesson;
use translation::{Catalogue, Translator};

use super::*;
use crate::state::progress::short_name;
use crate::state::search::search;

const TEXTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/texts");
/// The line of the path under which the topics of the tools stand.
const TOOLS: &str = "tools";

fn read(path: &str) -> String {
    fs::read_to_string(format!("{TEXTS}/{path}")).unwrap()
}

/// The texts of the site in one language.
struct Site {
    path: LearningPath,
    /// In the order of their files.
    cards: Vec<(String, About)>,
    glossary: Glossary,
    translator: Translator,
}

impl Site {
    fn new(language: &str) -> Site {
        let translated = |file: &str| (language != "en").then(|| read(&format!("{language}/{file}")));
        let files = fs::read_dir(format!("{TEXTS}/en/lessons")).unwrap();
        let mut files: Vec<String> = files.map(|file| file.unwrap().file_name().into_string().unwrap()).collect();
        files.sort();
        let card = |file: String| {
            let translation = translated(&format!("lessons/{file}"));
            let lesson = Lesson::read(&read(&format!("en/lessons/{file}")), translation.as_deref()).unwrap();
            (short_name(file.trim_end_matches(".txt")).to_owned(), lesson.about)
        };
        let catalogue = translated("page.txt").map(|file| Catalogue::parse(&file).unwrap());
        Site {
            path: LearningPath::parse(&read("en/path.txt")),
            cards: files.into_iter().map(card).collect(),
            glossary: Glossary::parse(&read(&format!("{language}/glossary.txt"))).unwrap(),
            translator: catalogue.map(Translator::new).unwrap_or_default(),
        }
    }

    fn names(&self) -> Vec<String> {
        self.cards.iter().map(|(name, _)| name.clone()).collect()
    }

    fn search(&self, query: &str) -> Vec<&str> {
        let translate = |english: &str| self.translator.text(english);
        let cards = self.cards.iter().map(|(name, about)| {
            let text = self.path.searched_text(name, about, &self.glossary, &translate);
            (name.as_str(), text)
        });
        search(cards.collect(), query).all
    }

    /// Checks that a query finds these cards, and at most a quarter of all.
    #[track_caller]
    fn finds(&self, query: &str, wanted: &[&str]) {
        let found = self.search(query);
        assert!(wanted.iter().all(|name| found.contains(name)), "{query}: {found:?}");
        assert!(found.len() <= self.cards.len() / 4, "{query}: {found:?}");
    }
}

fn owned(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

#[test]
fn every_card_stands_under_exactly_one_of_twelve_lessons_or_among_the_questions() {
    let site = Site::new("en");
    let outline = site.path.outline(site.names());
    assert_eq!(outline.others, owned(&[]), "add these to www/texts/en/path.txt");
    let of_cards = site.path.lines.iter().take_while(|line| line.name != TOOLS);
    assert_eq!(of_cards.count(), site.cards.len() + 1, "a line too many");
    let questions = site.cards.iter().filter(|(_, about)| about.kind == LessonKind::Question);
    assert!(outline.questions.iter().eq(questions.map(|(name, _)| name)));
    assert_eq!(outline.after(&outline.questions[0]).as_ref(), outline.questions.get(1));

    // The lessons refer to each other in the order of their files.
    let lessons = site.cards.iter().filter(|(_, about)| about.kind == LessonKind::Lesson);
    let lessons: Vec<&String> = lessons.map(|(name, _)| name).collect();
    let stations: Vec<&String> = outline.stations.iter().map(|station| &station.lesson).collect();
    assert_eq!(stations, lessons);
    assert_eq!(stations.len(), 12);
    assert!(outline.stations.iter().all(|station| !station.cards.is_empty()));
}

#[test]
fn every_card_has_topics_and_each_key_is_in_the_glossary() {
    let site = Site::new("en");
    for line in site.path.lines.iter().filter(|line| ![QUESTIONS, TOOLS].contains(&&*line.name)) {
        assert!(!line.topics.is_empty(), "{}", line.name);
        for topic in &line.topics {
            let is_known = topic.starts_with(char::is_uppercase) || site.glossary.word(topic).is_some();
            assert!(is_known, "{}: {topic}", line.name);
        }
    }
}

#[test]
fn a_card_that_the_path_does_not_name_is_shown_and_found() {
    let mut site = Site::new("en");
    let about = About { title: "Homework 3".to_owned(), ..About::default() };
    site.cards.insert(0, ("homework".to_owned(), about));
    let outline = site.path.outline(site.names());
    assert_eq!(outline.others, ["homework"]);
    assert_eq!(outline.stations.len(), 12);
    assert_eq!(site.search("homework"), ["homework"]);
    assert_eq!(LearningPath::default().outline(site.names()).others, site.names());
}

#[test]
fn slips_in_the_file_neither_lose_nor_repeat_a_card() {
    let file = "\u{feff}# one: x\r\n  early\r\none\r\n\ta: x,\r\n  typo\r\n\r\n  a\r\ngone: x\r\n  b\r\n:\r\none";
    let outline = LearningPath::parse(file).outline(owned(&["one", "a", "b", "early"]));
    let station = Station { lesson: "one".to_owned(), cards: owned(&["a"]) };
    assert_eq!(outline.stations, [station]);
    assert_eq!(outline.others, ["b", "early"]);
}

#[test]
fn a_lesson_leads_to_the_next_lesson_and_a_card_to_its_neighbour() {
    let path = LearningPath::parse("one\n  b\n  a\ntwo\n  c");
    let outline = path.outline(owned(&["one", "two", "a", "b", "c", "x", "y"]));
    for (name, next) in [("one", "two"), ("b", "a"), ("x", "y")] {
        assert_eq!(outline.after(name).as_deref(), Some(next));
    }
    for last in ["two", "a", "c", "y", "unknown"] {
        assert_eq!(outline.after(last), None, "{last}");
    }
}

#[test]
fn the_names_of_the_paper_and_the_glossary_find_their_cards_in_both_languages() {
    let english = Site::new("en");
    let german = Site::new("de");
    for (query, in_german, wanted) in [
        ("partition", "Netzwerkpartition", ["the-majority-decides", "stale-leader"]),
        ("heartbeat", "Heartbeats", ["choosing-a-leader", "one-way-cut"]),
        ("split brain", "Split-Brain", ["the-majority-decides", "forgotten-vote"]),
        ("votedFor", "voted_for", ["terms-and-votes", "forgotten-vote"]),
        ("nextIndex", "Next-Index", ["logs-are-repaired", "figure-7"]),
        ("matchIndex", "Match-Index", ["logs-are-repaired", "push-to-three-disks"]),
        ("duplicate", "Duplikat", ["lost-answer", "push-once-get-two"]),
        ("higher term", "höherer Term", ["terms-and-votes", "node-that-disturbs"]),
        ("read-only", "Lesezugriff", ["retries-and-reads", "read-that-waits"]),
        ("Log Matching", "log matching", ["logs-are-repaired", "figure-7"]),
    ] {
        english.finds(query, &wanted);
        german.finds(query, &wanted);
        german.finds(in_german, &wanted);
    }
}

#[test]
fn everyday_phrases_find_their_lesson_in_both_languages() {
    let english = Site::new("en");
    let german = Site::new("de");
    for (query, in_german, lesson) in [
        ("even", "gerade", "the-majority-decides"),
        ("Why an odd number of nodes?", "ungerade Zahl", "five-copies"),
        ("timeout too short", "Timeout zu kurz", "timers-and-slow-disks"),
        ("What happens when timeouts are too long?", "zu lang", "timers-and-slow-disks"),
        ("out of order", "falsche Reihenfolge", "logs-are-repaired"),
        ("nobody wins", "Gleichstand", "choosing-a-leader"),
        ("the leader dies", "Leader fällt aus", "when-the-leader-fails"),
    ] {
        english.finds(query, &[lesson]);
        german.finds(in_german, &[lesson]);
    }
    english.finds("electionTimeout", &["timers-and-slow-disks"]);
    assert!(english.search("why is a zebra?").is_empty());
}

#[test]
fn the_words_of_a_student_find_a_card_even_if_none_has_all_of_them() {
    let site = Site::new("en");
    for (query, card) in [
        ("who can be elected", "who-may-lead"),
        ("safe to apply", "ask-what-committed"),
        ("asymmetric partition", "one-way-cut"),
        ("duplicate requests", "retries-and-reads"),
        ("stale reply", "terms-and-votes"),
        ("liveness", "timers-and-slow-disks"),
        ("dare", "half-is-enough"),
        ("snapshotting zebras", "snapshots"),
    ] {
        site.finds(query, &[card]);
    }
}

#[test]
fn each_name_of_figure_2_finds_its_lesson_in_both_languages() {
    let sites = [Site::new("en"), Site::new("de")];
    for (names, lesson) in [
        ("currentTerm votedFor commitIndex lastApplied", "what-must-be-on-disk"),
        ("log[] nextIndex[] matchIndex[] entries[]", "logs-are-repaired"),
        ("AppendEntries leaderId prevLogIndex prevLogTerm success", "logs-are-repaired"),
        ("leaderCommit", "what-must-be-on-disk"),
        ("RequestVote candidateId voteGranted", "terms-and-votes"),
        ("lastLogIndex lastLogTerm", "who-may-lead"),
    ] {
        for name in names.split(' ') {
            assert!(sites.iter().all(|site| site.search(name).contains(&lesson)), "{name}");
        }
    }
}

#[test]
fn the_rule_for_entries_of_earlier_terms_finds_its_eight_cards() {
    let eight = [
        "who-may-lead",
        "figure-8",
        "stored-but-not-committed",
        "exam-question",
        "ask-what-committed",
        "myth-majority-means-committed",
        "overwrite-a-majority",
        "no-commit-past-old-entries",
    ];
    for (language, queries) in [
        ("en", ["§5.4.2", "5.4.2", "figure 8", "previous term"]),
        ("de", ["§5.4.2", "§ 5.4.2", "Abbildung 8", "früherer Term"]),
    ] {
        let site = Site::new(language);
        for query in queries {
            assert_eq!(site.search(query), eight, "{query}");
        }
    }
}

#[test]
fn the_name_of_a_kind_finds_its_cards() {
    let english = Site::new("en");
    let german = Site::new("de");
    for (query, in_german, count) in
        [("challenge", "Herausforderung", 9), ("dare", "Mutprobe", 5), ("real bug", "echter Fehler", 5)]
    {
        assert_eq!(english.search(query).len(), count, "{query}");
        assert_eq!(german.search(in_german), english.search(query));
    }
    assert!(english.search("zebra").is_empty());
}
