//! Turns the functions of `decisions.rs` into data: a [`Line`](crate::Line) for each, with its arguments and its source text.

/// The type of an argument or of a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ValueKind {
    /// A whole number from 0 on.
    Number,
    /// `true` or `false`. As a number, it is 1 or 0.
    Bool,
}

/// A type that a line can take or return.
pub(crate) trait Value: Into<u64> {
    const KIND: ValueKind;

    fn from_number(number: u64) -> Self;
}

impl Value for u64 {
    const KIND: ValueKind = ValueKind::Number;

    fn from_number(number: u64) -> u64 {
        number
    }
}

impl Value for bool {
    const KIND: ValueKind = ValueKind::Bool;

    fn from_number(number: u64) -> bool {
        number != 0
    }
}

/// Defines the functions as they are written, the enum `Line`, and the trait `Decides`.
macro_rules! lines {
    ($(
        #[doc = $question:literal]
        #[doc = $reason:literal]
        #[line($variant:ident, $source:ident)]
        fn $name:ident($($argument:ident: $kind:ty),+) -> $result:ty { $body:expr }
    )+) => {
        use crate::line::{Value, ValueKind};

        $(
            #[inline]
            #[allow(unused_variables, reason = "an edit can use the other arguments")]
            fn $name($($argument: $kind),+) -> $result { $body }
        )+

        /// One of the small decisions that make up Raft.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[non_exhaustive]
        pub enum Line { $( #[doc = $question] $variant, )+ }

        impl Line {
            /// All lines: those of elections, of a follower's log, and of the leader.
            pub const ALL: &'static [Line] = &[ $( Line::$variant, )+ ];

            /// Returns the name of its function, which commands and files use.
            pub fn name(self) -> &'static str {
                match self { $( Line::$variant => stringify!($name), )+ }
            }

            /// Returns the question that it answers.
            pub fn question(self) -> &'static str {
                match self { $( Line::$variant => $question, )+ }.trim_start()
            }

            /// Returns why Raft answers as it does.
            pub fn reason(self) -> &'static str {
                match self { $( Line::$variant => $reason, )+ }.trim_start()
            }

            /// Returns the place that states it.
            pub fn source(self) -> crate::Source {
                match self { $( Line::$variant => crate::Source::$source, )+ }
            }

            /// Returns the names and types of its arguments.
            pub fn arguments(self) -> &'static [(&'static str, ValueKind)] {
                match self { $( Line::$variant => &[ $( (stringify!($argument), <$kind>::KIND) ),+ ], )+ }
            }

            /// Returns the type of its result.
            pub fn result(self) -> ValueKind {
                match self { $( Line::$variant => <$result>::KIND, )+ }
            }

            /// Returns the source text of its body.
            pub fn body(self) -> String {
                let text = match self { $( Line::$variant => stringify!($body), )+ };
                Vec::from_iter(text.split_whitespace()).join(" ")
            }

            /// Returns Raft's result for these arguments. A missing one counts as 0.
            pub fn decide(self, arguments: &[u64]) -> u64 {
                let mut rest = arguments.iter().copied();
                match self {
                    $( Line::$variant => $name($( <$kind>::from_number(rest.next().unwrap_or(0)) ),+).into(), )+
                }
            }
        }

        /// The way from the core to these functions. It has a method for each, which calls the function unless its line is changed.
        #[allow(dead_code, reason = "`Raft::needed` cannot borrow mutably, and calls `Decider::decide` instead")]
        pub(crate) trait Decides {
            /// Reports whether an edit or a switch changes a line.
            fn is_changed(&self, line: Line) -> bool;

            /// Returns the result of such a line.
            fn decide_changed(&mut self, line: Line, arguments: &[u64]) -> u64;

            $(
                #[inline]
                fn $name(&mut self, $($argument: $kind),+) -> $result {
                    if self.is_changed(Line::$variant) {
                        return <$result>::from_number(self.decide_changed(Line::$variant, &[ $( $argument.into() ),+ ]));
                    }
                    $name($($argument),+)
                }
            )+
        }
    };
}

pub(crate) use lines;
