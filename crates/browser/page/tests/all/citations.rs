//! Each rule, field and card cites one source, and a card asserts no rule of a run that lacks it.

use std::collections::{BTreeMap, BTreeSet};

use raft_core::{
    Event, Feature, FollowReason, IgnoreReason, LeadershipEvent, LogIndex, MembershipEvent, NodeId, Origin, Rule,
    Rules, Source, Term,
};
use why::messages::{MessageCard, RuleUse};

use crate::asking::with_faults;
use crate::cards::{message_card, rules, sentences, told_run};

/// The fields of figures 2 and 13.
const PAPERS_FIELDS: &str = "term candidateId lastLogIndex lastLogTerm voteGranted leaderId prevLogIndex prevLogTerm entries \
    leaderCommit success lastIncludedIndex lastIncludedTerm offset data done";

/// Words that are true of a run only with this rule.
const NEED_THEIR_RULE: [(Rule, &str); 9] = [
    (Rule::PersistVote, "vote are on the disk"),
    (Rule::FullMajority, "A majority has answered"),
    (Rule::FullMajority, "still led"),
    (Rule::ConfirmLeadershipBeforeRead, "still led"),
    (Rule::OnlyAcceptanceConfirms, "still led"),
    (Rule::OwnReadTokens, "still led"),
    (Rule::NoVoteWhileLed, "It hears no leader"),
    (Rule::DropTailOnConflict, "drops its log from"),
    (Rule::DropLogBehindSnapshot, "replaces its log"),
];

fn read(path: &str) -> String {
    std::fs::read_to_string(format!("{}/../../../{path}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

/// Returns the rules of all sentences and the cards of some messages, in a run with faults.
fn cards_of_run(seed: u64, node_rules: Rules) -> (Vec<RuleUse>, Vec<MessageCard>) {
    let mut scenario = with_faults(seed);
    scenario.settings.rules = node_rules;
    let (mut tab, told) = told_run(&scenario);
    let mut uses: Vec<RuleUse> = sentences(&told).flat_map(|it| rules(&mut tab, None, Some(it))).collect();
    // Heartbeats would crowd out the rare kinds.
    let mut seen = Vec::new();
    let messages = told.lanes.messages().filter(|it| {
        let kind = std::mem::discriminant(&it.summary);
        seen.push(kind);
        it.sent < it.ends && it.ends < told.until && seen.iter().filter(|it| **it == kind).count() <= 6
    });
    let cards: Vec<MessageCard> = messages.map(|it| message_card(&mut tab, it, it.ends)).collect();
    uses.extend(cards.iter().flat_map(|card| card.effects.clone()));
    (uses, cards)
}

#[test]
fn the_additions_of_ftqueue_say_so() {
    let rules = Rule::ALL.iter().map(|it| (it.name(), it.source()));
    let all = rules.chain(Feature::ALL.iter().map(|it| (it.name(), it.source())));
    let of = |origin| Vec::from_iter(all.clone().filter(|it| it.1.origin() == origin).map(|it| it.0)).join(" ");
    assert_eq!(
        of(Origin::FtQueue),
        "ignore_late_fsync own_read_tokens session_carries_nonce hard_state_in_one_record rewrite_after_failed_flush \
         believe_only_plausible_counts refuse_other_epoch refuse_damaged_log keep_last_voter catch_up_after_wipe \
         stretch_timeouts leave_stalled_disk rejoin_as_learner quiet_commit"
    );
    assert_eq!(of(Origin::Errata), "commit_before_change");
    assert_eq!(Rule::CatchUpBeforeVoting.paper(), "§6");

    let reason = IgnoreReason::ContradictsCommitted { index: LogIndex(1) };
    for event in [
        Event::Ignored { from: NodeId(1), reason },
        Event::BecameFollower { term: Term(1), leader: None, reason: FollowReason::Rejoins },
        Event::Leadership(LeadershipEvent::HeartbeatUnanswered),
        Event::Leadership(LeadershipEvent::TimeoutsStretched { tenths: 20, cause: None }),
        Event::Membership(MembershipEvent::RejoinStarted),
    ] {
        assert_eq!(event.source().to_string(), "added by FTQueue", "{event}");
    }
}

#[test]
fn the_tables_of_the_manual_give_each_switch_its_source() {
    let (rules, ablations) = (read("docs/reference/rules.md"), read("docs/reference/ablations.md"));
    let row = |table: &str, name: &str| {
        let row = table.lines().find(|line| line.starts_with('|') && line.contains(&format!("`{name}`")));
        row.map(str::to_owned)
    };
    let features = Feature::ALL.iter().map(|it| (it.name(), it.source()));
    for (name, source) in Rule::ALL.iter().map(|it| (it.name(), it.source())).chain(features) {
        let cited = row(&rules, name).unwrap();
        let origin = match cited.split('|').nth(1).unwrap() {
            "FTQueue" => Origin::FtQueue,
            "errata" => Origin::Errata,
            place if place.starts_with(|sign: char| sign.is_ascii_digit()) => Origin::Dissertation,
            _ => Origin::Paper,
        };
        assert_eq!(origin, source.origin(), "{cited}");
        if let Some(cited) = row(&ablations, name) {
            assert!(cited.ends_with(&format!("| {} |", source.place())), "{cited}");
        }
    }
}

#[test]
fn a_field_cites_a_figure_of_the_paper_only_if_the_figure_has_it() {
    let mut others = BTreeSet::new();
    for seed in 0..sweep::size(2, 12) {
        for card in cards_of_run(seed, Rules::default()).1 {
            for field in card.fields {
                let source = field.own_source.unwrap_or(card.source);
                let name = field.name.split(['[', '.']).next().unwrap();
                let is_in_figure = PAPERS_FIELDS.split(' ').any(|it| it == name);
                assert!(is_in_figure || !source.place().contains("figure"), "{field:?}");
                others.extend((!is_in_figure).then(|| (field.name, source.to_string())));
            }
        }
    }
    assert!(others.contains(&("matchIndex".to_owned(), "dissertation B.2".to_owned())), "{others:?}");
}

#[test]
fn the_rule_of_a_card_has_one_source_and_ours_are_not_called_raft() {
    let mut sources = BTreeMap::new();
    for card in (0..sweep::size(6, 24)).flat_map(|seed| cards_of_run(seed, Rules::default()).0) {
        assert_eq!(*sources.entry(card.rule.clone()).or_insert(card.source), card.source, "{card:?}");
        let is_ours = ["without its disk", "measures long delays", "ignores a leader", "checks a change"]
            .iter()
            .any(|words| card.rule.contains(words));
        assert_eq!(card.in_general().scope(), if is_ours { "In FTQueue:" } else { "In Raft:" }, "{card:?}");
        assert_eq!(card.in_general().reservation(), None);
    }
    assert!(sources.values().any(|it| *it == Source::FtQueue), "{sources:#?}");
}

#[test]
fn a_card_asserts_no_rule_that_is_switched_off() {
    let named = NEED_THEIR_RULE.map(|it| it.0);
    let off = BTreeSet::from_iter(named.into_iter().chain(sweep::sample(10, Rule::ALL.iter().copied())));
    let (mut false_texts, mut read) = (Vec::new(), 0);
    for (rule, seed) in off.into_iter().flat_map(|rule| (1..=sweep::size(1, 3)).map(move |seed| (rule, seed))) {
        for card in cards_of_run(seed, Rules::without(rule)).0 {
            let title = trace::rules::title(rule);
            assert!(card.in_general().reservation().is_some_and(|it| it.contains(title)), "{card:?}");
            let held = card.checks.iter().filter(|it| it.holds);
            for text in held.clone().map(|it| &it.text).chain([&card.outcome]) {
                let needs_rule = NEED_THEIR_RULE.iter().any(|it| it.0 == rule && text.contains(it.1));
                false_texts.extend(needs_rule.then(|| format!("without {rule:?}: {text}")));
                read += 1;
            }
            // A count reads `3 ≥ 3`, and a candidate's code names the number of voters.
            let mut values = card.code.iter().flat_map(|code| &code.values);
            let Some(voters) = values.find(|it| it.expression == "voters") else {
                continue;
            };
            for check in held.filter(|it| it.text.starts_with("A majority has")) {
                let count: usize = check.values.split(' ').next().unwrap().parse().unwrap();
                let is_false = 2 * count <= voters.value.parse().unwrap();
                false_texts.extend(is_false.then(|| format!("without {rule:?}: {}", check.text)));
            }
        }
    }
    let kinds = BTreeSet::from_iter(&false_texts);
    assert!(read > 0 && kinds.is_empty(), "{} of {read} are false: {kinds:#?}", false_texts.len());
}

#[test]
fn the_glossary_says_that_the_paper_changes_members_without_a_plan() {
    let glossary = read("www/texts/en/glossary.txt").replace('\n', " ");
    assert!(glossary.contains("The paper has no plan."));
}
