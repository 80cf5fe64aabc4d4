//! What real runs say comes out in German: events with their reasons, the timeline and its search.

use std::collections::BTreeSet;

use page_protocol::{ExportKind, Request, ViewRequest};
use sim::{Scenario, run_observed};
use test_kit::page::{Page, catalogue, shown};
use test_kit::runs::with_every_fault;
use translation::Translator;

#[test]
fn every_event_of_runs_with_faults_is_translated() {
    let translator = Translator::new(catalogue());
    let (mut kinds, mut german, mut incomplete) = (BTreeSet::new(), String::new(), Vec::new());
    for seed in 0..4 {
        let options = with_every_fault(5, 20, 30);
        run_observed(
            &Scenario::drawn(seed, options),
            |_| true,
            |event| {
                let english = event.to_string();
                // One example is enough of events that differ only in their numbers.
                if kinds.insert(english.replace(|sign: char| sign.is_ascii_digit(), "")) {
                    let translation = translator.translate(&english);
                    german += &format!("{}\n", translation.text);
                    incomplete.extend((!translation.is_complete).then_some(english));
                }
            },
        );
    }
    assert!(incomplete.is_empty(), "{incomplete:#?}");
    for expected in
        ["die Stimme: das Log dieses Knotens endet bei", " festgeschrieben: gespeichert auf Knoten", "Störung beginnt"]
    {
        assert!(german.contains(expected), "{expected}");
    }
    for english in ["Node", " the ", " of ", " to ", "entry"] {
        assert!(!german.contains(english), "{english}");
    }
}

#[test]
fn the_timeline_and_its_search_are_german_and_exports_are_not() {
    let mut page = Page::after(3);
    let search = || Request::View(ViewRequest::Search("GEWÄHLT".to_owned()));
    assert!(shown(&page.wants(search())).is_none());
    let export = page.make_text(ExportKind::Shiviz);

    page.recording.set_language(catalogue());
    assert_eq!(page.make_text(ExportKind::Shiviz), export);
    assert!(shown(&page.wants(search())).is_some());
    let picture = page.make_text(ExportKind::Svg);
    assert!(picture.contains(">Garantien<") && picture.contains("· Knoten ") && !picture.contains("Node"), "{picture}");
}
