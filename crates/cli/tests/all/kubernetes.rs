//! Tests the manifests of `deploy/kubernetes`: against the schemas of Kubernetes, and against the arguments of `ftq`.

use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};

use raft_core::NodeId;
use serde_json::json;
use test_kit::process::{Run as _, command};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::examples::run_in;
use crate::http::front;
use crate::servers::Servers;
use crate::tls::{TLS, TLS_FROM_SECRET, certify};
use crate::tools::{FTQ, python, typed};

fn manifests() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../deploy/kubernetes");
    ["cluster.yaml", "fuzz.yaml"].map(|name| folder.join(name)).into()
}

#[test]
#[ignore = "needs Python: cargo xtask test --only tools"]
fn the_manifests_are_valid() {
    let (code, output_text) =
        python().args(["-m", "kubernetes_validate", "--strict"]).args(manifests()).code_and_text();
    assert_eq!(code, 0, "{output_text}");
    assert_eq!(output_text.matches("passed for resource").count(), 7, "{output_text}");
}

/// No schema knows the arguments of `ftq`. So each command runs until it misses a file.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn ftq_accepts_the_arguments_of_its_containers() {
    let folder = tempfile::tempdir().unwrap();
    let nowhere = folder.path().join("nowhere");
    let mut count = 0;
    for manifest in manifests() {
        for line in fs::read_to_string(manifest).unwrap().lines() {
            let Some(args) = line.trim().strip_prefix("args: ") else {
                continue;
            };
            let args = args.replace("$(JOB_COMPLETION_INDEX)", "0").replace("/found/", "/nowhere/at/all/");
            let args: Vec<String> = serde_json::from_str(&args).unwrap();
            let output = command(FTQ).args(&args).env("FTQUEUE_CONFIG", &nowhere).run();
            let output_text = String::from_utf8_lossy(&output.stderr);
            // The name of this machine may not end in the number of a node.
            let is_accepted = ["nowhere", "does not end in the number of a node"]
                .iter()
                .any(|expected| output_text.contains(expected));
            assert!(is_accepted && !output_text.contains("Usage"), "{args:?}: {output_text}");
            count += 1;
        }
    }
    assert_eq!(count, 3);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_pod_is_ready_when_its_node_has_a_leader_with_and_without_tls() {
    let manifest = fs::read_to_string(&manifests()[0]).unwrap();
    let value = |key: &str| manifest.lines().find_map(|line| line.trim().strip_prefix(key));
    assert_eq!(value("httpGet:"), None, "it fails either with or without TLS");
    assert!(value("minReadySeconds: ").is_some_and(|seconds| seconds != "0"));
    // No node is ready alone, so the pods must start and find each other before that.
    assert_eq!(value("podManagementPolicy: "), Some("Parallel"));
    assert_eq!(value("publishNotReadyAddresses: "), Some("true"));
    let probe = value("command: ").unwrap().replace("--id-from-hostname", "--id=1");
    let words: Vec<String> = serde_json::from_str(&probe).unwrap();
    for tls in ["", TLS, TLS_FROM_SECRET] {
        let mut servers = Servers::new(3).with_config(tls);
        certify(&servers.config.nodes[0].host, &servers.folder().join("tls"));
        let mut probe = command(FTQ);
        probe.args(&words[1..]).env("FTQUEUE_CONFIG", servers.file());
        servers.supervisor.start(NodeId(1)).unwrap();
        let code = eventually(WITHIN, "the probe gives the reason", || {
            let output = probe.run();
            let why = "Node 1 is not ready: this node knows no leader. Voters that answer and can vote: 1 of 3; an election \
                       needs 2. Start Node 2, Node 3, or check why they do not answer. Node 2, Node 3: Connection refused";
            String::from_utf8_lossy(&output.stderr).contains(why).then_some(output.status.code())
        });
        assert_eq!(code, Some(2));
        servers.supervisor.start(NodeId(2)).unwrap();
        wait_until("it is ready", || probe.run().status.success());
    }
}

/// A front end of this machine stands in for `kubectl port-forward`.
#[test]
#[ignore = "needs curl: cargo xtask test --only tools"]
fn the_first_request_of_the_manual_works() {
    let manual = include_str!("../../../../docs/operate/containers.md");
    let section = manual.split_once("\n## Kubernetes").unwrap().1.replace("\\\n", "");
    let line = |start: &str| section.lines().find(|line| line.starts_with(start)).unwrap();
    let folder = tempfile::tempdir().unwrap();
    typed(line("ftq configure "), folder.path()).succeed();
    let file = folder.path().join("deploy/kubernetes/cluster.toml");
    let text = fs::read_to_string(&file).unwrap();
    let mut servers = Servers::new(1);
    let node = server::config::member_toml(&servers.config.nodes[0]);
    let local = format!("{}\n[[node]]\n{node}", text.split_once("\n[[node]]").unwrap().0);
    fs::write(servers.file(), local).unwrap();
    servers = servers.with_config("").start_all();
    servers.leader_within(WITHIN);
    let (_front, url) = front(&servers);
    let curl = line("curl ").replace("https://127.0.0.1:8200", &url);
    let (_, printed) = run_in("sh", &format!("{}\n{curl}", line("TOKEN=")), folder.path());
    assert!(printed.starts_with(r#"{"qid":1}"#), "{printed}");
}

/// Returns the command that waits for the job, from a comment in its manifest.
fn wait_for_job() -> String {
    let manifest = fs::read_to_string(&manifests()[1]).unwrap();
    let wait = manifest.lines().find_map(|line| line.strip_prefix("#   until "));
    wait.unwrap().to_owned()
}

#[test]
fn the_manual_waits_for_the_job_like_its_manifest() {
    assert!(include_str!("../../../../docs/operate/containers.md").contains(&wait_for_job()));
}

/// `kubectl` reads the job from a file here, and needs no cluster.
#[test]
#[ignore = "needs kubectl: cargo xtask test --only tools"]
fn the_wait_for_the_job_ends_whether_it_fails_or_not() {
    let folder = tempfile::tempdir().unwrap();
    // With this server, the test cannot reach a real cluster.
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let local = format!(
        "label --local --filename job.json a=b --kubeconfig /dev/null --request-timeout 1s --server http://{}",
        server.local_addr().unwrap()
    );
    std::thread::spawn(move || server.incoming().for_each(drop));
    let check = wait_for_job().split_once("; do").unwrap().0.replace("get job/ftqueue-fuzz", &local);
    assert!(check.contains("--local"), "{check}");
    for (conditions, ends) in [
        (&[][..], false),
        (&["FailureTarget"], false),
        (&["FailureTarget", "Failed"], true),
        (&["SuccessCriteriaMet", "Complete"], true),
    ] {
        let conditions: Vec<_> = conditions.iter().map(|kind| json!({ "type": kind, "status": "True" })).collect();
        let status = json!({ "conditions": conditions });
        let job = json!({ "apiVersion": "batch/v1", "kind": "Job", "metadata": { "name": "a" }, "status": status });
        fs::write(folder.path().join("job.json"), job.to_string()).unwrap();
        let output = command("sh").args(["-c", &check]).current_dir(&folder).run();
        assert_eq!(output.status.success(), ends, "{status}: {output:?}");
    }
}
