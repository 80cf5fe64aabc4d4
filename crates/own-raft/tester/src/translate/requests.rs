//! Finds the request of an answer.
//!
//! An answer without an id can belong to any request that fits: a node may answer in any order, or not at all.

use crate::fields::Rpc;
use crate::transcript::Sent;

/// The most requests on a link that wait for their answers. Older ones are forgotten.
const UNANSWERED_MAX: usize = 256;

/// A request that has reached its receiver.
#[derive(Clone, Copy)]
pub(super) struct Request<'a> {
    pub(super) sent: &'a Sent,
    /// Whether it is an append whose receiver had already shown a later term.
    pub(super) is_outdated: bool,
}

/// The requests from one node to another that may still get an answer.
#[derive(Default)]
pub(super) struct Unanswered<'a> {
    requests: Vec<Request<'a>>,
    /// The number of these that have an answer. It is unknown which ones.
    answered: usize,
}

impl<'a> Unanswered<'a> {
    pub(super) fn push(&mut self, request: Request<'a>) {
        self.requests.push(request);
        if self.requests.len() > UNANSWERED_MAX {
            self.requests.remove(0);
            self.answered = self.answered.saturating_sub(1);
        }
    }

    /// Counts an answer. Returns its request, if that is certain.
    pub(super) fn answer(&mut self, answer: &Sent) -> Option<Request<'a>> {
        let last = self.requests.iter().rposition(|it| fits(it.sent, answer))?;
        let mut fitting = self.requests.iter().filter(|it| fits(it.sent, answer));
        // Of equal requests, the first one stays: it is outdated only if all are.
        let first = *fitting.next()?;
        let is_certain = fitting.all(|it| it.sent.rpc == first.sent.rpc);
        if is_certain {
            self.requests.remove(last);
        } else {
            self.answered += 1;
        }
        if self.answered >= self.requests.len() {
            *self = Unanswered::default();
        }
        is_certain.then_some(first)
    }
}

/// Reports whether an answer can belong to a request.
fn fits(request: &Sent, answer: &Sent) -> bool {
    let Rpc::Answer { term, is_ok, is_vote, is_pre_vote } = answer.rpc else {
        return false;
    };
    if answer.in_reply_to.is_some() && request.msg_id.is_some() {
        return request.msg_id == answer.in_reply_to;
    }
    // A node refuses an old request with its own term.
    let has_term = |asked: u64| asked == term || !is_ok && asked < term;
    match &request.rpc {
        // A pre-vote changes no term, so its answer can have any.
        Rpc::RequestVote { is_pre_vote: true, term: asked, .. } => is_vote || is_pre_vote || has_term(*asked),
        Rpc::RequestVote { term: asked, .. } => !is_pre_vote && has_term(*asked),
        Rpc::Append(append) => !is_vote && !is_pre_vote && has_term(append.term),
        _ => false,
    }
}
