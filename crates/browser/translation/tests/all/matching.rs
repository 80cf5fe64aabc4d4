//! Tests how catalogues are read and applied.

use translation::{Catalogue, Translator};

const FILE: &str = "
    # A comment
    Node {#n}
    = Knoten {#n}
    entry {n}
    = Eintrag {n}
    & “vote once”
    = „einmal wählen“
    1 item
    = 1 Element
    {a} and {b}
    = {a} und {b}
    Committed {what}
    = Hat {what} festgeschrieben
    Refused its vote to {node}: {reason}
    = Verweigerte {node} die Stimme: {reason}
    it voted for {node}
    = er hat für {node} gestimmt
    No event contains “{word}”.
    = Kein Ereignis enthält „{word}“.";

fn german() -> Translator {
    Translator::new(Catalogue::parse(FILE).unwrap())
}

#[test]
fn captures_and_sentences_are_translated_in_turn() {
    for (english, expected) in [
        (" ★ Node 12 · 1 item ", " ★ Knoten 12 · 1 Element "),
        (
            "Refused its vote to Node 2: it voted for Node 3",
            "Verweigerte Knoten 2 die Stimme: er hat für Knoten 3 gestimmt",
        ),
        ("Committed entry 5 (§5.3). Node 1\nNode 2", "Hat Eintrag 5 festgeschrieben (§5.3). Knoten 1\nKnoten 2"),
        ("“vote once” and “Node 2”", "„einmal wählen“ und “Node 2”"),
        ("No event contains “Node 2”.", "Kein Ereignis enthält „Node 2“."),
        (&"Node 7; ".repeat(500), &"Knoten 7; ".repeat(500)),
    ] {
        let translation = german().translate(english);
        assert_eq!((translation.text.as_str(), translation.is_complete), (expected, true));
    }
}

#[test]
fn unknown_parts_stay_english() {
    for (english, expected) in [
        ("salt and pepper", "salt and pepper"),
        ("Node 3: out of paper", "Knoten 3: out of paper"),
        ("Refused its vote to Node 2: no idea", "Verweigerte Knoten 2 die Stimme: no idea"),
    ] {
        let translation = german().translate(english);
        assert_eq!((translation.text.as_str(), translation.is_complete), (expected, false));
    }
}

#[test]
fn a_mistake_is_reported_with_its_line() {
    for (entry, problem) in [
        ("one\ntwo", "must begin with ="),
        ("one\n=", "is empty"),
        ("one {a\n= eins", "needs a }"),
        ("one {a}\n= eins {b}", "same placeholders"),
        ("{a} or {a}\n= {a}", "name of its own"),
        ("{a}\n= {a}", "more than placeholders"),
    ] {
        let error = Catalogue::parse(&format!("\u{feff}yes\r\n= ja\r\n\n{entry}")).unwrap_err();
        assert!(error.line == 4 && error.to_string().contains(problem), "{entry}: {error}");
    }
}

#[test]
fn a_catalogue_that_changes_nothing_returns_any_text_unchanged() {
    let pieces: Vec<&str> = "{a}|{#b}|{name}|{|}| | |Node| and |12|1|.|, |“|”|ü|\u{12400}|\n|=".split('|').collect();
    let mut seed = 1_u64;
    let mut draw = |count: usize| -> String {
        let piece = |_| {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            pieces[(seed >> 33) as usize % pieces.len()]
        };
        (0..count).map(piece).collect()
    };
    let mut accepted = 0;
    for round in 0..2_000 {
        let line = draw(1 + round % 5);
        if let Ok(catalogue) = Catalogue::parse(&format!("{line}\n= {line}")) {
            let text = draw(round % 12) + &line + &draw(round % 7);
            assert_eq!(Translator::new(catalogue).text(&text), text, "{line}");
            accepted += 1;
        }
    }
    assert!(accepted > 500, "{accepted}");
}
