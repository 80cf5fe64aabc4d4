//! Decides what a key press does, from the key and the element that has the focus. `views/keys.rs` carries it out.
//!
//! The decision uses the character that a key types, not its place on the keyboard, so the keys work on keyboards of
//! any country.

use raft_core::NodeId;

/// A key press.
#[derive(Clone, Copy, Debug)]
pub struct Press<'a> {
    /// The character that it types on this keyboard, or its name: `KeyboardEvent.key`.
    pub key: &'a str,
    /// Whether Shift is held.
    pub shift: bool,
    /// Whether Control, Alt or the system's own key is held. Such a combination belongs to the browser.
    pub modified: bool,
    /// Whether the key is being held, so this is a repetition.
    pub repeat: bool,
    /// Whether the first press of this key did something.
    pub was_done: bool,
    /// Whether an input method is composing a character.
    pub composing: bool,
    /// The element group that has the focus.
    pub focus: Focus,
    /// Whether Enter and the space bar activate the element that has the focus.
    pub on_control: bool,
    /// Whether the story is shown, and not the gallery. The space bar then pauses from anywhere.
    pub shows_story: bool,
    /// Whether keys that type a character are enabled.
    pub single: bool,
}

/// Where the focus is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Focus {
    /// In a text field or a list.
    Text,
    /// On a node of the ring.
    Node(NodeId),
    /// Elsewhere in the panel *Cluster*.
    Cluster,
    /// On the picture of the timeline.
    Slider,
    /// Elsewhere in the panel of the timeline.
    Timeline,
    /// Anywhere else, or nowhere.
    Elsewhere,
}

/// What a key press does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Crashes a running node, or starts a node that is down.
    Toggle(NodeId),
    /// Pauses or resumes a node.
    Pause(NodeId),
    /// Isolates a node, or lets it rejoin.
    Isolate(NodeId),
    /// Opens a node's card.
    Card(NodeId),
    /// Moves the focus by so many nodes: from this node, or from the panel to the first or the last node.
    Neighbour(Option<NodeId>, i32),
    /// Stops time, or lets it run.
    Time,
    /// Lets a single step of time pass.
    Step,
    /// Speeds time up.
    Faster,
    /// Slows time down.
    Slower,
    /// Returns to real time.
    RealTime,
    /// Moves the focus to the command line.
    CommandLine,
    /// Opens or closes the load generator.
    Load,
    /// Opens the settings.
    Settings,
    /// Switches to the next theme.
    Theme,
    /// Turns the next click into a question, or ends that.
    Why,
    /// Opens the dialog with the marks and keys.
    Help,
    /// Passes this key to the timeline. A capital letter means the opposite direction.
    Timeline(String),
    /// Nothing: the key is held, and its first press already acted.
    Done,
}

/// Returns what a key press does, or `None` if it does nothing here.
pub fn action(press: Press<'_>) -> Option<Action> {
    if press.composing || press.modified {
        return None;
    }
    if press.focus == Focus::Text {
        // A key that moved the focus to this field and is still held must not type into it.
        return (press.repeat && press.was_done).then_some(Action::Done);
    }
    let action = of_name(press).or_else(|| of_character(press))?;
    let only_moves = matches!(action, Action::Timeline(_) | Action::Neighbour(..));
    Some(if press.repeat && !only_moves { Action::Done } else { action })
}

/// Returns the action of a named key or of the space bar. These keys always work.
fn of_name(press: Press<'_>) -> Option<Action> {
    let by = match press.key {
        "ArrowRight" | "ArrowDown" => 1,
        "ArrowLeft" | "ArrowUp" => -1,
        _ => 0,
    };
    match (press.focus, press.key) {
        // While Enter is held, browsers press a button again and again.
        (_, "Enter") if press.on_control && press.repeat => Some(Action::Done),
        (focus, " ") if !press.on_control && (press.shows_story || focus != Focus::Elsewhere) => Some(Action::Time),
        (Focus::Node(id), _) if by != 0 => Some(Action::Neighbour(Some(id), by)),
        (Focus::Cluster, _) if by != 0 && !press.on_control => Some(Action::Neighbour(None, by)),
        (Focus::Slider, "Home" | "End" | "PageUp" | "PageDown" | "Enter" | "Escape") => {
            Some(Action::Timeline(press.key.to_owned()))
        }
        (Focus::Slider, _) if by != 0 => Some(Action::Timeline(press.key.to_owned())),
        _ => None,
    }
}

/// Returns the action of a key that types a character. Caps Lock makes no difference.
fn of_character(press: Press<'_>) -> Option<Action> {
    let mut characters = press.key.chars();
    let (Some(character), None, true) = (characters.next(), characters.next(), press.single) else {
        return None;
    };
    match (press.focus, character.to_ascii_lowercase()) {
        (_, '?') => Some(Action::Help),
        (_, '/') => Some(Action::CommandLine),
        (_, 'y') => Some(Action::Why),
        (Focus::Elsewhere, _) => None,
        (Focus::Node(id), 'p') => Some(Action::Pause(id)),
        (Focus::Node(id), 'i') => Some(Action::Isolate(id)),
        (Focus::Node(id), 'm') => Some(Action::Card(id)),
        (_, digit @ '1'..='9') => Some(Action::Toggle(NodeId(digit as u8 - b'0'))),
        (_, '0') => Some(Action::RealTime),
        (_, '-') => Some(Action::Slower),
        (_, '+' | '=') => Some(Action::Faster),
        (_, 'g') => Some(Action::Step),
        (_, 'l') => Some(Action::Load),
        (_, 'o') => Some(Action::Settings),
        (_, 't') => Some(Action::Theme),
        (_, letter @ ('a' | 'd' | 'w' | 's' | 'f' | 'e' | 'c' | 'x' | 'm' | 'v' | 'n' | ',' | '.')) => {
            let letter = if press.shift { letter.to_ascii_uppercase() } else { letter };
            Some(Action::Timeline(letter.to_string()))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A key press without modifiers in the panel *Cluster*.
    fn plain(key: &str) -> Press<'_> {
        Press {
            key,
            shift: false,
            modified: false,
            repeat: false,
            was_done: false,
            composing: false,
            focus: Focus::Cluster,
            on_control: false,
            shows_story: false,
            single: true,
        }
    }

    fn on(focus: Focus, key: &str) -> Option<Action> {
        action(Press { focus, ..plain(key) })
    }

    fn timeline(key: &str) -> Option<Action> {
        Some(Action::Timeline(key.to_owned()))
    }

    const NODE: Focus = Focus::Node(NodeId(3));
    const ALL: [Focus; 6] = [Focus::Text, NODE, Focus::Cluster, Focus::Slider, Focus::Timeline, Focus::Elsewhere];

    #[test]
    fn what_a_key_types_counts_and_not_where_it_is() {
        // A French keyboard types digits with Shift, and - " ' without it. A German one types / with Shift and 7.
        let shifted = |key| action(Press { shift: true, ..plain(key) });
        assert_eq!(shifted("6"), Some(Action::Toggle(NodeId(6))));
        assert_eq!(action(plain("-")), Some(Action::Slower));
        assert_eq!(action(plain("\"")), None);
        assert_eq!(action(plain("'")), None);
        assert_eq!(shifted("/"), Some(Action::CommandLine));
        assert_eq!(shifted("?"), Some(Action::Help));
        assert_eq!(shifted("!"), None);
        for digit in 1..=9 {
            assert_eq!(action(plain(&digit.to_string())), Some(Action::Toggle(NodeId(digit))));
        }
        assert_eq!(action(plain("0")), Some(Action::RealTime));
        for other in ["", "é", "Tab", "F1", "Dead", "Process", "Unidentified", "12"] {
            assert_eq!(action(plain(other)), None, "{other:?}");
        }
    }

    #[test]
    fn the_space_bar_pauses_the_story_from_anywhere_but_a_control() {
        let space = Press { focus: Focus::Elsewhere, shows_story: true, ..plain(" ") };
        assert_eq!(action(space), Some(Action::Time));
        let (on_control, focus) = (true, Focus::Text);
        assert_eq!(action(Press { on_control, ..space }), None);
        assert_eq!(action(Press { focus, ..space }), None);
    }

    #[test]
    fn caps_lock_changes_nothing_and_shift_goes_the_other_way() {
        for (small, capital) in [("l", "L"), ("o", "O"), ("t", "T"), ("g", "G")] {
            assert!(action(plain(small)).is_some());
            assert_eq!(action(plain(small)), action(plain(capital)));
        }
        assert_eq!(on(NODE, "P"), Some(Action::Pause(NodeId(3))));
        for key in ["e", "E"] {
            assert_eq!(action(plain(key)), timeline("e"));
            let shifted = Press { shift: true, ..plain(key) };
            assert_eq!(action(shifted), timeline("E"), "Caps Lock turns Shift round");
        }
    }

    #[test]
    fn a_letter_has_one_meaning_in_both_panels() {
        for letter in "abcdefghijklmnopqrstuvwxyz0123456789+-=,.".chars().map(String::from) {
            let meant = on(Focus::Cluster, &letter);
            assert_eq!(on(Focus::Slider, &letter), meant, "{letter}");
            assert_eq!(on(Focus::Timeline, &letter), meant, "{letter}");
            if !"pim".contains(&letter) {
                assert_eq!(on(NODE, &letter), meant, "{letter}");
            }
        }
        assert_eq!(on(Focus::Cluster, "e"), timeline("e"), "as the tooltip says");
        assert_eq!(on(NODE, "m"), Some(Action::Card(NodeId(3))));
    }

    #[test]
    fn elsewhere_single_keys_do_nothing() {
        for key in "abcdefghijklmnopqrstuvwxyz0123456789+-=,. ".chars().map(String::from) {
            // Values stand in every panel, and a question changes nothing.
            assert_eq!(on(Focus::Elsewhere, &key), (key == "y").then_some(Action::Why), "{key:?}");
            assert_eq!(on(Focus::Text, &key), None, "{key:?}");
        }
        assert_eq!(on(Focus::Elsewhere, "?"), Some(Action::Help));
        assert_eq!(on(Focus::Elsewhere, "/"), Some(Action::CommandLine));
        assert_eq!(on(Focus::Text, "?"), None);
        assert_eq!(on(Focus::Text, "/"), None);
    }

    #[test]
    fn one_switch_turns_all_of_them_off() {
        for focus in ALL {
            for byte in b'!'..=b'~' {
                let key = char::from(byte).to_string();
                let off = Press { focus, single: false, ..plain(&key) };
                assert_eq!(action(off), None, "{key} on {focus:?}");
            }
        }
        let off = |focus, key| action(Press { focus, single: false, ..plain(key) });
        assert_eq!(off(Focus::Slider, "ArrowLeft"), timeline("ArrowLeft"));
        assert_eq!(off(NODE, "ArrowLeft"), Some(Action::Neighbour(Some(NodeId(3)), -1)));
        assert_eq!(off(Focus::Cluster, " "), Some(Action::Time));
    }

    #[test]
    fn nothing_is_done_while_a_character_is_composed_or_a_modifier_held() {
        for focus in ALL {
            for key in ["Enter", "Escape", " ", "1", "e", "?", "ArrowLeft"] {
                let press = Press { focus, ..plain(key) };
                assert_eq!(action(Press { composing: true, ..press }), None, "{key:?}");
                assert_eq!(action(Press { modified: true, ..press }), None, "{key:?}");
            }
        }
    }

    #[test]
    fn a_key_that_is_held_acts_once_and_moves_on() {
        let held = |focus, key| action(Press { focus, repeat: true, ..plain(key) });
        for key in ["1", "0", " ", "+", "-", "g", "l", "o", "t", "?", "/"] {
            assert_eq!(held(Focus::Cluster, key), Some(Action::Done), "{key:?}");
        }
        for key in ["p", "i", "m", "5"] {
            assert_eq!(held(NODE, key), Some(Action::Done), "{key:?}");
        }
        for key in ["ArrowLeft", "PageDown", "a", "."] {
            assert_eq!(held(Focus::Slider, key), timeline(key));
        }
        assert_eq!(held(NODE, "ArrowDown"), Some(Action::Neighbour(Some(NodeId(3)), 1)));
        // A held slash has moved the focus to the command line and must not be typed there. Other held keys type as
        // usual.
        let slash = Press { focus: Focus::Text, repeat: true, ..plain("/") };
        assert_eq!(action(slash), None);
        let was_done = true;
        assert_eq!(action(Press { was_done, ..slash }), Some(Action::Done));
        // A node is a button: if Enter repeated, it would crash, start and crash again.
        for focus in [NODE, Focus::Cluster, Focus::Elsewhere] {
            let enter = Press { focus, on_control: true, ..plain("Enter") };
            assert_eq!(action(enter), None, "the browser presses it");
            assert_eq!(action(Press { repeat: true, ..enter }), Some(Action::Done));
        }
    }

    #[test]
    fn the_space_bar_presses_what_can_be_pressed() {
        let space = |focus, on_control| action(Press { focus, on_control, ..plain(" ") });
        assert_eq!(space(NODE, true), None);
        assert_eq!(space(Focus::Timeline, true), None);
        assert_eq!(space(Focus::Timeline, false), Some(Action::Time));
        assert_eq!(space(Focus::Slider, false), Some(Action::Time));
        assert_eq!(space(Focus::Elsewhere, false), None, "it scrolls the page");
    }

    #[test]
    fn only_the_picture_takes_what_moves_in_it() {
        for key in ["Home", "End", "PageUp", "PageDown", "Enter", "Escape", "ArrowUp"] {
            assert_eq!(on(Focus::Slider, key), timeline(key));
            assert_eq!(on(Focus::Timeline, key), None, "{key}");
        }
        assert_eq!(on(Focus::Cluster, "ArrowRight"), Some(Action::Neighbour(None, 1)));
    }
}
