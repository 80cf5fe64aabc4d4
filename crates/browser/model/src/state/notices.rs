//! The notices that a person has not dismissed yet.

/// The most notices. Beyond this, the oldest are removed.
const NOTICES_MAX: usize = 50;

/// A text that a person must not miss.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// What it says, in English.
    pub text: String,
    /// Whether it is about the live cluster. Such a notice waits while a simulated lesson is shown.
    pub is_of_live: bool,
    /// Whether it says that a link cannot be opened.
    pub is_of_link: bool,
    /// Whether a reload helps. Such a notice has a button for it.
    pub offers_reload: bool,
}

impl Notice {
    /// Returns a notice that is always shown, and has no button but the one that dismisses it.
    pub fn plain(text: String) -> Notice {
        Notice { text, is_of_live: false, is_of_link: false, offers_reload: false }
    }

    /// Returns a notice with the button *Reload*.
    pub fn with_reload(text: String) -> Notice {
        Notice { offers_reload: true, ..Notice::plain(text) }
    }

    /// Appends it to a list, unless the list has it.
    pub fn add_to(self, notices: &mut Vec<Notice>) {
        if !notices.contains(&self) {
            if notices.len() >= NOTICES_MAX {
                notices.remove(0);
            }
            notices.push(self);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_list_has_each_notice_once_and_drops_the_oldest() {
        let mut notices = Vec::new();
        for number in (0..=NOTICES_MAX).chain([7]) {
            Notice::plain(number.to_string()).add_to(&mut notices);
        }
        assert_eq!((notices.len(), &*notices[0].text), (NOTICES_MAX, "1"));
    }

    #[test]
    fn the_words_of_a_notice_do_not_decide_on_its_button() {
        assert!(!Notice::plain("There is no lesson “reload the page”.".to_owned()).offers_reload);
        assert!(Notice::with_reload("The recorder has stopped.".to_owned()).offers_reload);
    }
}
