//! The browser's history of one tab.

use model::{Address, Fragment, Step, Topic};

/// Its entries, and the position of the current one.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct History {
    pub(crate) entries: Vec<Address>,
    pub(crate) position: usize,
}

impl History {
    pub(super) fn new() -> History {
        History { entries: vec![Address::default()], position: 0 }
    }

    pub(crate) fn current(&self) -> &Address {
        &self.entries[self.position]
    }

    pub(super) fn add_step(&mut self, step: Step, keeps_fragment: bool) {
        let mut address = self.current().clone();
        address.fragment.take_if(|_| !keeps_fragment);
        self.position += 1;
        self.entries.truncate(self.position);
        self.entries.push(address);
        self.replace_step(step);
    }

    pub(super) fn replace_step(&mut self, step: Step) {
        self.entries[self.position].step = (step != Step::PRESENT).then_some(step);
    }

    pub(super) fn name_topic(&mut self, topic: Topic) {
        let Address { learn, fragment, .. } = &mut self.entries[self.position];
        match topic {
            Topic::Gallery => *learn = Some(String::new()),
            Topic::Named(name) => (*learn, *fragment) = (Some(name), None),
            Topic::Linked(base64) => (*learn, *fragment) = (None, Some(Fragment::Lesson(base64))),
            Topic::Runs => {
                *learn = None;
                fragment.take_if(|fragment| matches!(fragment, Fragment::Lesson(_)));
            }
        }
    }
}
