//! How far a learner has come in a lesson: as the browser stores it, and as the gallery says it.

use page_protocol::{About, Bookmark, LessonKind};

use super::doors::Reached;

/// The version of a stored bookmark, which is also its beginning.
const VERSION: &str = "1:";

/// Returns a bookmark as a text for the browser's storage.
pub fn stored(bookmark: &Bookmark) -> String {
    let bytes = postcard::to_allocvec(bookmark).unwrap_or_default();
    VERSION.chars().chain(bytes.into_iter().map(char::from)).collect()
}

/// Returns the bookmark in a stored text, or `None` if it is damaged.
pub fn restored(text: &str) -> Option<Bookmark> {
    let bytes = text
        .strip_prefix(VERSION)?
        .chars()
        .map(|letter| u8::try_from(letter).ok());
    postcard::from_bytes(&bytes.collect::<Option<Vec<u8>>>()?).ok()
}

/// Returns the bookmark to store when this tab's has changed from `before` to `now`. What another tab has stored
/// meanwhile stays, unless this tab has changed the same thing.
pub fn merged(before: &Bookmark, now: &Bookmark, stored: Bookmark) -> Bookmark {
    let solutions = stored.best.iter().chain(&now.best);
    let best = solutions.min_by_key(|(actions, _)| *actions).cloned();
    let has_restarted = !now.done.starts_with(&before.done);
    if stored.script != now.script || has_restarted {
        return Bookmark { best, ..now.clone() };
    }
    let mut merged = Bookmark { best, ..stored };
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
    let numbered = file
        .split_once('-')
        .filter(|(number, _)| number.bytes().all(|byte| byte.is_ascii_digit()));
    numbered.map_or(file, |(_, name)| name)
}

/// Reports whether every step is seen, answered or solved.
pub fn is_done(about: &About, bookmark: &Bookmark) -> bool {
    bookmark.best.is_some() || bookmark.done.len() >= about.steps as usize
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
        };
        let text = "1:\u{c8}\x01\x02\x01\x01\x03\x01\x07\0\x04\x01\x03\x02ab";
        assert_eq!(stored(&bookmark), text);
        assert_eq!(restored(text), Some(bookmark));
        assert!(text.char_indices().all(|(end, _)| restored(&text[..end]).is_none()));
    }

    fn at(step: u32, done: &[u32]) -> Bookmark {
        Bookmark {
            step,
            done: done.iter().map(|step| (*step, 0)).collect(),
            ..Bookmark::default()
        }
    }

    #[test]
    fn a_tab_that_lags_keeps_the_answers_of_another() {
        let (first, far) = (at(0, &[0]), at(3, &[0, 1, 3]));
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
