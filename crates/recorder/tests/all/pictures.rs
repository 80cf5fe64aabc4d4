//! Pictures of an episode and of the logs.

use cluster::codec;
use raft_core::{Instant, Role};
use trace::UserAction;
use trace::protocol::{PictureOf, PictureRequest, Question, Request, ToRecorder, ViewRequest};

use crate::german::catalogue;
use crate::page::{Page, refusal};

fn question(of: PictureOf) -> ToRecorder {
    let question = Question::Picture(codec::encode(&PictureRequest { of, is_svg: true }));
    ToRecorder::Ask { number: 0, question }
}

fn svg(page: &mut Page, of: PictureOf) -> String {
    String::from_utf8(page.made_by(question(of))).unwrap()
}

#[test]
fn the_picture_of_an_election_is_whole_whatever_the_timeline_shows() {
    let mut page = Page::after(2);
    let leader = |shown: trace::protocol::Shown| {
        let leads =
            |node: &&trace::protocol::ShownNode| node.runs && node.status.as_ref().unwrap().role == Role::Leader;
        let node = shown.nodes.iter().find(leads).unwrap();
        (node.id, node.status.as_ref().unwrap().term)
    };
    let (old, _) = leader(page.look(1_500_000));
    page.act(UserAction::Crash(old));
    let (new, term) = leader(page.look(3_000_000));

    let picture = svg(&mut page, PictureOf::Election);
    let caption = format!(">{new} is elected in {term}<");
    for shown in [&caption, ">RequestVote<", ">granted<", &format!(">{old} crashed<")] {
        assert!(picture.contains(shown), "{shown} is not in {picture}");
    }
    page.look(3_400_000);
    page.wants(Request::View(ViewRequest::Key("w".to_owned())));
    page.wants(Request::View(ViewRequest::Lane(new, false)));
    assert_eq!(svg(&mut page, PictureOf::Election), picture);

    page.look(1_000);
    page.receive(question(PictureOf::Election));
    assert_eq!(
        refusal(&page.frame()).unwrap(),
        "No node has been elected by this instant."
    );
}

#[test]
fn the_picture_of_the_logs_has_every_entry_and_a_title_stays_text() {
    let mut page = Page::after(2);
    let shown = page.look(800_000);
    let entries: u64 = shown
        .nodes
        .iter()
        .map(|node| node.status.as_ref().unwrap().last_index.0)
        .sum();
    let picture = svg(&mut page, PictureOf::Logs);
    assert!(
        entries >= 6 && picture.contains(">0.800 s<") && picture.contains(">leader · term 1<"),
        "{picture}"
    );
    assert_eq!(picture.matches("height=\"34.0\"").count() as u64, entries);

    let (title, from, until) = ("<b>push</b>".to_owned(), Instant(900_000), Instant(950_000));
    assert!(svg(&mut page, PictureOf::Episode { title, from, until }).contains(">&lt;b&gt;push&lt;/b&gt;<"));
    page.recording.set_language(catalogue());
    let german = svg(&mut page, PictureOf::Logs);
    assert!(german.contains(">Die Logs") && !german.contains("Node"), "{german}");
}
