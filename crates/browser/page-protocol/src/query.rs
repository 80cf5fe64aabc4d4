//! Typed questions to the recorder, which the protocol carries without knowing their types.
//!
//! A feature defines its own questions, because the kernel imports no feature. Both ends name the type of a [`Query`],
//! and only this file encodes and decodes it.

use node::codec;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::request::{Answer, Envelope, Question, Waits};

/// A question with the type of its answer.
pub trait Query: Serialize + DeserializeOwned {
    /// What the recorder answers, unless it refuses.
    type Answer: Serialize + DeserializeOwned;
    /// Tells this kind of question from all others.
    const NAME: &str;
    /// What the recorder must have before it answers.
    const WAITS: Waits = Waits::ForNothing;
}

impl<Q: Query> From<&Q> for Question {
    fn from(query: &Q) -> Question {
        Question::Query(Envelope { name: Q::NAME.to_owned(), waits: Q::WAITS, body: codec::encode(query) })
    }
}

impl Question {
    /// Answers with `respond` if this is a query of the type `Q`, and returns `None` for any other question.
    pub fn answer_with<Q: Query>(&self, respond: impl FnOnce(Q) -> Result<Q::Answer, String>) -> Option<Answer> {
        let Question::Query(envelope) = self else {
            return None;
        };
        if envelope.name != Q::NAME {
            return None;
        }
        let query = codec::decode(&envelope.body).map_err(|error| error.to_string());
        Some(match query.and_then(respond) {
            Ok(value) => Answer::Bytes(codec::encode(&value)),
            Err(reason) => Answer::Refused(reason),
        })
    }
}

impl Answer {
    /// Returns the value with which the recorder has answered a query of the type `Q`.
    ///
    /// # Errors
    /// Returns the recorder's reason if it has refused.
    pub fn to_query<Q: Query>(self) -> Result<Q::Answer, String> {
        let bytes = match self {
            Answer::Bytes(bytes) => bytes,
            Answer::Refused(reason) => return Err(reason),
            Answer::Done | Answer::Json(_) | Answer::Part(_) | Answer::Clusters(_) => Vec::new(),
        };
        codec::decode(&bytes).map_err(|error| error.to_string())
    }
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;

    #[derive(Serialize, Deserialize)]
    struct Halve(u32);

    impl Query for Halve {
        type Answer = u32;
        const NAME: &str = "halve";
    }

    #[derive(Serialize, Deserialize)]
    struct Double(u32);

    impl Query for Double {
        type Answer = u32;
        const NAME: &str = "double";
    }

    fn halve(Halve(number): Halve) -> Result<u32, String> {
        number.is_multiple_of(2).then_some(number / 2).ok_or("odd".to_owned())
    }

    #[test]
    fn a_query_gets_its_value_or_the_reason_for_its_refusal() {
        let ask = |number| Question::from(&Halve(number)).answer_with(halve).unwrap().to_query::<Halve>();
        assert_eq!([ask(8), ask(7)], [Ok(4), Err("odd".to_owned())]);
    }

    #[test]
    fn a_query_with_the_same_bytes_is_not_taken_for_another() {
        assert_eq!(Question::from(&Double(8)).answer_with(halve), None);
    }
}
