//! Tests how `cluster.toml` is read and written.

use super::*;

fn parsed(text: &str) -> Result<ClusterConfig, String> {
    ClusterConfig::parse(text, Path::new("/there")).map_err(|error| error.to_string())
}

fn local(nodes: usize, made_ms: u64) -> String {
    new_cluster_toml(&free_addresses(nodes).unwrap(), made_ms, StorageKind::Sqlite, Encryption::AcrossMachines).unwrap()
}

/// Replaces a part of a valid file. Returns the error.
fn with(change: &str, to: &str) -> String {
    let text = local(3, 1);
    assert!(text.contains(change), "{change:?} is not in\n{text}");
    parsed(&text.replacen(change, to, 1)).map_or_else(|why| why, |_| "accepted".to_owned())
}

#[test]
fn a_new_file_describes_a_cluster() {
    let config = parsed(&local(5, 42)).unwrap();
    assert_eq!(config.members(), [1, 2, 3, 4, 5].map(NodeId));
    assert_eq!((config.made_ms, config.timing), (42, Timing::default()));
    assert_eq!(config.folder_of(NodeId(2)), Path::new("/there/node-2"));
    assert_ne!(local(1, 1), local(1, 1), "each cluster has a secret of its own");
}

#[test]
fn capitals_in_the_storage_and_any_line_ends_are_accepted() {
    for (name, end, storage) in [("SQLite", "\r\n", StorageKind::Sqlite), ("LOG", "\r", StorageKind::Log)] {
        let text = local(1, 1).replace("sqlite", name).replace('\n', end);
        assert_eq!(parsed(&text).map(|config| config.storage), Ok(storage));
    }
}

#[test]
fn extensions_and_priorities_are_read_and_reach_a_joiner() {
    assert_eq!(parsed(&local(1, 1)).unwrap().features, Features::default());
    let settings = "priority = 90\n[extensions]\npre_vote = false\nfast_failover = false\n";
    let config = parsed(&(local(2, 1) + settings)).unwrap();
    for config in [parsed(&config.text_for_joiner()).unwrap(), config] {
        assert!(!config.fast_failover);
        assert_eq!(config.features, Features::default().with(Feature::PreVote, false));
        assert_eq!([config.nodes[0].priority, config.nodes[1].priority], [50, 90]);
    }
    assert_eq!(with("id = 2", "id = 2\npriority = 101"), "node 2: priority must be 0 to 100");
    assert!(with("[timing]", "[extensions]\nprevote = true\n[timing]").contains("use pre_vote, "));
}

/// Programs of the same machine need no token.
#[test]
fn a_cluster_that_other_machines_reach_has_a_token() {
    assert_eq!(parsed(&local(3, 1)).unwrap().http_token, None);
    let addresses = [("node-1".to_owned(), 7101), ("node-2".to_owned(), 7101)];
    let config = parsed(&new_cluster_toml(&addresses, 1, StorageKind::Log, Encryption::Off).unwrap()).unwrap();
    assert!(config.http_token.is_some());
    assert_eq!((config.nodes[1].host.as_str(), config.storage), ("node-2", StorageKind::Log));
}

/// Only a URL has brackets around an IPv6 address.
#[test]
fn hosts_have_the_form_that_connections_need() {
    for (host, name, address) in [
        ("one", "one", "one:7101"),
        ("127.0.0.1", "127.0.0.1", "127.0.0.1:7101"),
        ("::1", "::1", "[::1]:7101"),
        ("[::1]", "::1", "[::1]:7101"),
    ] {
        let text = new_cluster_toml(&[(host.to_owned(), 7101)], 1, StorageKind::Log, Encryption::AcrossMachines);
        let config = parsed(&text.unwrap()).unwrap();
        assert_eq!(config.tls.is_some(), host == "one");
        let node = &config.nodes[0];
        assert_eq!((node.name(), node.address().as_str()), (name, address));
        assert_eq!(config.http_token.is_none(), host != "one", "only `one` is another machine");
    }
    for host in ["one:7101", "[one]", "[::1", "::1::"] {
        let why = with("host = \"127.0.0.1\"", &format!("host = \"{host}\""));
        assert_eq!(why, "node 1: host must be a name or an address, like 127.0.0.1");
    }
}

#[test]
fn a_section_for_tls_never_means_plaintext() {
    let section = |keys: &str| with("# [tls]\n", &format!("[tls]\n{keys}\n"));
    for keys in ["", "from_secret = false", "key = \"a\"", "from_secret = true\nauthority = \"a\""] {
        assert!(section(keys).starts_with("tls: use either from_secret = true, or"), "{keys}");
    }
    assert_eq!(section("from_secret = true"), "accepted");
    for secret in ["# ", "secret = \"my own secret of some length\"\n# "] {
        let text = local(1, 1).replacen("secret = ", secret, 1) + TLS_FROM_SECRET;
        assert!(parsed(&text).unwrap_err().contains("openssl rand -hex 32"));
    }
}

/// The limit also holds for a file that never ends.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_file_that_is_too_long_is_refused() {
    let endless = ClusterConfig::read(Path::new("/dev/zero")).unwrap_err().to_string();
    assert!(endless.ends_with("the file has more than 262144 bytes"), "{endless}");
    let secret = with("secret = ", "secret_file = \"/dev/zero\"\n# ");
    assert!(secret.ends_with("the file has more than 262144 bytes"), "{secret}");
}

/// It names the place, the mistake, and what would be right.
#[test]
fn an_error_is_one_line() {
    let line_of = |text: &str| {
        let file = local(3, 1);
        let before = file.split(text).next().unwrap();
        format!("line {}", before.lines().count() + 1)
    };
    assert_eq!(with("id = 3", "id = 2"), "node: two nodes have the id 2");
    let timing = with("heartbeat_ms = 50", "heartbeat_ms = 150");
    assert!(timing.starts_with("timing: "), "{timing}");
    let zero = format!("{}: id = 0 is not possible: use 1 to {MEMBERS_MAX}", line_of("id = 1"));
    assert_eq!(with("id = 1", "id = 0"), zero);
    let unknown = with("storage = \"sqlite\"", "storrage = \"sqlite\"");
    let expected = format!("{}: unknown field `storrage`, expected one of `name`", line_of("storage = "));
    assert!(unknown.starts_with(&expected), "{unknown}");
    let storage = with("storage = \"sqlite\"", "storage = \"tape\"");
    let expected = format!("{}: unknown storage \"tape\": use sqlite, log or memory", line_of("storage = "));
    assert!(storage.starts_with(&expected), "{storage}");
    assert_eq!(
        with("host = \"127.0.0.1\"", "host = \"a b\""),
        "node 1: host must be a name or an address, like 127.0.0.1"
    );
    assert_eq!(
        parsed("name = \"a\"\nmade_ms = 1").unwrap_err(),
        format!("node: a cluster has 1 to {MEMBERS_MAX} nodes, not 0")
    );
}

#[test]
fn a_special_space_is_named() {
    for space in ['\u{a0}', '\u{2009}', '\u{202f}', '\u{3000}'] {
        for line in ["_name = \"a\"", "name_= \"a\"", "name =_\"a\"", "name = \"a\"_"] {
            let why = parsed(&format!("\n{}", line.replace('_', &space.to_string()))).unwrap_err();
            assert!(why.starts_with("line 2 has a special space"), "{why}");
        }
    }
}
