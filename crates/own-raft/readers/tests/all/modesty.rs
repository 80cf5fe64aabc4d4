//! The answer quotes what the lines complain of, and claims no more than they state or prove.

use observed::{Level, Run, Verdict};

use crate::outages::told;
use crate::{leaders, run_of, sample, texts, try_read, with};

fn excerpt(name: &str) -> Run {
    run_of(&texts(&sample(&format!("excerpts/{name}.log"))))
}

fn guessed(name: &str) -> Vec<Run> {
    try_read(&texts(&sample(&format!("guess/{name}.log"))), None)
        .unwrap()
        .runs
}

fn complaints(run: &Run) -> Vec<(Level, usize, &str)> {
    run.complaints
        .iter()
        .map(|it| (it.level, it.count, &*it.text))
        .collect()
}

#[test]
fn a_panic_comes_first_and_equal_errors_are_quoted_once() {
    let run = excerpt("etcd-panic");
    assert!(
        told(&run).starts_with("“etcd-panic” has a fatal line: “raft: tocommit(9000) is out of range"),
        "{}",
        told(&run)
    );
    assert_eq!((run.complaints.len(), run.complaints[0].count), (1, 1));
    let run = excerpt("only-errors");
    assert_eq!(
        complaints(&run)[0],
        (Level::Error, 3, "raft: Failed to get log at index 700: log not found")
    );
    assert_eq!(complaints(&run)[1].1, 2);
}

#[test]
fn each_way_to_write_a_level_is_read_and_a_quoted_level_is_not() {
    let leads = "2031-03-04 10:00:00.000000 I | raft: aaaa1111aaaa1111 became leader at term 2\n";
    for (line, expected) in [
        (
            r#"{"level":"warn","msg":"dropped a message","error":"pipe is full"}"#,
            Some((Level::Warning, "dropped a message: pipe is full")),
        ),
        (
            r#"{"@level":"error","@message":"cannot save","error":"no space"}"#,
            Some((Level::Error, "cannot save: no space")),
        ),
        (
            r#"a1 | {"level":"fatal","msg":"cannot open the log"}"#,
            Some((Level::Panic, "cannot open the log")),
        ),
        (
            "[2031-03-04 10:00:01,000] ERROR [Log] disk 7 is gone",
            Some((Level::Error, "[Log] disk 7 is gone")),
        ),
        (
            "[7] 2031/03/04 10:00:01.1 [WRN] slow consumer",
            Some((Level::Warning, "slow consumer")),
        ),
        (
            "2031-03-04 10:00:01.000000 W | wal: broken tail",
            Some((Level::Warning, "wal: broken tail")),
        ),
        (
            "thread 'raftstore-1' panicked at 'bad index'",
            Some((Level::Panic, "panicked at 'bad index'")),
        ),
        (
            "2031-03-04T10:00:01.000Z [INFO]  agent: a client said: [ERROR] panic: oh",
            None,
        ),
    ] {
        let run = run_of(&[("own.log", format!("{leads}{line}\n"))]);
        assert_eq!(
            complaints(&run),
            Vec::from_iter(expected.map(|(level, text)| (level, 1, text))),
            "{line}"
        );
        let has_ended = expected.is_some_and(|(level, _)| level == Level::Panic) && !line.starts_with("a1 |");
        assert_eq!(
            told(&run).contains("has stopped as the leader"),
            has_ended,
            "{}",
            told(&run)
        );
    }
}

#[test]
fn a_cause_is_named_only_if_a_line_states_it() {
    for (name, stated, guessed) in [
        (
            "vault-shutdown",
            "v1 stepped down, and its lines do not say why.",
            "had not stepped down",
        ),
        ("vault-init", "no recognised line says why", "crash"),
        (
            "hand-over-to-first-leader",
            "11 handed the leadership over to 12.",
            "first leader",
        ),
        (
            "kraft-silent-voters",
            "3 has not answered a request of 1",
            "1 has not answered",
        ),
        (
            "etcd-without-election",
            "These are lines of etcd, without an election.",
            "pattern",
        ),
    ] {
        let told = told(&excerpt(name));
        assert!(told.contains(stated) && !told.contains(guessed), "{name}: {told}");
    }
}

#[test]
fn nothing_is_held_or_explained_on_a_guess_and_no_term_is_borrowed() {
    for name in ["json-holds-a-suspicion", "peer-term-taken-as-own", "borrowed-term"] {
        for run in guessed(name) {
            assert_eq!(with(&run, Verdict::Held), [], "{name}");
            assert!(
                observed::reigns(&run)
                    .iter()
                    .all(|it| it.reason.is_empty() && it.leaderless.is_none()),
                "{name}"
            );
            assert!(run.notices.iter().any(|it| it.contains("ftq lab")), "{name}");
        }
    }
    let mut files = readers::Files::default();
    files
        .add(
            "out.log",
            std::fs::read(sample("guess/two-runs-without-headers.log")).unwrap(),
        )
        .unwrap();
    let reading = readers::read(&files, None, |_| true).unwrap();
    let doubt = reading.patterns.unwrap().doubt(&files, &reading.runs).unwrap();
    assert!(doubt.sentence.contains("probably have several runs"));
    assert_eq!(leaders(&guessed("borrowed-term")[1]), "0 0");
    crate::assert_sound(&guessed("peer-term-taken-as-own")[0]);
}
