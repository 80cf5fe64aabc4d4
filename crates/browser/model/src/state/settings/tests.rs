//! Tests how settings are read from an address, and from the browser's storage.

use super::*;

/// Returns the settings after an address, and the sentences about it.
fn parse_address(query: &str) -> (Settings, Vec<String>) {
    let fields: Vec<(String, String)> = query
        .split('&')
        .map(|field| {
            let (name, value) = field.split_once('=').unwrap_or((field, ""));
            (name.to_owned(), value.to_owned())
        })
        .collect();
    Settings::default().with(&fields, |text| text.parse().ok())
}

#[test]
fn what_may_be_is_taken_without_a_word() {
    let (settings, refused) = parse_address(
        "nodes=3&start=none&election_min=1000&election_max=5000&heartbeat=300&snapshot=10&delay=20.5&jitter=0&loss=10&speed=0.1\
         &keys=off&theme=dark&record=no&cluster=beside-1-n7&down=1",
    );
    assert_eq!(refused, Vec::<String>::new());
    let expected = Settings {
        nodes: 3,
        start_all: false,
        election_ms: (1_000, 5_000),
        heartbeat_ms: 300,
        snapshot_entries: 10,
        delay_ms: 20.5,
        jitter_ms: 0.0,
        loss_percent: 10.0,
        rate: 0.1,
        single_keys: false,
        are_processes: false,
        extensions: Extensions::default(),
    };
    assert_eq!(settings, expected);
    assert_eq!(settings.corrected(), (expected, None));
    assert_eq!(parse_address(&settings.fields()), (settings, Vec::new()), "the stored form");
}

#[test]
fn what_is_out_of_range_is_named_with_what_holds_and_what_may_be() {
    for (query, holds, range) in [
        ("nodes=99", "15", "a whole number from 1 to 15"),
        ("nodes=0", "1", "a whole number from 1 to 15"),
        ("nodes=-1", "1", "a whole number from 1 to 15"),
        ("nodes=2.5", "2", "a whole number from 1 to 15"),
        ("speed=1e99", "10", "a number from 0.001 to 10"),
        ("speed=0", "0.001", "a number from 0.001 to 10"),
        ("speed=1e-9", "0.001", "a number from 0.001 to 10"),
        ("speed=inf", "10", "a number from 0.001 to 10"),
        ("snapshot=0", "1", "a whole number from 1 to 1000000 entries"),
        ("loss=150", "100", "a number from 0 to 100 %"),
        ("loss=-5", "0", "a number from 0 to 100 %"),
        ("delay=1e9", "10000", "a number from 0 to 10000 ms"),
        ("heartbeat=1e9", "60000", "a whole number from 1 to 60000 ms"),
        ("election_min=0", "10", "a whole number from 10 to 60000 ms"),
        ("election_max=1e12", "120000", "a whole number from 10 to 120000 ms"),
        // A text that is not a number changes nothing.
        ("nodes=many", "5", "a whole number from 1 to 15"),
        ("jitter=", "4", "a number from 0 to 10000 ms"),
        ("loss=NaN", "0", "a number from 0 to 100 %"),
    ] {
        let (settings, refused) = parse_address(query);
        let [said] = refused.as_slice() else { panic!("{query}: {refused:?}") };
        let name = query.split('=').next().unwrap_or_default();
        let known = NUMBERS.iter().find(|known| known.name == name).unwrap();
        let label = known.range.label;
        assert_eq!(*said, format!("{query}: {label} must be {range}; {holds} is used."));
        assert_eq!((known.read)(&settings).to_string(), holds, "{query}");
    }
}

#[test]
fn an_address_with_many_mistakes_gets_a_sentence_for_each() {
    let (settings, refused) =
        parse_address("nodes=99&speed=1e99&snapshot=0&loss=150&elction_min=100&start=al&delay=quick");
    let expected = [
        "nodes=99: Nodes must be a whole number from 1 to 15; 15 is used.",
        "speed=1e99: Speed must be a number from 0.001 to 10; 10 is used.",
        "snapshot=0: Snapshot after must be a whole number from 1 to 1000000 entries; 1 is used.",
        "loss=150: Loss must be a number from 0 to 100 %; 100 is used.",
        "elction_min=100: there is no such setting; the settings are nodes, election_min,",
        "start=al: it must be all or none.",
        "delay=quick: Delay must be a number from 0 to 10000 ms; 8 is used.",
    ];
    assert_eq!(refused.len(), expected.len(), "{refused:?}");
    for said in expected {
        assert!(refused.iter().any(|sentence| sentence.starts_with(said)), "{said}");
    }
    assert_eq!((settings.nodes, settings.rate), (15, 10.0));
}

#[test]
fn no_setting_is_dropped_without_a_word() {
    for (query, said) in [
        ("nodes=3&nodes=7", "nodes=7: the address already has this setting."),
        ("nodes=3&amp;loss=5", "amp;loss=5: the address has &amp; in place of &."),
        ("nodes=3&down=1,2", "down=1,2: it must be numbers of nodes, with spaces between them."),
    ] {
        let (settings, refused) = parse_address(query);
        assert_eq!((settings.nodes, refused), (3, vec![said.to_owned()]));
    }
    assert_eq!(parse_address("nodes=3&nodes=3&ref=a&ref=b").1, Vec::<String>::new());
}

#[test]
fn fitted_timers_get_no_warning() {
    for query in ["delay=200", "delay=1000", "delay=10000&jitter=10000"] {
        let mut settings = parse_address(query).0;
        assert!(settings.outlasts_timers(), "{query}");
        settings.fit_timers(0);
        assert_eq!((settings.warning(), settings.corrected().1), (None, None), "{query}");
    }
    let watched = parse_address("delay=1000&election_min=1000&election_max=5000").0;
    assert!(watched.warning().is_some() && !watched.outlasts_timers());
}

#[test]
fn timers_that_are_too_short_for_the_links_get_a_warning() {
    let warning = |query| parse_address(query).0.warning();
    assert_eq!(warning("delay=8"), None);
    for (query, said) in [
        ("delay=200", "A round trip takes up to 408 ms"),
        ("heartbeat=140", "The next heartbeat may arrive only after 152 ms"),
        ("election_max=151", "150 ms to 151 ms"),
        ("election_max=151", "split the votes"),
    ] {
        let warning = warning(query).unwrap_or_default();
        assert!(warning.contains(said), "{query}: {warning}");
    }
}

/// The address comes from `cluster.toml`, so these are the values that the processes use.
#[test]
fn the_timers_of_server_processes_stay_as_they_are() {
    for (query, timers, snapshot) in [
        ("election_min=4&election_max=9&heartbeat=1&snapshot=5000000", (4, 9, 1), 5_000_000),
        ("election_min=70000000&election_max=86400000&heartbeat=61000&snapshot=1", (70_000_000, 86_400_000, 61_000), 1),
    ] {
        let (_, refused) = parse_address(query);
        assert!(!refused.is_empty(), "a person cannot choose this for Workers");
        let fields: Vec<(String, String)> = query
            .split('&')
            .filter_map(|field| field.split_once('='))
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .collect();
        let processes = Settings { are_processes: true, ..Settings::default() };
        let (settings, refused) = processes.with(&fields, |text| text.parse().ok());
        assert_eq!(refused, Vec::<String>::new());
        let (settings, changed) = settings.corrected();
        assert_eq!(changed, None);
        let (min, max) = settings.election_ms;
        assert_eq!(((min, max, settings.heartbeat_ms), settings.snapshot_entries), (timers, snapshot));
    }
}

#[test]
fn names_and_words_that_are_none_are_named() {
    for (query, said) in [
        ("elction_min=100", "there is no such setting; the settings are nodes, election_min"),
        ("start=al", "it must be all or none"),
        ("prevote=maybe", "it must be on or off"),
        ("priorities=1:90,2:101", "from 0 to 100"),
        ("priorities=high", "like 1:90"),
        ("checkquorum=0", "check_quorum"),
        ("keys=no", "it must be on or off"),
        ("record=yes", "it must be no"),
        ("theme=pink", "it must be light or dark or auto"),
    ] {
        let (settings, refused) = parse_address(query);
        assert!(refused.len() == 1 && refused[0].contains(said), "{query}: {refused:?}");
        assert_eq!(settings, Settings::default());
    }
    let long = format!("nodes={}", "x".repeat(10_000));
    assert!(parse_address(&long).1[0].len() < 300, "an address has no room for a novel");
}

#[test]
fn names_that_other_sites_add_pass_in_silence() {
    for name in [
        "fbclid",
        "gclid",
        "msclkid",
        "utm_source",
        "utm_medium",
        "utm_campaign",
        "ref",
        "si",
        "v",
        "t",
        "lang",
        "mc_eid",
        "_ga",
        "igshid",
        "q",
        "source",
        "state",
        "",
    ] {
        let (settings, refused) = parse_address(&format!("{name}=abc&nodes=3"));
        assert_eq!((settings.nodes, refused), (3, Vec::new()), "{name}");
    }
    let others = format!("{}=1", "ä".repeat(10_000));
    assert_eq!(parse_address(&others).1, Vec::<String>::new());
    for name in [
        "node",
        "Nodes",
        "ndoes",
        "electionMin",
        "election-min",
        "election",
        "heart_beat",
        "heartbeats",
        "snapshots",
        "them",
        "jiter",
    ] {
        let (_, refused) = parse_address(&format!("{name}=3"));
        assert_eq!(refused.len(), 1, "{name}: {refused:?}");
    }
}

#[test]
fn timers_with_which_nobody_is_elected_are_changed_and_that_is_said() {
    for (query, holds) in [
        ("election_min=500&election_max=100", (500, 1_000)),
        ("election_min=150&election_max=150", (150, 300)),
        ("election_min=60000&election_max=10", (60_000, 120_000)),
    ] {
        let (settings, refused) = parse_address(query);
        assert_eq!(refused, Vec::<String>::new(), "each may be that");
        let (corrected, changed) = settings.corrected();
        assert_eq!(corrected.election_ms, holds);
        let changed = changed.unwrap_or_default();
        assert!(changed.contains(&format!("{} to {} ms", holds.0, holds.1)), "{changed}");
    }
    let (corrected, changed) = parse_address("heartbeat=400").0.corrected();
    assert_eq!(corrected.heartbeat_ms, 50);
    assert!(changed.is_some_and(|changed| changed.contains("a heartbeat comes every 400 ms")));
}

#[test]
fn extensions_are_read_from_the_address_and_stored() {
    let (settings, refused) = parse_address("prevote=0&check_quorum=off&change_members=1&priorities=15:0,2:90");
    let options = settings.extensions.options();
    assert!(!options.features.pre_vote && !options.features.check_quorum && options.features.change_members);
    assert_eq!([1, 2, 15].map(|id| options.priority(raft_core::NodeId(id))), [50, 90, 0]);
    assert_eq!(parse_address(&settings.fields()), (settings, refused));
}

#[test]
fn a_field_says_what_it_takes() {
    let range = NUMBERS[1].range;
    assert_eq!(range.check(Some(250.0)), Ok(250.0));
    for typed in [None, Some(2.0), Some(250.5), Some(1e9), Some(f64::NAN)] {
        let why = "Shortest election timeout must be a whole number from 10 to 60000 ms";
        assert_eq!(range.check(typed), Err(why.to_owned()));
    }
}
