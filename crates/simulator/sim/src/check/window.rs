//! A list whose beginning can be released, so that the checkers need little memory for a long run.

use std::collections::VecDeque;
use std::sync::Arc;

/// Number of values in a block.
const BLOCK: usize = 256;

/// Values at the indexes from [`Window::first`] to before [`Window::end`].
///
/// Clones share the older values, in blocks. So a restart or a checkpoint copies little, however long the logs are.
#[derive(Clone, Debug)]
pub(crate) struct Window<T> {
    first: usize,
    /// The values before `recent_from`. The first block may also have released values.
    blocks: VecDeque<Arc<[T]>>,
    recent_from: usize,
    recent: Vec<T>,
}

impl<T> Default for Window<T> {
    fn default() -> Window<T> {
        Window::starting_at(0)
    }
}

impl<T> Window<T> {
    /// Creates an empty list whose first value will have this index.
    pub(crate) fn starting_at(first: usize) -> Window<T> {
        Window { first, blocks: VecDeque::new(), recent_from: first, recent: Vec::new() }
    }

    /// Returns the index of the first value, or of the next one in an empty list.
    pub(crate) fn first(&self) -> usize {
        self.first
    }

    /// Returns the index after the last value.
    pub(crate) fn end(&self) -> usize {
        self.recent_from + self.recent.len()
    }

    #[inline]
    pub(crate) fn get(&self, position: usize) -> Option<&T> {
        if position < self.first {
            return None;
        }
        match position.checked_sub(self.recent_from) {
            Some(offset) => self.recent.get(offset),
            None => {
                let offset = position - self.blocks_from();
                self.blocks.get(offset / BLOCK)?.get(offset % BLOCK)
            }
        }
    }

    #[inline]
    pub(crate) fn last(&self) -> Option<&T> {
        self.get(self.end().checked_sub(1)?)
    }

    /// Skips the indexes before `first`, and releases the values before them, if the list ends before `first`.
    pub(crate) fn skip_to(&mut self, first: usize) {
        if self.end() < first {
            *self = Window::starting_at(first);
        }
    }

    /// Releases the values before `first`.
    pub(crate) fn release_before(&mut self, first: usize) {
        self.first = first.clamp(self.first, self.end());
        let unused = (self.first - self.blocks_from()) / BLOCK;
        self.blocks.drain(..unused.min(self.blocks.len()));
    }

    /// Returns the values at `from` and after, with their indexes.
    pub(crate) fn since(&self, from: usize) -> impl Iterator<Item = (usize, &T)> + Clone {
        (from.max(self.first)..self.end()).map_while(|position| Some((position, self.get(position)?)))
    }

    /// Returns the last index whose value matches.
    pub(crate) fn rposition(&self, mut is_such: impl FnMut(&T) -> bool) -> Option<usize> {
        (self.first..self.end()).rfind(|position| self.get(*position).is_some_and(&mut is_such))
    }

    /// Returns the index at which the first block begins.
    fn blocks_from(&self) -> usize {
        self.recent_from - BLOCK * self.blocks.len()
    }
}

impl<T: Copy> Window<T> {
    #[inline]
    pub(crate) fn get_mut(&mut self, position: usize) -> Option<&mut T> {
        if position < self.first {
            return None;
        }
        match position.checked_sub(self.recent_from) {
            Some(offset) => self.recent.get_mut(offset),
            None => {
                let offset = position - self.blocks_from();
                Arc::make_mut(self.blocks.get_mut(offset / BLOCK)?).get_mut(offset % BLOCK)
            }
        }
    }

    #[inline]
    pub(crate) fn push(&mut self, value: T) {
        if self.recent.len() == 2 * BLOCK {
            self.close_block();
        }
        self.recent.push(value);
    }

    pub(crate) fn extend(&mut self, values: impl IntoIterator<Item = T>) {
        for value in values {
            self.push(value);
        }
    }

    /// Removes the values at `end` and after.
    #[inline]
    pub(crate) fn truncate(&mut self, end: usize) {
        let end = end.max(self.first);
        while end < self.recent_from {
            self.reopen_block();
        }
        self.recent.truncate(end - self.recent_from);
    }

    /// Moves the older half of the recent values to a block.
    #[cold]
    fn close_block(&mut self) {
        self.blocks.push_back(Arc::from(&self.recent[..BLOCK]));
        self.recent.drain(..BLOCK);
        self.recent_from += BLOCK;
    }

    /// Replaces the recent values by those of the last block.
    #[cold]
    fn reopen_block(&mut self) {
        self.recent.clear();
        self.recent.extend_from_slice(&self.blocks.pop_back().unwrap_or_default());
        self.recent_from -= BLOCK;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_window_and_its_clones_behave_like_plain_lists(steps in prop::collection::vec((0..6, 0..4 * BLOCK), 0..40)) {
            // The model has all values since index 0, and the index of the first one that counts.
            let (mut window, mut values, mut first) = (Window::default(), Vec::new(), 0);
            let mut clones = Vec::new();
            for (step, (kind, count)) in steps.into_iter().enumerate() {
                let (end, back) = (values.len(), values.len().saturating_sub(count));
                match kind {
                    0 | 1 => {
                        window.extend((0..count).map(|number| (step, number)));
                        values.extend((0..count).map(|number| (step, number)));
                    }
                    2 => {
                        window.truncate(back);
                        values.truncate(back.max(first));
                    }
                    3 => {
                        window.release_before(first + count);
                        first = end.min(first + count);
                    }
                    4 if count < BLOCK / 2 => {
                        window.skip_to(end + 1 + count);
                        first = end + 1 + count;
                        values.resize(first, (0, 0));
                    }
                    _ => {
                        prop_assert_eq!(window.get_mut(back).is_some(), (first..end).contains(&back));
                        if let Some(value) = window.get_mut(back) {
                            (*value, values[back]) = ((step, 0), (step, 0));
                        }
                    }
                }
                clones.push((window.clone(), values.clone(), first));
            }
            for (window, values, first) in clones {
                prop_assert_eq!((window.first(), window.end()), (first, values.len()));
                prop_assert!(window.since(0).eq(values.iter().enumerate().skip(first)));
                prop_assert_eq!(window.last(), values[first..].last());
                prop_assert_eq!(window.get(first.wrapping_sub(1)).or(window.get(values.len())), None);
            }
        }
    }
}
