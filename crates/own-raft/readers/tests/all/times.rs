//! A line has one time, as an event and as a complaint, in each format, behind each prefix and in each zone.

use observed::{Level, Run};

use crate::servers::etcd;
use crate::{run_of, try_read};

/// The offsets of some zones, in minutes.
const ZONES: [i64; 5] = [120, -420, 0, 345, 780];

/// An instant on 4 March 2031 in a zone.
#[derive(Clone, Copy)]
struct Moment {
    /// The milliseconds since 10:00 UTC.
    ms: i64,
    zone: i64,
}

impl Moment {
    /// Fills in the day, the time, its milliseconds, the zone without and with a colon, and the seconds since 1970.
    fn write(self, form: &str) -> String {
        const TEN_O_CLOCK_S: i64 = 1_930_384_800;
        let seconds = 36_000 + self.ms / 1_000 + 60 * self.zone;
        let time = format!("{:02}:{:02}:{:02}", seconds / 3_600, seconds / 60 % 60, seconds % 60);
        let sign = if self.zone < 0 { '-' } else { '+' };
        let (hours, minutes) = (self.zone.abs() / 60, self.zone.abs() % 60);
        form.replace("<time>", &time)
            .replace("<ms>", &format!("{:03}", self.ms % 1_000))
            .replace("<zone>", &format!("{sign}{hours:02}{minutes:02}"))
            .replace("<zo:ne>", &format!("{sign}{hours:02}:{minutes:02}"))
            .replace("<unix>", &(TEN_O_CLOCK_S + self.ms / 1_000).to_string())
    }
}

/// The form of a line, its words for the levels *info* and *warning*, a leader's message, and a warning that is also an event.
type Format = (&'static str, [&'static str; 2], [&'static str; 2]);

const OF_ETCD: [&str; 2] =
    ["aaaaaaaaaaaaaaa1 became leader at term 5", "health check for peer bbbbbbbbbbbbbbb2 could not connect"];
const OF_HASHICORP: [&str; 2] =
    ["entering leader state: leader=Node at 10.0.0.1:8300 [Leader]", "failed to contact: server-id=b time=2.5s"];

#[rustfmt::skip]
const FORMATS: [Format; 12] = [
    ("2031-03-04 <time>.<ms>000 <level> | raft: <text>", ["I", "W"], OF_ETCD),
    ("raft2031/03/04 <time> <level>: <text>", ["INFO", "WARN"], OF_ETCD),
    (r#"{"level":"<level>","ts":"2031-03-04T<time>.<ms><zone>","msg":"<text>"}"#, ["info", "warn"], OF_ETCD),
    (r#"{"level":"<level>","ts":<unix>.<ms>,"msg":"<text>"}"#, ["info", "warn"], OF_ETCD),
    (r#"{"level":"<level>","msg":"<text>","ts":"2031-03-04T<time>.<ms><zone>"}"#, ["info", "warn"], OF_ETCD),
    (r#"[2031/03/04 <time>.<ms> <zo:ne>] [<level>] [raft.go:9] ["<text>"]"#, ["INFO", "WARN"], OF_ETCD),
    ("2031-03-04T<time>.<ms><zone> [<level>]  agent.server.raft: <text>", ["INFO", "WARN"], OF_HASHICORP),
    ("    2031/03/04 <time> [<level>] raft: <text>", ["INFO", "WARN"], OF_HASHICORP),
    (
        r#"{"@level":"<level>","@message":"<text>","@module":"nomad.raft","@timestamp":"2031-03-04T<time>.<ms>000<zo:ne>"}"#,
        ["info", "warn"],
        OF_HASHICORP,
    ),
    (
        r#"[2031/03/04 <time>.<ms> <zo:ne>] [<level>] [raft.rs:1] ["<text>"] [term=5] [raft_id=21] [region_id=2]"#,
        ["INFO", "WARN"],
        ["became leader at term 5", "became follower at term 5"],
    ),
    (
        "[2031-03-04 <time>,<ms>] <level> [RaftManager id=1] <text>",
        ["INFO", "WARN"],
        ["Completed transition to Leader(epoch=5, voters=[])", "Connection to node 2 (k/10.0.0.2:9093) could not be established."],
    ),
    (
        "[7] 2031/03/04 <time>.<ms>000 [<level>] RAFT [aa - _meta_] <text>",
        ["DBG", "WRN"],
        ["Switching to leader", "Switching to follower"],
    ),
];

/// What journald, syslog, Docker, Compose, Kubernetes and CI put around a line.
const PREFIXES: [&str; 14] = [
    "Mar 04 <time> one unit[7]: <line>",
    "Mar 04 <time>.<ms>000 one unit[7]: <line>",
    "2031-03-04T<time><zone> one unit[7]: <line>",
    "2031-03-04T<time>.<ms>000<zo:ne> one unit[7]: <line>",
    "Tue 2031-03-04 <time> CET one unit[7]: <line>",
    "Mar  4 <time> one unit: <line>",
    "<30>1 2031-03-04T<time>.<ms><zo:ne> one unit 7 - - <line>",
    "one  | 2031-03-04T<time>.<ms>000000<zo:ne> <line>",
    "[pod/one/raft] 2031-03-04T<time>.<ms>000000<zo:ne> <line>",
    "2031-03-04T<time>.<ms>000000<zo:ne> stderr F <line>",
    "[<time>] <line>",
    r#"{"log":<quoted>,"stream":"stderr","time":"2031-03-04T<time>.<ms>000000<zo:ne>"}"#,
    "<unix>.<ms>000 one unit[7]: <line>",
    "[  812.<ms>000] one unit[7]: <line>",
];

/// Returns a log with a leader, a warning that is an event, one that is none, and a panic without a time of its own.
fn log((form, [info, warning], [leads, warns]): Format, zone: i64, prefix: &str, prefix_zone: i64) -> String {
    let own = |ms, level, text| {
        let line = Moment { ms, zone }.write(form);
        (ms, line.replace("<level>", level).replace("<text>", text))
    };
    let lines = [
        own(1_250, info, leads),
        own(4_750, warning, warns),
        own(6_500, warning, "the lease of 2031-01-01 01:02:03 has expired"),
        (9_000, "panic: no room".to_owned()),
    ];
    let wrap = |(ms, line): (i64, String)| {
        // The collector gets each line a little later.
        let arrival = Moment { ms: if ms < 9_000 { ms + 400 } else { ms }, zone: prefix_zone };
        let quoted = format!("{:?}", format!("{line}\n"));
        arrival.write(prefix).replace("<line>", &line).replace("<quoted>", &quoted) + "\n"
    };
    lines.map(wrap).concat()
}

/// Returns each time that a run gives to a line, as it is shown and as a number.
fn times_of(run: &Run, number: u32) -> Vec<(String, i64)> {
    let events = run.events.iter().map(|event| (event.line, Some(event.at_us)));
    let complaints = run.complaints.iter().map(|complaint| (complaint.line, complaint.at_us));
    let own = events.chain(complaints).filter(|(line, _)| line.number == number);
    let mut times = Vec::from_iter(own.map(|(_, at_us)| (run.clock.text(at_us.unwrap()), at_us.unwrap())));
    times.dedup();
    times
}

#[test]
fn no_prefix_and_no_zone_changes_the_time_of_a_line() {
    let zones = &ZONES[..sweep::size(2, ZONES.len())];
    let cases = FORMATS.into_iter().flat_map(|format| zones.iter().map(move |zone| (format, *zone)));
    for (format, zone) in cases {
        let bare = run_of(&[("own.log", log(format, zone, "<line>", 0))]);
        // Seconds since 1970 have no zone.
        let shown_zone = if format.0.contains("<unix>") { 0 } else { zone };
        let shown = |ms| {
            let form = if format.0.contains("<ms>") { "<time>.<ms>" } else { "<time>.000" };
            Moment { ms, zone: shown_zone }.write(form)
        };
        for (number, ms) in [(1, 1_250), (2, 4_750), (3, 6_500)] {
            let times = Vec::from_iter(times_of(&bare, number).into_iter().map(|(text, _)| text));
            assert_eq!(times, [shown(ms)], "line {number} of {format:?} in {zone}");
        }
        for (prefix, prefix_zone) in
            PREFIXES.into_iter().flat_map(|prefix| [(prefix, zone), (prefix, 0), (prefix, -180)])
        {
            let text = log(format, zone, prefix, prefix_zone);
            let run = run_of(&[("own.log", &text)]);
            for number in 1..4 {
                assert_eq!(times_of(&run, number), times_of(&bare, number), "line {number} of\n{text}");
            }
            let panic = Vec::from_iter(times_of(&run, 4).into_iter().map(|(text, _)| text));
            let expected = shown(if prefix.contains("<time>") { 9_000 } else { 6_500 });
            assert_eq!(panic, [expected], "the panic of\n{text}");
        }
    }
}

#[test]
fn a_time_within_a_message_moves_no_other_line() {
    let mut lines = vec!["1 A became leader at term 2"; 9];
    lines.insert(1, "2 the lease of Jan 01 01:02:03 is over, and A became leader at term 2");
    lines.push("9 A became follower at term 3");
    let run = run_of(&[etcd("a", &lines)]);
    assert_eq!(times_of(&run, 11)[0].1 - times_of(&run, 1)[0].1, 8_000_000);
}

#[test]
fn a_complaint_moves_with_the_clock_of_its_node() {
    let warns = |second: u32, text: &str| format!("2018-05-05 12:00:{second}.000000 W | rafthttp: {text}\n");
    let ahead = etcd("a", &["40 A became leader at term 2"]).1 + &warns(41, "the disk is slow");
    let behind = etcd("b", &["10 raft.node: B elected leader A at term 2"]).1
        + &warns(12, "health check for peer ccccccccccccccc3 could not connect")
        + &warns(13, "the disk is full");
    let tagged = |tag: &str, log: &str| String::from_iter(log.lines().map(|line| format!("{tag} | {line}\n")));
    let merged = tagged("b", &behind) + &tagged("a", &ahead);
    for run in [run_of(&[("a.log", &ahead), ("b.log", &behind)]), run_of(&[("all.log", &merged)])] {
        let mut times = Vec::from_iter(run.complaints.iter().map(|complaint| run.clock.text(complaint.at_us.unwrap())));
        times.sort();
        assert_eq!(times, ["12:00:41.000", "12:00:42.000", "12:00:43.000"]);
        assert_eq!(run.clock.text(run.span().1), "12:00:42.000");
    }
}

#[test]
fn lines_without_an_election_have_their_own_time() {
    let line = r#"Mar 04 10:00:04 one unit[7]: {"level":"warn","ts":"2031-03-04T10:00:04.750+0200","caller":"etcdserver/a.go:1","msg":"odd"}"#;
    let run = run_of(&[("own.log", line)]);
    assert_eq!(times_of(&run, 1).len(), 1);
    assert_eq!(times_of(&run, 1)[0].0, "10:00:04.750");
}

#[test]
fn a_complaint_in_a_log_that_patterns_read_has_the_time_of_its_line() {
    let log = "10:00:01.000 node 1 became leader in term 2\n10:00:02.500 [WARN] node 1 became follower in term 3\n";
    let run = try_read(&[("own.log", log)], None).unwrap().runs.remove(0);
    assert_eq!(run.complaints[0].level, Level::Warning);
    assert_eq!(times_of(&run, 2).len(), 1);
}

#[test]
fn a_panic_has_its_time_after_the_prefix_has_changed_to_summer_time() {
    let line = |local: &str, utc: &str| {
        format!(
            "Mar 30 {local} one unit[7]: 2031-03-30 {utc}.000000 I | raft: aaaaaaaaaaaaaaa1 became leader at term 5\n"
        )
    };
    let log =
        line("01:59:00", "00:59:00") + &line("03:01:00", "01:01:00") + "Mar 30 03:02:00 one unit[7]: panic: no room\n";
    assert_eq!(times_of(&run_of(&[("own.log", log)]), 3)[0].0, "01:02:00.000");
}

/// Returns a line of a machine in this zone, behind a prefix.
fn line_of(form: &str, [level, text]: [&str; 2], moment: Moment, (prefix, zone): (&str, i64)) -> String {
    let line = moment.write(form).replace("<level>", level).replace("<text>", text);
    let quoted = format!("{:?}", format!("{line}\n"));
    let around = Moment { zone, ..moment }.write(prefix);
    around.replace("<line>", &line).replace("<quoted>", &quoted) + "\n"
}

const BARE: (&str, i64) = ("<line>", 0);

#[track_caller]
fn assert_shown(run: &Run, number: u32, moment: Moment, log: &str) {
    let times = Vec::from_iter(times_of(run, number).into_iter().map(|(text, _)| text));
    assert_eq!(times, [moment.write("<time>.<ms>")], "line {number} of\n{log}");
}

#[test]
fn a_time_without_a_zone_is_in_the_zone_that_other_lines_of_its_file_name() {
    let zones = &ZONES[..sweep::size(1, ZONES.len())];
    let has_zone = |format: &Format| format.0.contains("<zo");
    let formats = || FORMATS.into_iter().filter(|format| !format.0.contains("<unix>"));
    let pairs = formats().flat_map(|main| formats().map(move |other| (main, other)));
    let mixed = pairs.filter(|(main, other)| has_zone(main) != has_zone(other));
    for (case, (main, other)) in mixed.enumerate() {
        let prefixes = PREFIXES.into_iter().cycle().skip(case);
        let prefixes = prefixes.take(sweep::size(3, PREFIXES.len())).chain([BARE.0]);
        for (prefix, zone) in prefixes.flat_map(|prefix| zones.iter().map(move |zone| (prefix, *zone))) {
            for (prefix_zone, position) in [(zone, 0), (zone, 2), (0, 1), (-180, 2)] {
                let mut lines = vec![(main.0, [main.1[0], main.2[0]]), (main.0, [main.1[1], main.2[1]])];
                lines.insert(position, (other.0, [other.1[1], "something is slow"]));
                lines.push(("<text>", ["", "panic: no room"]));
                let moment = |number: u32| Moment { ms: i64::from(number) * 2_000, zone };
                let write = |(number, (form, words))| line_of(form, words, moment(number), (prefix, prefix_zone));
                let log = String::from_iter((1..).zip(lines).map(write));
                // The other line can be from another system.
                let mut runs = try_read(&[("own.log", &log)], None).unwrap().runs.into_iter();
                let run = runs.find(|run| !observed::reigns(run).is_empty()).expect(&log);
                (1..4).for_each(|number| assert_shown(&run, number, moment(number), &log));
                assert_shown(&run, 4, moment(if prefix.contains("<time>") { 4 } else { 3 }), &log);
            }
        }
    }
}

#[test]
fn one_line_with_a_zone_does_not_part_a_long_log_from_the_others() {
    let (plain, zoned) = (FORMATS[0].0, FORMATS[2].0);
    let at = |ms, zone| Moment { ms, zone };
    let leads = |id: &str, term: i64, form, moment| {
        let level = if form == plain { "I" } else { "info" };
        let text = format!("{} became leader at term {term}", id.repeat(16));
        line_of(form, [level, &text], moment, BARE)
    };
    let filler = line_of(plain, ["I", "all is well"], at(2_000, 120), BARE).repeat(500);
    let warning = line_of(zoned, ["warn", "something is slow"], at(2_000, 120), BARE);
    let mixed = leads("a", 1, plain, at(1_000, 120)) + &filler + &warning + &filler;
    let run = run_of(&[
        ("a.log", mixed),
        ("b.log", leads("b", 2, plain, at(3_000, 120))),
        ("c.log", leads("c", 3, zoned, at(4_000, -420))),
        ("d.log.1", leads("d", 4, plain, at(5_000, 345))),
        ("d.log", leads("d", 5, zoned, at(6_000, 345))),
    ]);
    assert_shown(&run, 502, at(2_000, 120), "a.log");
    let since = observed::reigns(&run).into_iter().map(|reign| reign.term);
    assert_eq!(Vec::from_iter(since.flatten()), [1, 2, 3, 4, 5]);
    assert_eq!(run.span().1 - run.span().0, 5_000_000);
}

#[test]
fn a_line_without_a_time_has_that_of_the_line_before_it() {
    for (form, [info, _], [leads, _]) in FORMATS.into_iter().filter(|format| !format.0.contains("<unix>")) {
        for between in ["", "\n", "goroutine 1 [running]:\n  valid until 2040-01-01 01:02:03\n"] {
            let at = |ms| Moment { ms, zone: 120 };
            let line = |ms, text| line_of(form, [info, text], at(ms), BARE);
            let before = line(1_000, leads) + &line(5_000, "all is well") + &line(9_000, "all is well") + between;
            let log = before.clone() + "[WARNING] a flag is deprecated\n" + &line(12_000, "all is well");
            let number = before.lines().count() as u32 + 1;
            assert_shown(&run_of(&[("own.log", &log)]), number, at(9_000), &log);
            if !between.contains("2040") {
                let reversed = String::from_iter(log.lines().rev().map(|line| format!("{line}\n")));
                assert_shown(&run_of(&[("own.log", &reversed)]), 2, at(9_000), &reversed);
            }
        }
    }
}
