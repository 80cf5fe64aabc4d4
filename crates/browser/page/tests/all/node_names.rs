//! The names that a person gives the nodes in *Set up logs* stay with their run.

use node::codec::decode;
use page_protocol::{ExportKind, LogsRun, Question, ToRecorder};
use raft_core::{Instant, NodeId};
use set_up::messages::RunLogs;
use share::messages::Stills;
use story::requests::{Passage, Still};
use test_kit::page::Page;
use trace::UserAction;

use crate::sharing::{link, reader, story};
use crate::tab::Tab;
use crate::told_runs::tab;

const NAMES: [&str; 3] = ["Ana", "Bö", "c"];

fn names(tab: &Tab) -> &[String] {
    &tab.panel.shown().unwrap().node_names
}

fn opened_run_link(tab: Tab) -> Tab {
    let text = Page(tab.recorder).make_text(ExportKind::Link);
    let mut reader = Tab::new();
    reader.send(ToRecorder::OpenLink(text));
    reader
}

#[test]
fn files_links_and_pictures_keep_the_given_names() {
    for (wanted, has_branch) in
        [LogsRun::History, LogsRun::Start(None)].into_iter().flat_map(|it| [(it, false), (it, true)])
    {
        let mut tab = tab();
        let question = Question::from(&RunLogs("Ana: 1 2\nBö: 1 2\nc: 1".to_owned(), wanted));
        tab.send(ToRecorder::Ask { number: 1, question });
        if has_branch {
            let until = story(&mut tab).until;
            tab.send(ToRecorder::Ask { number: 2, question: Question::Look(Some(until)) });
            tab.send(ToRecorder::Act(UserAction::Crash(NodeId(2))));
        }
        assert_eq!(names(&tab), NAMES);
        assert_eq!(names(&tab.reopened().reopened()), NAMES);

        let told = story(&mut tab);
        let last = told.episodes.len() - 1;
        let passage = Passage::of(told.run, &told.episodes, (last, last), told.until).unwrap();
        assert_eq!(names(&reader(&link(&mut tab, &passage, None))), NAMES);
        let stills: Vec<Still> = decode(&tab.ask(&Stills(told.run, vec![Instant(0)]))).unwrap();
        assert_eq!(stills[0].node_names, NAMES);
        assert_eq!(names(&opened_run_link(tab)), NAMES);
    }
}
