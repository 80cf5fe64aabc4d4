//! Links to episodes, what-ifs and strips, from the sender's tab to the reader's.

use std::collections::BTreeSet;

use model::state::stage::log_table::Detail;
use node::codec::decode;
use page_protocol::{LIVE, LearnRequest, Request, ToRecorder};
use raft_core::{Instant, NodeId, Role, Term};
use share::figure::strip::{strip, turning_points};
use share::figure::{Colour, Figure, Shape};
use share::messages::{LinkToPassage, Stills};
use sim::Scenario;
use story::journal::{ActionId, Author, JournalAction, Record, ToldAct};
use story::requests::{Link, Pair, Passage, ShownStory, Still};
use story::what_if::{Change, Ending, Hindrance, Kind};
use story::{Episode, ToldRun};
use test_kit::page::seeded_run;
use test_kit::runs::with_every_fault;
use trace::{SimulatedFault, UserAction};
use what_if::messages::{Compare, ContinueWhatIf, FindOffer, LetWin, LinkToWhatIf, LinkedWhatIf, Offer};

use crate::tab::Tab;
use crate::told_lessons;

const ONE: NodeId = NodeId(1);

fn submit(line: &str) -> UserAction {
    UserAction::Submit(line.parse().unwrap())
}

/// Returns a tab whose five live nodes have got some pushes, and then these actions.
fn live_tab(seed: u64, pushes: u64, later: &[(u64, UserAction)]) -> Tab {
    let mut actions = vec![(2, submit("create_queue 7"))];
    actions.extend((0..pushes).map(|push| (3 + push / 10, submit(&format!("push 1 {}", 42 + push * seed % 57)))));
    actions.extend_from_slice(later);
    Tab::watching(&seeded_run(5, seed, 20, &actions), 0)
}

pub(crate) fn reader(link: &Link) -> Tab {
    let mut tab = Tab::new();
    tab.send(ToRecorder::OpenLink(link.fragment.split_once('=').unwrap().1.to_owned()));
    assert_eq!(tab.notices, [""; 0]);
    tab
}

pub(crate) fn link(tab: &mut Tab, passage: &Passage, change: Option<Change>) -> Link {
    link_if_it_fits(tab, passage, change).unwrap()
}

fn link_if_it_fits(tab: &mut Tab, passage: &Passage, change: Option<Change>) -> Option<Link> {
    let answer = match change {
        Some(change) => tab.ask(&LinkToWhatIf(passage.clone(), change)),
        None => tab.ask(&LinkToPassage(passage.clone())),
    };
    decode(&answer).unwrap()
}

pub(crate) fn story(tab: &mut Tab) -> ToldRun {
    decode(&tab.ask(&ShownStory)).unwrap()
}

fn passages(told: &ToldRun) -> Vec<Passage> {
    (0..told.episodes.len()).map(|it| Passage::of(told.run, &told.episodes, (it, it), told.until).unwrap()).collect()
}

/// Returns the last episode of the live run, as the link to all of it tells it.
fn last_live(tab: &mut Tab) -> Passage {
    let whole = Passage { run: LIVE, from: Instant(800_000), until: Instant(1_900_000), ..Passage::default() };
    let told = story(&mut reader(&link(tab, &whole, None)));
    Passage { run: LIVE, ..passages(&told).pop().unwrap() }
}

/// Acts in a branch of the live run, and returns the episode.
fn in_branch(tab: &mut Tab, action: UserAction) -> Passage {
    tab.send(ToRecorder::Do(Request::LookAt(Some(Instant(900_000)))));
    tab.send(ToRecorder::Act(action));
    passages(&story(tab)).remove(0)
}

pub(crate) fn stills(tab: &mut Tab, passage: &Passage) -> Vec<Still> {
    let instants = passage.sentences.iter().map(|told| told.at).chain([passage.until]).collect();
    decode(&tab.ask(&Stills(passage.run, instants))).unwrap()
}

/// Checks that the link to a passage has its states and its sentences, and returns its length.
fn check_link(tab: &mut Tab, passage: &Passage, seed: u64) -> usize {
    let link = link(tab, passage, None);
    let mut reader = reader(&link);
    let told = story(&mut reader);
    let hashes = |stills: Vec<Still>| Vec::from_iter(stills.iter().map(|it| it.shown.hash));
    let theirs = Passage { run: told.run, ..passage.clone() };
    assert_eq!(hashes(stills(&mut reader, &theirs)), hashes(stills(tab, passage)), "seed {seed}");
    let own = told.episodes.iter().flat_map(|it: &Episode| &it.sentences);
    let words = |told: &story::Sentence| told.claim.to_string();
    assert_eq!(Vec::from_iter(own.map(words)), Vec::from_iter(passage.sentences.iter().map(words)), "seed {seed}");
    assert!(!reader.verdict().contains('✗'), "seed {seed}: {}", reader.verdict());
    link.fragment.len()
}

fn assert_short(what: &str, mut lengths: Vec<usize>) {
    lengths.sort_unstable();
    let (median, largest) = (lengths[lengths.len() / 2], lengths[lengths.len() - 1]);
    println!("{} links to {what}: median {median}, largest {largest}", lengths.len());
    assert!(median <= 2_000 && largest <= 4_000, "{what}: {median} and {largest}");
}

#[test]
fn the_link_to_an_election_or_a_push_is_short_and_has_the_same_states_and_story() {
    let (mut elections, mut pushes) = (Vec::new(), Vec::new());
    for seed in 0..sweep::size(3, 200) {
        let mut tab = live_tab(seed, seed % 31, &[(10, UserAction::Crash(ONE))]);
        let election = last_live(&mut tab);
        assert!(election.election().is_some(), "seed {seed}: {election:?}");
        elections.push(check_link(&mut tab, &election, seed));
        let push = in_branch(&mut tab, submit("push 1 7"));
        pushes.push(check_link(&mut tab, &push, seed));
    }
    assert_short("elections", elections);
    assert_short("pushes", pushes);
}

/// Checks that an outcome names the leader of the headline, and has the queues that the stage shows.
fn assert_agrees_with_screen(outcome: &story::what_if::Outcome, cluster: &story::cluster::Cluster) {
    if let story::Headline::Leads { leader, .. } = story::headline(cluster) {
        let nodes = Vec::from_iter(cluster.nodes().map(|it| (it.label(), &it.cut)));
        assert_eq!(outcome.leader.map(|(id, _)| id), Some(leader), "{outcome:?} beside {nodes:?}");
    }
    let shown = model::state::stage::queue_items::queues(cluster);
    assert!(outcome.queues.iter().flatten().all(|queue| shown.contains(queue)));
    if let Some(page_protocol::Harm::Lost { .. }) = outcome.harm {
        assert_eq!(cluster.leader().unwrap().queues.queues, shown);
    }
}

/// Goes on in a what-if, and holds its ending against the nodes there.
pub(crate) fn check_ending(tab: &mut Tab, passage: &Passage, change: Change, ending: &Ending) -> Pair {
    let pair: Pair = decode(&tab.ask(&Compare(passage.clone(), change))).unwrap();
    assert!(pair.ending == *ending && !ending.differences().is_empty(), "{change:?}");
    tab.ask(&ContinueWhatIf(passage.clone(), change));
    let branch = tab.cluster().moment.as_ref().unwrap().run;
    assert_eq!(tab.verdict().contains('✗'), ending.other.violation.is_some(), "{change:?}");
    assert_eq!(pair.ends[0].shown.at, pair.ends[1].shown.at);
    tab.send(ToRecorder::Do(Request::LookAt(Some(pair.ends[1].shown.at))));
    for (cluster, outcome) in [(tab.cluster(), &ending.other), (&pair.ends[0].cluster(), &ending.real)] {
        assert_agrees_with_screen(outcome, cluster);
        let leaders: Vec<(NodeId, Term)> =
            cluster.nodes().filter(|it| it.role() == Some(Role::Leader)).map(|it| (it.id, it.term())).collect();
        assert!(outcome.leader.is_none_or(|said| leaders.contains(&said)), "{change:?}: {outcome:?}");
        let has = |queue| cluster.nodes().any(|node| node.is_up() && node.queues.queues.contains(queue));
        assert!(outcome.queues.iter().flatten().all(has), "{change:?}: {outcome:?}");
    }
    if let Change::First(node, _) = change {
        assert!(ending.differences().concat().contains(&format!("{node} leads")), "{ending:?}");
    }
    tab.send(ToRecorder::Do(Request::Show(passage.run)));
    tab.send(ToRecorder::Do(Request::Delete(branch)));
    pair
}

fn offers(tab: &mut Tab, passage: &Passage) -> Vec<(Kind, Change, Ending)> {
    let offer = |kind| {
        decode::<Offer>(&tab.ask(&FindOffer(passage.clone(), kind)))
            .unwrap()
            .found
            .map(|(change, ending)| (kind, change, ending))
    };
    Kind::ALL.into_iter().filter_map(offer).collect()
}

#[test]
fn each_offered_what_if_ends_as_its_words_say_also_for_the_reader_of_its_link() {
    let (mut kinds, mut lengths) = (BTreeSet::new(), Vec::new());
    for seed in 0..sweep::size(1, 16) {
        let mut tab = live_tab(seed, 2 * seed, &[(10, UserAction::Crash(ONE))]);
        let passage = if seed % 4 == 3 { in_branch(&mut tab, submit("push 1 7")) } else { last_live(&mut tab) };
        let found = offers(&mut tab, &passage);
        assert_eq!(found[0].0 == Kind::First, seed % 4 != 3, "seed {seed}");
        for (kind, change, ending) in found {
            kinds.insert(kind.name());
            let pair = check_ending(&mut tab, &passage, change, &ending);
            let link = link(&mut tab, &passage, Some(change));
            lengths.push(link.fragment.len());
            let mut reader = reader(&link);
            let (theirs, same) = decode::<Option<(Passage, Change)>>(&reader.ask(&LinkedWhatIf)).unwrap().unwrap();
            let read: Pair = decode(&reader.ask(&Compare(theirs, same))).unwrap();
            let seen = |pair: &Pair| {
                Vec::from_iter(
                    pair.tracks
                        .iter()
                        .flatten()
                        .map(|(claim, still)| (claim.as_ref().map(ToString::to_string), still.shown.hash)),
                )
            };
            assert_eq!((seen(&read), read.ending), (seen(&pair), ending), "seed {seed}, {change:?}");
        }
    }
    assert!(kinds.len() >= sweep::size(2, 5), "{kinds:?}");
    assert_short("what-ifs", lengths);
}

#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn a_what_if_with_a_large_queue_has_both_sides_until_it_is_too_much_for_a_page() {
    // These numbers have no pattern, so a link cannot compress them.
    let mut item = 1_u64;
    let mut thousand = || {
        let items = (0..1_000).map(|_| {
            item = item.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            format!(" {}", item >> 1)
        });
        submit(&format!("push 1{}", String::from_iter(items)))
    };
    let mut needs_page = Vec::new();
    for thousands in [3, 4, 7, 12] {
        let mut actions = Vec::from_iter((0..thousands).map(|_| (3, thousand())));
        actions.push((10, UserAction::Crash(ONE)));
        let mut tab = live_tab(1, 0, &actions);
        let passage = last_live(&mut live_tab(1, 0, &actions[thousands..]));
        let (_, change, ending) = offers(&mut tab, &passage).remove(0);
        let link = link_if_it_fits(&mut tab, &passage, Some(change));
        needs_page.push(link.as_ref().map(Link::needs_page));
        if let Some(link) = link {
            let mut reader = reader(&link);
            let linked: Option<(Passage, Change)> = decode(&reader.ask(&LinkedWhatIf)).unwrap();
            let (theirs, same) = linked.unwrap();
            let read: Pair = decode(&reader.ask(&Compare(theirs, same))).unwrap();
            assert_eq!(read.ending, ending, "{thousands},000 items");
        }
    }
    needs_page.dedup();
    assert_eq!(needs_page, [Some(false), Some(true), None]);
}

#[test]
fn the_episodes_of_a_simulation_with_every_fault_have_what_ifs_and_links() {
    let mut count = 0;
    for seed in 0..sweep::size(1, 3) {
        let (mut tab, bytes) =
            (Tab::new(), sim::file::write(&Scenario::drawn(seed, with_every_fault(5, 3, 2))).unwrap());
        tab.send(ToRecorder::OpenFile { name: "seed.ftq".to_owned(), bytes });
        for passage in passages(&story(&mut tab)).into_iter().take(sweep::size(2, 4)) {
            assert!(!story(&mut reader(&link(&mut tab, &passage, None))).episodes.is_empty(), "{passage:?}");
            for (_, change, ending) in offers(&mut tab, &passage) {
                check_ending(&mut tab, &passage, change, &ending);
                count += 1;
            }
        }
    }
    assert!(count >= sweep::size(1, 6), "{count}");
}

#[test]
fn a_node_with_an_older_log_cannot_be_made_to_win() {
    let late = NodeId(4);
    let mut tab = live_tab(
        1,
        1,
        &[
            (5, UserAction::Crash(late)),
            (6, submit("push 1 7")),
            (10, UserAction::Crash(ONE)),
            (11, UserAction::Start(late)),
        ],
    );
    let passage = last_live(&mut tab);
    let answers = [1, 2, 3, 4, 5]
        .map(|id| decode::<Result<Change, Hindrance>>(&tab.ask(&LetWin(passage.clone(), NodeId(id)))).unwrap());
    assert_eq!(answers[0], Err(Hindrance::Halted(ONE)));
    assert_eq!(answers[3], Err(Hindrance::OlderLog(late, [2, 3, 5].map(NodeId).to_vec())));
    assert_eq!(answers.iter().flatten().count(), 2, "{answers:?}");
}

#[test]
fn a_wrapped_link_opens_and_a_cut_one_says_so() {
    let mut tab = live_tab(1, 1, &[(10, UserAction::Crash(ONE))]);
    let passage = last_live(&mut tab);
    let whole = link(&mut tab, &passage, None);
    for breaks in ["\r\n> ", "%20"] {
        let lines: Vec<&str> = whole.fragment.as_bytes().chunks(72).map(|line| str::from_utf8(line).unwrap()).collect();
        assert!(reader(&Link { fragment: lines.join(breaks) + "). Regards", ..whole }).shown.is_some());
    }
    let text = whole.fragment.split_once('=').unwrap().1;
    for length in [40, 500, text.len() - 4] {
        let mut reader = Tab::new();
        reader.send(ToRecorder::OpenLink(text[..length].to_owned()));
        assert!(reader.notices.concat().contains("has cut or wrapped it"), "{:?}", reader.notices);
    }
}

#[test]
fn a_strip_has_a_frame_for_each_sentence_within_its_edges() {
    let mut tab = live_tab(1, 30, &[(10, UserAction::Crash(ONE))]);
    let passage = last_live(&mut tab);
    let stills = stills(&mut tab, &passage);
    let frames: Vec<_> = passage.sentences.iter().map(|told| told.claim.clone()).zip(stills).collect();
    assert!((2..frames.len()).contains(&turning_points(&frames).len()));
    for detail in [Detail::Plain, Detail::Terms] {
        let figure = strip(&frames, detail, &str::to_owned);
        let mut texts = Vec::new();
        for shape in &figure.shapes {
            match shape {
                Shape::Box { area, .. } => {
                    assert!(area[0] + area[2] <= figure.size.0 && area[1] + area[3] <= figure.size.1)
                }
                Shape::Text { text, size, .. } => {
                    assert!(size / figure.size.0 * 1_920.0 >= 24.0, "it is too small on a slide");
                    texts.push(text.as_str());
                }
            }
        }
        for ((claim, _), letter) in frames.iter().zip('a'..) {
            assert!(texts.join(" ").contains(&format!("({letter}) {claim}")), "{texts:?}");
        }
    }
}

#[test]
fn the_strip_of_figure_8_has_the_five_stages_of_the_paper() {
    let mut tab = told_lessons::open("214-figure-8");
    for step in 0..tab.lesson.about.steps {
        told_lessons::learn(&mut tab, LearnRequest::Go(step));
    }
    let told = story(&mut tab);
    let mut sentences: Vec<_> = told.episodes.iter().flat_map(|it| it.sentences.clone()).collect();
    sentences.sort_by_key(|it| it.at);
    assert!(sentences.len() <= 160, "the dialog examines no more");
    let whole = Passage { run: told.run, sentences, ..Passage::default() };
    let claims = whole.sentences.iter().map(|it| it.claim.clone());
    let frames: Vec<_> = claims.zip(stills(&mut tab, &whole)).collect();
    let chosen = Vec::from_iter(turning_points(&frames).into_iter().map(|it| frames[it].clone()));
    let mut texts = Vec::new();
    for shape in strip(&chosen, Detail::Terms, &str::to_owned).shapes {
        if let Shape::Text { text, .. } = shape {
            texts.push(text);
        }
    }
    let all = texts.join(" ");
    assert_eq!(chosen.len(), 5, "{all}");
    let (until_d, e) = all.split_once("(e) ").unwrap();
    let d = until_d.split_once("(d) ").unwrap().1;
    assert!(d.contains("Entry 2 of term 2 was overwritten in 3 of 5 logs."), "{all}");
    assert!(until_d.contains("is in 3 of 5 logs. It is from an earlier term, and not yet committed."), "{all}");
    assert!(e.contains("says no to Node 5"), "{all}");
    assert!(e.contains("is in 3 of 5 logs. This older entry is committed."), "{all}");
}

#[test]
fn a_strip_draws_each_entry_and_translates_each_word() {
    let mut tab = live_tab(1, 1, &[(10, UserAction::Crash(ONE))]);
    let passage = last_live(&mut tab);
    let claims = passage.sentences.iter().map(|told| told.claim.clone());
    let frames: Vec<_> = claims.zip(stills(&mut tab, &passage)).collect();
    let entries_in = |still: &Still| still.cluster().nodes().map(|node| node.log.len()).sum::<usize>();
    let mut entries = 0;
    for shape in strip(&frames, Detail::Terms, &str::to_uppercase).shapes {
        match shape {
            // A node is a circle.
            Shape::Box { area, edge, .. } => {
                entries += usize::from(matches!(edge, Colour::Term(_)) && area[2] != area[3])
            }
            Shape::Text { text, .. } => assert!(text.starts_with('(') || text == text.to_uppercase(), "{text}"),
        }
    }
    assert_eq!(entries, frames.iter().map(|(_, still)| entries_in(still)).sum::<usize>());
}

#[test]
fn a_figure_has_the_colours_of_the_page_and_its_texts_stay_text() {
    let style = include_str!("../../../../../www/style.css");
    for term in 1..=5 {
        assert!(style.contains(&format!("--t{}: light-dark({},", term % 5, Colour::Term(Term(term)).on_white())));
    }
    let mut figure = Figure::default();
    figure.add_text((0.0, 0.0), 10.0, Colour::Ink, "<b>&".to_owned());
    assert!(figure.svg().contains(">&lt;b&gt;&amp;<"));
}

#[test]
fn a_what_if_of_a_link_continues_a_push_from_before_the_link() {
    let mut tab = live_tab(1, 1, &[(10, UserAction::Crash(ONE))]);
    let passage = last_live(&mut tab);
    tab.push(Instant(passage.from.0 - 100), 7, ONE, Some(0));
    tab.write(passage.from, Record::Action(JournalAction::new(ActionId(1), Author::Person, ToldAct::Crash(ONE))));
    let mut reader = reader(&link(&mut tab, &passage, None));
    let theirs = passages(&story(&mut reader)).remove(0);
    let (_, change, ending) = offers(&mut reader, &theirs).remove(0);
    assert_eq!(ending.other.queues.as_ref().unwrap()[0].items, [42, 7]);
    let pair = check_ending(&mut reader, &theirs, change, &ending);
    let told: String = pair.tracks[1].iter().flat_map(|(claim, _)| claim).map(ToString::to_string).collect();
    assert!(told.contains("is done") && !told.replace("Your client", "").contains("client"), "{told}");
}

/// The link to the election of five Workers and to its what-if, in the first version of the format.
const STORED: &str = include_str!("../../../../../tests/recorded/what-if.link");

#[test]
fn a_stored_link_of_real_workers_keeps_its_states_and_its_ending() {
    let mut reader = reader(&Link { fragment: format!("what-if={STORED}"), from: Instant(0) });
    let (passage, change) = decode::<Option<(Passage, Change)>>(&reader.ask(&LinkedWhatIf)).unwrap().unwrap();
    assert_eq!(passage.sentences[0].claim.to_string(), "Node 5 has crashed. Its heartbeats stop.");
    let pair: Pair = decode(&reader.ask(&Compare(passage.clone(), change))).unwrap();
    assert_eq!(pair.ending.differences(), ["Node 1 leads instead of Node 3."]);
    assert_eq!(pair.ending.common().unwrap(), "In both, 42 is kept.");
    // Node 3 has handled its timer late. It must not compete when another node is first.
    for node in [NodeId(2), NodeId(4)] {
        let change = decode::<Result<Change, Hindrance>>(&reader.ask(&LetWin(passage.clone(), node))).unwrap().unwrap();
        let pair: Pair = decode(&reader.ask(&Compare(passage.clone(), change))).unwrap();
        assert_eq!(pair.ending.other.leader, Some((node, Term(2))));
    }
}

#[test]
fn a_link_with_changed_bytes_is_shown_or_refused() {
    let mut tab = live_tab(1, 1, &[(10, UserAction::Crash(ONE))]);
    let passage = last_live(&mut tab);
    let own = link(&mut tab, &passage, None).fragment;
    let bodies = [STORED, own.split_once('=').unwrap().1].map(|text| recorder::episode_body_of(text).unwrap());
    for round in 0..sweep::size(80, 1_200) {
        let (version, body) = &bodies[round % 2];
        let (mut changed, mut reader) = (body.clone(), Tab::new());
        changed[round * 7_919 % body.len()] ^= 1 << (round / 3 % 8);
        reader.send(ToRecorder::Do(Request::SendStories(true)));
        reader.send(ToRecorder::OpenLink(recorder::episode_link_with(*version, &changed)));
        assert!(reader.shown.is_some() || !reader.notices.is_empty(), "round {round}");
    }
}

#[test]
fn the_first_branch_of_a_link_has_the_number_one() {
    let mut tab = live_tab(1, 1, &[(10, UserAction::Crash(ONE))]);
    let passage = last_live(&mut tab);
    let mut reader = reader(&link(&mut tab, &passage, None));
    reader.send(ToRecorder::Act(UserAction::Crash(NodeId(2))));
    assert_eq!(reader.cluster().moment.as_ref().unwrap().name, "Branch 1");
}

#[test]
fn a_what_if_without_the_majority_rule_runs_until_the_confirmed_push_is_lost() {
    let mut tab = live_tab(1, 1, &[]);
    tab.send(ToRecorder::Do(Request::LookAt(Some(Instant(900_000)))));
    let settings = netem::LinkSettings { cut: true, ..netem::LinkSettings::PERFECT };
    for (near, far) in [1, 2].into_iter().flat_map(|near| [3, 4, 5].map(|far| (NodeId(near), NodeId(far)))) {
        for (from, to) in [(near, far), (far, near)] {
            tab.send(ToRecorder::Act(UserAction::SetLink { from, to, settings }));
        }
    }
    for (id, line) in [(ONE, "push 1 7"), (NodeId(3), "push 1 19")] {
        tab.send(ToRecorder::Act(UserAction::Simulate(SimulatedFault::Call(id, None, line.parse().unwrap()))));
    }
    let passage = passages(&story(&mut tab)).remove(2);
    let pair: Pair = decode(&tab.ask(&Compare(passage, Change::Without(raft_core::Rule::FullMajority)))).unwrap();
    let leader = pair.ending.other.leader.unwrap().0;
    assert_eq!(
        pair.ending.differences()[..2],
        [
            format!("7 was confirmed, but the queue of the leader, {leader}, lacks it."),
            format!("{leader} and Node 1 both lead, and both can commit.")
        ]
    );
    assert_eq!(pair.ending.common(), None);
    assert_agrees_with_screen(&pair.ending.other, &pair.ends[1].cluster());
    assert_eq!(pair.ends.map(|end| end.viewpoint.tickets.len()), [1, 0]);
}
