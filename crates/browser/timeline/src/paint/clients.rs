//! Draws client operations.

use raft_core::Instant;

use super::{BAR_LETTER_PX, OPERATIONS_MAX, Painter};
use crate::event_index::ClientOperation;
use crate::layout::CLIENT_ROW;
use crate::subject::Subject;
use crate::surface::{Pen, Surface};

impl<S: Surface> Painter<'_, S> {
    /// Draws client operations in few rows. Returns how many found no room.
    pub(super) fn clients(&mut self) -> usize {
        if self.scene.hidden.clients {
            return 0;
        }
        /// Operations that took longer than this are only found within their last minute.
        const LONGEST_US: u64 = 60_000_000;
        let event_index = self.event_index;
        let list = &event_index.operations;
        let first = list.before(self.from);
        let end = list.until(Instant(self.until.0.saturating_add(LONGEST_US)));
        let stride = (end.saturating_sub(first) / OPERATIONS_MAX).max(1);
        let mut left_out = 0;
        let mut operations: Vec<ClientOperation> = Vec::new();
        let mut position = first;
        while position < end {
            let operation = list.get(position);
            if operation.invoked <= self.until && self.scene.client.is_none_or(|client| client == operation.client) {
                operations.push(operation);
                left_out += stride.min(end - position) - 1;
            }
            position += stride;
        }
        let waiting = event_index.waiting.values().filter(|operation| {
            operation.invoked <= self.until && self.scene.client.is_none_or(|client| client == operation.client)
        });
        operations.extend(waiting.cloned());
        operations.sort_by_key(|operation| operation.invoked);
        let mut thin: [Vec<[f64; 4]>; 2] = Default::default();
        let mut taken = vec![f64::MIN; self.layout.client_rows];
        for operation in operations {
            let (a, b) = (self.x(operation.invoked), self.x(operation.end(self.now)));
            let Some(row) = taken.iter().position(|&end| end <= a) else {
                left_out += 1;
                continue;
            };
            let (b, y) = (b.max(a + 2.0), self.layout.clients + row as f64 * CLIENT_ROW);
            taken[row] = b + 1.0;
            if b - a < 4.0 {
                // The bar is too thin for two ends, a tick and a text.
                thin[usize::from(operation.is_well())].push([a, y, b - a, 16.0]);
                self.area([a, y, b - a, 16.0], Subject::Operation(operation));
            } else {
                self.operation(&operation, a, b, y);
            }
        }
        for (colour, thin) in [&self.palette.dim, &self.palette.accent].into_iter().zip(&thin) {
            self.surface.rectangles(Pen::new(colour).faded(0.6), thin);
        }
        left_out
    }

    pub(super) fn operation(&mut self, operation: &ClientOperation, a: f64, b: f64, y: f64) {
        let palette = self.palette;
        let colour = if operation.is_well() { &palette.accent } else { &palette.dim };
        let pen = Pen::new(colour);
        self.surface.rectangle(pen.faded(0.18), [a, y, b - a, 16.0]);
        self.surface.rectangle(pen, [a, y, 1.5, 16.0]);
        // An operation without an answer has no end.
        if let Some(returned) = operation.returned {
            self.surface.rectangle(pen, [b - 1.5, y, 1.5, 16.0]);
            self.commit_tick(operation, returned, y);
        }
        let left = a.max(self.left);
        if b - left > 34.0 {
            // If there is no room for both, the operation is more important than its answer.
            let room = b - left - 10.0;
            let text = operation.text();
            let fits = self.scene.translator.text(&text).chars().count() as f64 * BAR_LETTER_PX <= room;
            let text = if fits { text } else { operation.operation.short() };
            self.text_within(pen, &text, left + 6.0, y + 12.0, room);
        }
        self.area([a, y, b - a, 16.0], Subject::Operation(operation.clone()));
    }

    /// Draws a tick at the commit of a write: the last commit before its answer.
    pub(super) fn commit_tick(&mut self, operation: &ClientOperation, returned: Instant, y: f64) {
        if !matches!(operation.operation, ftqueue::Operation::Write(_)) {
            return;
        }
        let commits = &self.event_index.commits;
        let commit = commits.until(returned).checked_sub(1).map(|position| commits.get(position).at);
        if let Some(at) = commit.filter(|at| *at >= operation.invoked) {
            let x = self.x(at);
            self.surface.rectangle(Pen::new(&self.palette.ok), [x - 0.75, y + 10.0, 1.5, 6.0]);
        }
    }
}
