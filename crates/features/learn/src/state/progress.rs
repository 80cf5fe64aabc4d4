//! How far a learner has come in a lesson: as the browser stores it, and as the gallery says it.

use page_protocol::{About, Bookmark, LessonKind};

use super::doors::Reached;

/// The version of a stored bookmark, which is also its beginning.
const VERSION: &str = "2:";
/// Version 1 does not say whether a lesson is finished. These lessons had fewer steps then.
const STEPS_IN_VERSION_1: [(&str, usize); 6] = [
    ("five-copies", 6),
    ("terms-and-votes", 7),
    ("logs-are-repaired", 6),
    ("who-may-lead", 7),
    ("retries-and-reads", 6),
    ("figure-8", 5),
];

/// Returns a bookmark as a text for the browser's storage.
pub fn stored(bookmark: &Bookmark) -> String {
    let bytes = postcard::to_vec(bookmark).unwrap_or_default();
    VERSION.chars().chain(bytes.into_iter().map(char::from)).collect()
}

/// Returns the bookmark in the stored text of a lesson, or `None` if it is damaged.
pub fn restored(name: &str, text: &str) -> Option<Bookmark> {
    let decoded = |text: &str| -> Option<Bookmark> {
        let bytes = text.chars().map(|letter| u8::try_from(letter).ok());
        postcard::from_bytes(&bytes.collect::<Option<Vec<u8>>>()?).ok()
    };
    if let Some(text) = text.strip_prefix(VERSION) {
        return decoded(text);
    }
    // The new field is the last one, and a zero is `false`.
    let mut bookmark = decoded(&[text.strip_prefix("1:")?, "\0"].concat())?;
    bookmark.is_finished =
        (STEPS_IN_VERSION_1.iter()).any(|(own, steps)| *own == name && bookmark.done.len() >= *steps);
    Some(bookmark)
}

/// Returns the bookmark to store when this tab's has changed from `before` to `now`. What another tab has stored
/// meanwhile stays, unless this tab has changed the same thing.
pub fn merged(before: &Bookmark, now: &Bookmark, stored: Bookmark) -> Bookmark {
    let solutions = stored.best.iter().chain(&now.best);
    let best = solutions.min_by_key(|(actions, _)| *actions).cloned();
    let has_restarted = !now.done.starts_with(&before.done);
    let is_finished = stored.is_finished || now.is_finished;
    if stored.script != now.script || has_restarted {
        return Bookmark { best, is_finished, ..now.clone() };
    }
    let mut merged = Bookmark { best, is_finished, ..stored };
    for new in &now.done[before.done.len()..] {
        merged.done.retain(|(step, _)| *step != new.0);
        merged.done.push(*new);
    }
    if now.step != before.step {
        merged.step = now.step;
    }
    if now.attempt != before.attempt {
        merged.attempt.clone_from(&now.attempt);
    }
    merged
}

/// Returns the name of a lesson in addresses: that of its file, without the number that orders the files.
pub fn short_name(file: &str) -> &str {
    let numbered = file.split_once('-').filter(|(number, _)| number.bytes().all(|byte| byte.is_ascii_digit()));
    numbered.map_or(file, |(_, name)| name)
}

/// Reports whether every step is seen, answered or solved.
pub fn is_done(about: &About, bookmark: &Bookmark) -> bool {
    bookmark.is_finished || bookmark.best.is_some() || bookmark.done.len() >= about.steps as usize
}

/// Returns how far a learner has come. Opening a card already marks its first step as seen.
pub fn reached(about: &About, bookmark: &Bookmark) -> Reached {
    match is_done(about, bookmark) {
        true => Reached::All,
        false if !bookmark.attempt.is_empty() || bookmark.step > 0 => Reached::Part,
        false => Reached::Nothing,
    }
}

/// Returns the progress in a few words; none for a lesson that is not begun.
pub fn text(about: &About, bookmark: &Bookmark) -> String {
    match (&bookmark.best, bookmark.done.len()) {
        (Some((actions, _)), _) => format!("★ solved in {actions}"),
        _ if is_done(about, bookmark) => "✓ done".to_owned(),
        _ if about.kind == LessonKind::Challenge && !bookmark.attempt.is_empty() => "begun".to_owned(),
        (None, 0) => String::new(),
        (None, done) => format!("{done} of {}", about.steps),
    }
}

#[cfg(test)]
mod tests {
    use raft_core::{Instant, NodeId};
    use trace::UserAction;

    use super::*;

    #[test]
    fn a_stored_bookmark_opens_whole_and_a_cut_one_not_at_all() {
        let bookmark = Bookmark {
            script: 200,
            step: 2,
            done: vec![(1, 3)],
            attempt: vec![(Instant(7), UserAction::Crash(NodeId(4)))],
            best: Some((3, "ab".to_owned())),
            is_finished: false,
        };
        let fields = "\u{c8}\x01\x02\x01\x01\x03\x01\x07\0\x04\x01\x03\x02ab";
        assert_eq!(stored(&bookmark), format!("2:{fields}\0"));
        for text in [stored(&bookmark), format!("1:{fields}")] {
            assert_eq!(restored("star", &text).as_ref(), Some(&bookmark));
            assert!(text.char_indices().all(|(end, _)| restored("star", &text[..end]).is_none()));
        }
    }

    #[test]
    fn a_lesson_that_was_finished_with_fewer_steps_stays_finished() {
        for (name, steps) in STEPS_IN_VERSION_1 {
            let about = About { steps: steps as u32 + 2, ..About::default() };
            for done in 1..=steps {
                let text = stored(&at(done as u32 - 1, &(0..done as u32).collect::<Vec<_>>()));
                let old = restored(name, &format!("1:{}", &text[2..text.len() - 1])).unwrap();
                assert_eq!(is_done(&about, &old), done == steps, "{name}, {done}");
                let again = Bookmark { script: 1, ..at(0, &[0]) };
                assert_eq!(is_done(&about, &merged(&old, &again, old.clone())), done == steps);
            }
        }
    }

    fn at(step: u32, done: &[u32]) -> Bookmark {
        Bookmark { step, done: done.iter().map(|step| (*step, 0)).collect(), ..Bookmark::default() }
    }

    #[test]
    fn a_tab_that_lags_keeps_the_answers_of_another() {
        let first = at(0, &[0]);
        let far = at(3, &[0, 1, 3]);
        assert_eq!(merged(&first, &first, far.clone()), far, "a tab that only looks");
        assert_eq!(merged(&first, &at(2, &[0, 2]), far.clone()), at(2, &[0, 1, 3, 2]));
        assert_eq!(merged(&at(1, &[0, 1]), &first, far), first, "a learner can start again");
    }

    #[test]
    fn a_tab_that_only_looks_keeps_the_attempt_and_the_solution_of_another() {
        let other = Bookmark {
            attempt: vec![(Instant(7), UserAction::Crash(NodeId(4)))],
            best: Some((1, "ab".to_owned())),
            ..Bookmark::default()
        };
        assert_eq!(merged(&at(0, &[]), &at(0, &[]), other.clone()), other);
    }

    #[test]
    fn only_a_leading_number_is_left_out_of_a_name() {
        assert_eq!(["214-figure-8", "figure-8"].map(short_name), ["figure-8"; 2]);
    }
}
