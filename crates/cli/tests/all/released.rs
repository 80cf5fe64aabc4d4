//! Clusters and simulations that were stored with earlier releases open completely, and programs that were written for
//! these releases run unchanged.

use std::collections::BTreeSet;
use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ftqueue::{Answer, Label, QueueId, Read};
use miniz_oxide::inflate::decompress_to_vec;
use node::Replica;
use raft_core::{Machine as _, NodeId, Payload, Rules};
use serde_json::{Value, json};
use server::config::ClusterConfig;
use server::store;
use test_kit::process::{Run as _, command};
use test_kit::waiting::{WITHIN, eventually};

use crate::command::json_of;
use crate::http::{addresses, front, get, post};
use crate::own_raft::{leaders, named};
use crate::servers::Servers;
use crate::tools::{FTQ, ftq_command};

/// The releases, oldest first.
const RELEASES: [&str; 6] = ["e68f273", "e1f0757", "fd78344a", "253b8432", "a5220e04", "2bcf36b9"];
/// The releases whose clusters have changed members, and backups.
const WITH_MEMBERS: [&str; 5] = ["e1f0757", "fd78344a", "253b8432", "a5220e04", "2bcf36b9"];
/// The releases with searches, raft-events and patterns.
const WITH_CHECK: [&str; 4] = ["fd78344a", "253b8432", "a5220e04", "2bcf36b9"];

/// Returns the folder with what a release stored, and with programs for it. Its `README.md` describes each file.
fn released(release: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/released").join(release)
}

fn read_json(file: &Path) -> Value {
    serde_json::from_slice(&fs::read(file).unwrap()).unwrap()
}

/// Copies a folder and unpacks what is compressed in it.
fn copy(from: &Path, to: &Path) {
    /// The header that `gzip --no-name` writes.
    const GZIP_HEADER_BYTES: usize = 10;
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let from = entry.unwrap().path();
        let to = to.join(from.file_name().unwrap());
        if from.is_dir() {
            copy(&from, &to);
        } else if from.extension().is_some_and(|extension| extension == "gz") {
            let packed = fs::read(&from).unwrap();
            // The checksum at the end does not disturb.
            fs::write(to.with_extension(""), decompress_to_vec(&packed[GZIP_HEADER_BYTES..]).unwrap()).unwrap();
        } else {
            fs::copy(&from, to).unwrap();
        }
    }
}

/// Returns the cluster of a folder of release e68f273, in a copy. No node runs yet.
pub(crate) fn stored_cluster(folder: &str) -> Servers {
    let folder = released("e68f273").join(folder);
    let servers = Servers::new(3);
    copy(&folder, servers.folder());
    configured_like(servers, &folder)
}

/// Gives a cluster the `cluster.toml` of a folder, with its own addresses: those of the file may be in use. Hosts and ports
/// may change, as long as all nodes have the same file.
fn configured_like(mut servers: Servers, folder: &Path) -> Servers {
    let (file, stored) = (servers.file(), folder.join("cluster.toml"));
    let mut text = fs::read_to_string(&stored).unwrap();
    for (node, stored) in servers.config.nodes.iter().zip(ClusterConfig::read(&stored).unwrap().nodes) {
        let address = |host: &str, port: u16| format!("host = \"{host}\"\nport = {port}\n");
        let stored = address(&stored.host, stored.port);
        assert!(text.contains(&stored), "{text}");
        text = text.replace(&stored, &address(&node.host, node.port));
    }
    fs::write(&file, text).unwrap();
    servers.config = Arc::new(ClusterConfig::read(&file).unwrap());
    servers
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn the_data_of_nodes_of_release_e68f273_is_read_completely() {
    for folder in ["sqlite", "log"] {
        let servers = stored_cluster(folder);
        for id in [1, 2, 3].map(NodeId) {
            let stored = store::Store::of(&servers.config).read(id).unwrap();
            let state = read_json(&servers.folder().join(format!("state/node-{}.json", id.0)));
            assert_eq!(json!(stored.storage.to_string()), folder);
            assert_eq!(json!(stored.hard_state.term), state["term"], "{folder}, {id}");
            assert_eq!(json!(stored.hard_state.voted_for), state["voted_for"], "{folder}, {id}");
            assert_eq!(json!(stored.log.len()), state["last_index"], "{folder}, {id}");
            let mut replica = Replica::new(&Rules::default());
            for (index, entry) in stored.entries() {
                if let Payload::Command(command) = &entry.payload {
                    replica.apply(index, command);
                }
            }
            let (first, second) = (QueueId(1), QueueId(2));
            for (read, answer) in [
                (Read::Qsize { qid: first }, Answer::Size(55)),
                (Read::Top { qid: first }, Answer::Item(6)),
                (Read::Qsize { qid: second }, Answer::Size(2)),
                (Read::GetQid { label: Label(4_294_967_295) }, Answer::Qid(second)),
            ] {
                assert_eq!(replica.queues().read(&read), Ok(answer), "{folder}, {id}: {read:?}");
            }
        }
    }
}

/// Returns what `ftq client` prints for these lines.
fn answers(servers: &Servers, operations: &str) -> String {
    let output = servers.ftq(&[], operations);
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn clusters_of_release_e68f273_continue() {
    for folder in ["sqlite", "log"] {
        let servers = stored_cluster(folder).start_all();
        let operations = "qsize 1\ntop 1\nqsize 2\nget_qid 4294967295\npush 1 61\nqsize 1\n";
        assert_eq!(answers(&servers, operations), "55\n6\n2\n2\nok\n56\n", "{folder}");
        eventually(WITHIN, "every node has the whole log", || {
            let states = servers.states();
            let last = states.iter().map(|state| state.last_index).max()?;
            let has_all = |state: &server::activity::State| state.last_applied == last;
            (states.len() == 3 && states.iter().all(has_all)).then_some(())
        });
    }
}

/// Returns the folder of each cluster whose members have changed.
fn clusters_with_members() -> Vec<PathBuf> {
    let folders = WITH_MEMBERS.map(|release| ["sqlite", "log"].map(|storage| released(release).join(storage)));
    folders.concat()
}

/// Checks the queues of a cluster from one of these folders. Its first queue has so many items.
#[track_caller]
fn assert_has_every_queue(servers: &Servers, size: u32, folder: &Path) {
    assert_eq!(
        answers(servers, "qsize 1\ntop 1\nget_qid 1110\ntop 1012\n"),
        format!("{size}\n6\n1012\n{}\n", i64::MIN),
        "{folder:?}"
    );
}

/// One founder and the node that joined are a majority only of the changed members.
///
/// The logs name the addresses of the members, so these cannot change. The releases have used the same ports, so one test
/// runs their clusters in turn.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn clusters_continue_with_their_members_keys_and_names() {
    for folder in clusters_with_members() {
        let mut servers = Servers::new(3);
        copy(&folder, servers.folder());
        servers.config = Arc::new(ClusterConfig::read(&servers.file()).unwrap());
        for id in [2, 4].map(NodeId) {
            servers.supervisor.start(id).unwrap();
        }
        assert_has_every_queue(&servers, 57, &folder);
        let (node, push) = (addresses(&servers).remove(1), json!({ "items": [61] }));
        let answer = post(&node, "/v1/queues/1/items", Some("kept"), &push);
        assert_eq!(answer, (201, json!({ "pushed": 1 })), "{folder:?}");
        assert_has_every_queue(&servers, 57, &folder);
        if let Some(name) = read_json(&folder.join("members.json"))["history"].as_str() {
            let has_name = || (get(&node, "/v1/members").1["history"] == name).then_some(());
            eventually(WITHIN, "the stored name of the history", has_name);
        }
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn backups_are_restored_to_the_founders() {
    for folder in clusters_with_members() {
        let servers = configured_like(Servers::new(3), &folder);
        let backup = servers.folder().join("backup");
        copy(Path::new(&format!("{}-backup", folder.display())), &backup);
        let (code, printed) = servers.store(&["restore", "--from", backup.to_str().unwrap()]);
        assert_eq!(code, 0, "{folder:?}: {printed}");
        assert_has_every_queue(&servers.start_all(), 56, &folder);
    }
}

/// Runs `ftq` with `--json` in the folder of a release. Returns its exit code and its object.
fn json_in(release: &str, arguments: &[&str]) -> (i32, Value) {
    json_of(&ftq_command(arguments).arg("--json").current_dir(released(release)).run())
}

#[test]
fn simulations_of_each_release_replay() {
    let replay = |release: &str, file: &str, violated: Option<&str>| {
        let (code, run) = json_in(release, &["replay", file]);
        let found = (code, run["violations"][0]["property"].as_str());
        assert_eq!(found, (i32::from(violated.is_some()), violated), "{release}/{file}: {run}");
    };
    for release in RELEASES {
        let violated = match release {
            "e68f273" => "Recovered Whole",
            _ => "State Machine Safety",
        };
        replay(release, "sim.ftq", None);
        replay(release, "failure.ftq", Some(violated));
        replay(release, "failure.original.ftq", Some(violated));
    }
    for release in WITH_CHECK {
        replay(release, "search.ftq", Some("One Vote a Term"));
    }
    let (code, edited) = json_in("2bcf36b9", &["replay", "edit.ftq"]);
    assert!(code == 1 && edited["violations"][0].is_object(), "{edited}");
}

/// Returns the path of each key in a value, such as `leaders.place.line`.
fn keys(value: &Value) -> BTreeSet<String> {
    let mut paths: BTreeSet<String> = list(value).iter().flat_map(keys).collect();
    for (key, field) in value.as_object().into_iter().flatten() {
        paths.extend(keys(field).iter().map(|inner| format!("{key}.{inner}")));
        paths.insert(key.clone());
    }
    paths
}

#[test]
fn raft_events_of_each_release_are_judged_with_every_key() {
    for release in WITH_CHECK {
        let then = read_json(&released(release).join("check.json"));
        let (code, now) = json_in(release, &["check", "failure.jsonl"]);
        assert_eq!((code, leaders(&now)), (1, leaders(&then)), "{now}");
        assert_eq!(named(&now, "broken"), ["State Machine Safety"]);
        // A line that cannot be read causes a notice.
        assert_eq!(now["runs"][0]["notices"], json!([]));
        assert_eq!(&keys(&then) - &keys(&now), BTreeSet::<String>::new());
    }
}

#[test]
fn a_file_with_scenarios_gives_the_same_keys_and_columns() {
    let (stored, report) = (released("a5220e04").join("evaluation"), tempfile::tempdir().unwrap());
    let flags = ["--against", "simulator", "--turns", "2", "--seconds", "3", "--out"];
    let mut evaluate = ftq_command(&["evaluate", "--scenarios", "scenarios.toml"]);
    evaluate.args(flags).arg(report.path()).current_dir(&stored).succeed();
    let [then, now] = [&stored, report.path()].map(|folder| keys(&read_json(&folder.join("evaluation.json"))));
    // The kinds of messages are data, which differs with the run of a seed.
    let is_missing = |key: &&String| !now.contains(*key) && !key.contains("messages_per_s.");
    assert_eq!(then.iter().filter(is_missing).collect::<Vec<_>>(), [""; 0]);
    for line in fs::read_to_string(stored.join("columns.txt")).unwrap().lines() {
        let (file, columns) = line.split_once(' ').unwrap();
        let table = fs::read_to_string(report.path().join(file)).unwrap();
        assert!(table.starts_with(columns), "{file}");
    }
}

#[test]
fn patterns_of_each_release_find_two_leaders_of_one_term() {
    for release in WITH_CHECK {
        let (code, result) = json_in(release, &["check", "own.log", "--patterns", "own.patterns"]);
        let terms: Vec<u64> = leaders(&result).into_iter().map(|(term, _)| term).collect();
        assert_eq!((code, terms), (1, vec![1, 2, 2]), "{result}");
        assert_eq!(named(&result, "broken"), ["Election Safety"]);
    }
}

#[test]
fn simulations_with_every_fault_have_the_same_events() {
    for (commit, hashes) in
        [("e3649d1", ["3160304c7669b0eb", "49ccd8e4b640e456"]), ("253b8432", ["d455ed5600095e9e", "f41fcfd19541d417"])]
    {
        let (_, run) = json_in(commit, &["replay", "faults.ftq"]);
        assert_eq!([&run["trace_hash"], &run["state_hash"]], hashes);
    }
}

/// Runs a shell script of a release in this folder, with `ftq` on the PATH, and checks that it found nothing missing.
///
/// Returns `None` if it stopped at a transfer that missed its deadline. On a busy machine, that is the right answer.
fn run_script(release: &str, name: &str, arguments: &[String], folder: &Path) -> Option<()> {
    let path = format!("{}:{}", Path::new(FTQ).parent().unwrap().display(), std::env::var("PATH").unwrap());
    let script = released(release).canonicalize().unwrap().join("programs").join(name);
    let mut shell = command("sh");
    // With -x, the output shows where the script stopped.
    shell.args(["-c", "exec sh -x \"$0\" \"$@\" 2>&1"]).arg(script).args(arguments);
    let ended = shell.current_dir(folder).env("PATH", path).start().finish();
    let output = String::from_utf8_lossy(&ended.stdout);
    let lines: Vec<&str> = output.lines().collect();
    let last = lines[lines.len().saturating_sub(20)..].join("\n");
    let is_late = last.contains("did not become leader in time");
    assert!(ended.status.success() || is_late, "{}:\n{last}", ended.status);
    ended.status.success().then_some(())
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn scripts_with_every_command_and_flag_of_each_release_run() {
    // The latest release has no script. Its list of commands and flags has a test of its own.
    for release in &RELEASES[..RELEASES.len() - 1] {
        with_timely_transfers(|| run_commands(release));
    }
}

/// Repeats a script whose transfer of the leadership missed its deadline. The scripts of a release cannot be changed to do that.
fn with_timely_transfers(mut run: impl FnMut() -> Option<()>) {
    (0..3).find_map(|_| run()).expect("a transfer was late in three runs");
}

fn run_commands(release: &str) -> Option<()> {
    let folder = tempfile::tempdir().unwrap();
    for file in ["sim.ftq", "failure.ftq"] {
        fs::copy(released(release).join(file), folder.path().join(file)).unwrap();
    }
    // `ftq health` asks the first node at 127.0.0.1. No other test takes ports from this range.
    let mut ports = 20_000 + (std::process::id() % 7_000) as u16..;
    let port = ports.find(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok()).unwrap();
    // Nodes that never start: only their addresses are used.
    let others = Servers::new(2);
    let others = others.config.nodes.iter().map(|node| format!("{}:{}", node.host, node.port));
    let addresses: Vec<String> = [format!("127.0.0.1:{port}")].into_iter().chain(others).collect();
    run_script(release, "commands.sh", &addresses, folder.path())
}

/// The list has those of the earlier releases, too.
#[test]
fn the_help_has_every_command_and_flag_of_the_latest_release() {
    let list = fs::read_to_string(released(RELEASES[RELEASES.len() - 1]).join("commands.txt")).unwrap();
    let mut help = String::new();
    // Each command stands before its flags.
    for line in list.lines() {
        if let Some((_, flag)) = line.split_once(" --") {
            let mut words = help.split(|letter: char| !letter.is_alphanumeric() && letter != '-');
            assert!(words.any(|word| word.strip_prefix("--") == Some(flag)), "{line}: {help}");
        } else {
            help = command(FTQ).args(line.split_whitespace().skip(1)).arg("--help").succeed();
        }
    }
}

#[test]
#[ignore = "needs curl: cargo xtask test --only tools"]
fn scripts_with_every_http_route_of_each_release_run() {
    let folder = tempfile::tempdir().unwrap();
    let servers = Servers::started(3);
    servers.leader_within(WITHIN);
    let node = addresses(&servers).remove(0);
    let (_front, front) = front(&servers);
    // The script pops without a key, so it needs the step of the changelog.
    let script = fs::read_to_string(released("e68f273").join("programs/http.sh")).unwrap();
    let upgraded = folder.path().join("http.sh");
    fs::write(&upgraded, script.replace("/pop\"\n", "/pop?delivery=at-most-once\"\n")).unwrap();
    for (server, more) in [(&node, &["7", "/health", "/metrics"][..]), (&front, &["8", "/health"])] {
        let arguments = [&[server.as_str()], more].concat();
        let arguments: Vec<String> = arguments.into_iter().map(str::to_owned).collect();
        run_script("e68f273", upgraded.to_str().unwrap(), &arguments, folder.path())
            .expect("the script has no transfer");
    }
    run_script("fd78344a", "http.sh", &addresses(&servers)[..1], folder.path()).expect("the script has no transfer");
    // A node that never starts: only its address is used.
    let spare = addresses(&Servers::new(1)).remove(0).replace("http://", "");
    // The script changes no member before its transfers, so it can start again.
    with_timely_transfers(|| run_script("e1f0757", "http.sh", &[node.clone(), spare.clone()], folder.path()));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_openapi_document_has_all_that_each_release_had() {
    let servers = Servers::started(1);
    servers.leader_within(WITHIN);
    let (_, now) = get(&addresses(&servers)[0], "/openapi.json");
    for release in RELEASES {
        let then = read_json(&released(release).join("openapi.json"));
        assert_eq!(missing(&then, &now), Vec::<String>::new(), "{release}");
    }
}

/// Returns what programs can rely on in the OpenAPI document `then` and do not find in `now`: routes, parameters, statuses and
/// fields. A new field of a body that a program must send is a difference, too.
fn missing(then: &Value, now: &Value) -> Vec<String> {
    let mut missing = Vec::new();
    let mut compare = |subject: String, is_there: bool| {
        if !is_there {
            missing.push(subject);
        }
    };
    for (path, methods) in then["paths"].as_object().unwrap() {
        for (method, route) in methods.as_object().unwrap() {
            let (subject, same) = (format!("{method} {path}"), &now["paths"][path][method]);
            compare(subject.clone(), same.is_object());
            for parameter in list(&route["parameters"]) {
                let is_it = |other: &Value| other["name"] == parameter["name"] && other["in"] == parameter["in"];
                compare(format!("{subject}: {}", parameter["name"]), list(&same["parameters"]).iter().any(is_it));
            }
            let (sent, accepted) = (schema(then, &route["requestBody"]), schema(now, &same["requestBody"]));
            compare(format!("{subject}: an optional field"), contains(&sent["required"], &accepted["required"]));
            compare(format!("{subject}: a field of the body"), has_fields(&accepted, &sent));
            for (status, response) in route["responses"].as_object().unwrap() {
                let answer = &same["responses"][status];
                compare(format!("{subject}: {status}"), answer.is_object());
                let (then, now) = (schema(then, response), schema(now, answer));
                compare(format!("{subject}: {status}: a field"), has_fields(&now, &then));
                compare(
                    format!("{subject}: {status}: a field in each answer"),
                    contains(&now["required"], &then["required"]),
                );
            }
        }
    }
    missing
}

/// Returns the schema of a request or a response; `null` if it has no body.
fn schema(document: &Value, message: &Value) -> Value {
    let content = message["content"].as_object().and_then(|content| content.values().next());
    let reference = content.and_then(|content| content["schema"]["$ref"].as_str());
    let found = reference.and_then(|reference| document.pointer(reference.trim_start_matches('#')));
    found.cloned().unwrap_or_default()
}

/// Reports whether `now` has every field of `then`, with the same type.
fn has_fields(now: &Value, then: &Value) -> bool {
    let mut fields = then["properties"].as_object().into_iter().flatten();
    fields.all(|(name, field)| now["properties"][name]["type"] == field["type"])
}

fn contains(all: &Value, some: &Value) -> bool {
    list(some).iter().all(|name| list(all).contains(name))
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// SQLite deletes the write-ahead log of an empty database. But the database may still be somewhere, and needs that log.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn an_emptied_database_is_damage_and_keeps_its_write_ahead_log() {
    let servers = stored_cluster("sqlite");
    let [database, log] = ["node.db", "node.db-wal"].map(|name| servers.config.folder_of(NodeId(1)).join(name));
    let copies = servers.folder().join("copies");
    fs::write(&log, "acknowledged flushes").unwrap();
    fs::write(&database, "").unwrap();
    let (code, printed) = servers.store(&["check"]);
    assert!(code == 1 && printed.contains("was acknowledged"), "{code}: {printed}");
    let (code, printed) = servers.store(&["backup", "--to", copies.to_str().unwrap()]);
    assert!(code != 0 && printed.contains("is empty or missing"), "{code}: {printed}");
    fs::remove_file(&database).unwrap();
    assert_ne!(servers.store(&["convert", "--to", "log"]).0, 0);
    assert_eq!(fs::read_to_string(log).unwrap(), "acknowledged flushes");
    assert!(!database.exists());
}
