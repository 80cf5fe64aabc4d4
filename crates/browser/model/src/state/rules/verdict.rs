//! Describes the verdict of the checkers in the badges of the top line.

use page_protocol::{Harm, Verdict, restates_rule};
use raft_core::Instant;
use trace::Guarantee;

/// What the first badge claims about the whole run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VerdictClaim {
    /// The run has this harm at this instant.
    Harm(Instant, Harm),
    /// A leader and the majority that follows it lack an answered write, which the checkers describe.
    LostWrite(Instant, String),
    /// A step at this instant fails a check that only restates a rule: that of a guarantee, or else the rule itself.
    WrongStep(Instant, Option<Guarantee>),
    /// Another guarantee is violated at this instant, or lost data explains the violation.
    Violated(Instant, Guarantee),
    /// The run cannot be checked, for this reason.
    NotJudged(String),
    /// No check has failed.
    Holds,
}

impl VerdictClaim {
    /// Returns the claim that tells a person most. Harm says more than the first check that failed on the way to it.
    pub fn of(verdict: &Verdict) -> VerdictClaim {
        let harm = verdict.harms().min_by_key(|(_, harm)| harm.is_conflict());
        let lost = (verdict.lost_write.clone()).filter(|_| verdict.cause.is_some() || harm.is_none());
        match (&verdict.violation, lost, harm) {
            (Some(first), Some(write), _) => VerdictClaim::LostWrite(first.at, write),
            (.., Some((at, harm))) => VerdictClaim::Harm(at, harm),
            (Some(first), ..) if restates_rule(first.guarantee) && verdict.cause.is_none() => {
                VerdictClaim::WrongStep(first.at, Some(first.guarantee))
            }
            (Some(first), ..) => VerdictClaim::Violated(first.at, first.guarantee),
            (None, ..) => match (&verdict.unjudged, &verdict.wrong_step) {
                (Some(why), _) => VerdictClaim::NotJudged(why.clone()),
                (None, Some((at, _))) => VerdictClaim::WrongStep(*at, None),
                (None, None) => VerdictClaim::Holds,
            },
        }
    }
}

/// A badge: a short text, and details in its tooltip.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VerdictBadge {
    /// The run has done harm, or has violated a guarantee.
    Broken {
        /// The instant of the harm, or else of the violation.
        at: Instant,
        /// The text for narrow windows.
        kind: &'static str,
        /// The harm, or else the guarantee.
        what: String,
        /// The lost data that explains it, or else the instant.
        why: String,
        /// The whole description.
        title: String,
    },
    /// Every guarantee holds, as far as it was checked.
    Well {
        /// The short text.
        text: String,
        /// What was checked.
        title: String,
    },
    /// Something was not checked, or not checked yet.
    Open {
        /// The short text.
        text: String,
        /// The reason.
        title: String,
    },
}

/// Returns the badges for a verdict.
pub fn pills(verdict: &Verdict) -> Vec<VerdictBadge> {
    let first = verdict.violation.as_ref();
    let broken = |at, kind, what, why, title: Option<String>| {
        vec![VerdictBadge::Broken {
            at,
            kind,
            what,
            why: verdict.cause.clone().unwrap_or(why),
            title: title.or(first.map(ToString::to_string)).unwrap_or_default(),
        }]
    };
    let failed = |guarantee: Guarantee| match guarantee.name() {
        name if restates_rule(guarantee) && verdict.cause.is_none() => format!("wrong step: {name}"),
        guarantee => format!("{guarantee} violated"),
    };
    // Nothing that is checked later can take a red badge back.
    let mut pills = match VerdictClaim::of(verdict) {
        VerdictClaim::Harm(at, harm) => {
            let why = first.map_or(format!("at {at}"), |first| format!("at {at} · {}", failed(first.guarantee)));
            let title = first.map_or(harm.headline().to_owned(), ToString::to_string);
            return broken(at, "✗ harm", harm.headline().to_owned(), why, Some(title));
        }
        VerdictClaim::LostWrite(at, write) => {
            return broken(at, "✗ harm", write, format!("first violation at {at}"), None);
        }
        VerdictClaim::WrongStep(at, Some(guarantee)) => {
            return broken(at, "✗ wrong step", failed(guarantee), format!("at {at}"), None);
        }
        VerdictClaim::Violated(at, guarantee) => {
            return broken(at, "✗ violated", failed(guarantee), format!("at {at}"), None);
        }
        VerdictClaim::WrongStep(_, None) => vec![VerdictBadge::Open {
            text: "wrong step · no harm found".to_owned(),
            title: verdict.wrong_step.clone().unzip().1.unwrap_or_default(),
        }],
        VerdictClaim::NotJudged(why) => vec![not_judged("not judged", &why)],
        VerdictClaim::Holds => vec![holds(verdict)],
    };
    let calls_unjudged = verdict.calls_unjudged.as_ref().filter(|_| verdict.unjudged.is_none());
    pills.extend(calls_unjudged.map(|why| not_judged("calls not judged", why)));
    pills.extend(verdict.behind_seconds.map(|seconds| VerdictBadge::Open {
        text: format!("checked up to {seconds} s ago"),
        title: "The checks are behind, because the nodes have priority. They will catch up.".to_owned(),
    }));
    pills
}

fn holds(verdict: &Verdict) -> VerdictBadge {
    let title = format!(
        "The nodes kept all guarantees of Raft in every step, with {} committed entries. The answers to {} client calls \
         up to {:.1} s are those of one queue that does one operation at a time.",
        verdict.committed,
        verdict.judged,
        verdict.upto.0 as f64 / 1e6
    );
    let text = match verdict.judged {
        _ if verdict.calls_unjudged.is_some() => "✓ safe".to_owned(),
        0 => "✓ safe · no operations yet".to_owned(),
        judged => format!("✓ safe · linearizable, {}", calls(judged)),
    };
    VerdictBadge::Well { text, title }
}

/// Returns a badge with the first part of the reason. The tooltip has the whole reason.
fn not_judged(what: &str, why: &str) -> VerdictBadge {
    let short = why.split([':', ';']).next().unwrap_or(why);
    VerdictBadge::Open { text: format!("{what}: {short}"), title: why.to_owned() }
}

/// Returns the number of calls, with a comma between thousands.
fn calls(count: u64) -> String {
    if count == 1 {
        return "1 call".to_owned();
    }
    let digits = count.to_string();
    let mut text = String::new();
    for (position, digit) in digits.chars().enumerate() {
        if position > 0 && (digits.len() - position).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text + " calls"
}

#[cfg(test)]
mod tests {
    use raft_core::{NodeId, Term};
    use trace::ReportedViolation;

    use super::*;

    /// Returns the texts of a verdict's badges.
    fn texts(verdict: &Verdict) -> Vec<String> {
        let text_of = |pill: VerdictBadge| match pill {
            VerdictBadge::Broken { what, why, .. } => format!("{what} — {why}"),
            VerdictBadge::Well { text, .. } => text,
            VerdictBadge::Open { text, title } => format!("{text} — {title}"),
        };
        pills(verdict).into_iter().map(text_of).collect()
    }

    fn green() -> Verdict {
        Verdict { judged: 31_177, upto: Instant(98_440_000), committed: 40_000, ..Verdict::default() }
    }

    #[test]
    fn green_says_how_many_calls_were_judged_and_up_to_when() {
        assert_eq!(texts(&green()), ["✓ safe · linearizable, 31,177 calls"]);
        let one = Verdict { judged: 1, ..green() };
        assert_eq!(texts(&one), ["✓ safe · linearizable, 1 call"]);
    }

    /// Without a checked call, the badge makes no claim about calls.
    #[test]
    fn where_no_call_was_answered_nothing_is_said_of_calls() {
        let none = Verdict { judged: 0, ..green() };
        assert_eq!(texts(&none), ["✓ safe · no operations yet"]);
        let of_a_file = Verdict {
            calls_unjudged: Some("neither files nor links say what clients asked; so it is".to_owned()),
            ..none
        };
        assert_eq!(
            texts(&of_a_file),
            [
                "✓ safe",
                "calls not judged: neither files nor links say what clients asked — neither files nor links say what clients asked; so it is"
            ]
        );
    }

    #[test]
    fn red_says_what_was_broken_and_when_and_nothing_else() {
        let red = Verdict {
            violation: Some(ReportedViolation {
                guarantee: Guarantee::Linearizable,
                at: Instant(7_000),
                detail: "no order".to_owned(),
            }),
            unjudged: Some("it was cut short".to_owned()),
            ..green()
        };
        assert_eq!(texts(&red), ["Linearizable violated — at 0.007000 s"]);
        let (term, first, second) = (Term(2), NodeId(1), NodeId(3));
        let twice = Verdict {
            findings: vec![(Instant(9_000), page_protocol::Finding::Harm(Harm::TwoLeaders { term, first, second }))],
            ..red.clone()
        };
        assert_eq!(texts(&twice), ["One term has two leaders — at 0.009000 s · Linearizable violated"]);
        let lost = Verdict {
            lost_write: Some("push 1 99 is gone".to_owned()),
            cause: Some("a disk was wiped".to_owned()),
            ..red
        };
        assert_eq!(texts(&lost), ["push 1 99 is gone — a disk was wiped"]);
    }

    /// A member that forgets its log on purpose is no reason for an alarm, but then nothing is guaranteed.
    #[test]
    fn what_is_not_judged_is_neither_green_nor_red_and_says_why() {
        let why = "Node 4 has forgotten what it had promised: it keeps its log in memory";
        let open = Verdict { unjudged: Some(why.to_owned()), behind_seconds: Some(3), ..green() };
        let expected = format!("not judged: Node 4 has forgotten what it had promised — {why}");
        assert_eq!(texts(&open)[0], expected);
        assert!(texts(&open)[1].starts_with("checked up to 3 s ago"));
    }
}
