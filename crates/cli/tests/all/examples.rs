//! Tests that the first example of a help text works on a new cluster, or that its error names the next step.

use std::fs;
use std::path::Path;
use std::time::Duration;

use test_kit::process::{Run as _, command};
use test_kit::waiting::wait_until;

use crate::http::{addresses, agent, front};
use crate::servers::Servers;
use crate::tls::{TLS, TLS_FROM_SECRET, certify};
use crate::tools::{FTQ, ftq_command, typed};

/// The commands whose examples run for long, or need a tool.
const SLOW: [&str; 6] = ["sim", "fuzz", "ablations", "explore", "completions", "man"];
/// The commands whose examples start servers or a browser, or need a program or the logs of a person.
const OTHERS: [&str; 10] = ["open", "cluster", "node", "page", "front", "health", "evaluate", "check", "test", "lab"];

fn help_of(words: &str) -> String {
    let words = Vec::from_iter(words.split_whitespace().chain(["--help"]));
    ftq_command(&words).succeed()
}

/// Returns the commands below these words, and all commands below those.
fn commands(words: &str) -> Vec<String> {
    let (help, mut found) = (help_of(words), Vec::new());
    for list in help.split("\n\n").filter(|list| list.starts_with("Commands")) {
        let names = list.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
        for name in names.filter(|name| !["", "help"].contains(name)) {
            let command = format!("{words} {name}").trim().to_owned();
            found.extend(commands(&command));
            found.push(command);
        }
    }
    found
}

/// Returns the examples of a help text, without their descriptions.
fn examples(words: &str) -> Vec<String> {
    let help = help_of(words);
    let lines = help.lines().filter_map(|line| line.strip_prefix("  ")?.split("  ").next());
    let examples = lines.filter(|line| line.starts_with("ftq ") || line.contains("(ftq "));
    examples.map(str::to_owned).collect()
}

/// Runs lines in a shell that finds `ftq`. Returns the exit code, and everything that they print.
pub(crate) fn run_in(shell: &str, lines: &str, folder: &Path) -> (i32, String) {
    let programs = Path::new(FTQ).parent().unwrap().display();
    let path = format!("{programs}:{}", std::env::var("PATH").unwrap());
    let mut shell = command(shell);
    shell.args(["-ec", lines]).env("PATH", path).env("no_proxy", "*");
    let output = shell.current_dir(folder).start().finish_within(Duration::from_secs(3_000));
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.code().unwrap(), printed)
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn first_examples_work_on_a_new_cluster_or_name_the_next_step() {
    let servers = Servers::started(1);
    servers.wait_for_all();
    let mut tried = Vec::new();
    for words in commands("") {
        let is_elsewhere = SLOW.iter().chain(&OTHERS).any(|name| *name == words);
        let Some(example) = examples(&words).into_iter().next().filter(|_| !is_elsewhere) else {
            continue;
        };
        let folder = tempfile::tempdir().unwrap();
        let mut line = typed(&example, folder.path());
        if words != "configure" {
            line.env("FTQUEUE_CONFIG", servers.file());
        }
        let (code, printed) = line.code_and_text();
        let names_step = printed.contains("`ftq ") || printed.contains("Stop ");
        assert!(code == 0 || (code == 2 && names_step), "{example}: {printed}");
        tried.push(words);
    }
    let store = ["show", "check", "convert", "backup", "restore", "recover"].map(|verb| format!("store {verb}"));
    let others = ["client", "client members", "store", "merge", "replay", "export"];
    for words in store.iter().map(String::as_str).chain(others) {
        assert!(tried.iter().any(|name| name == words), "{words} has no example");
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn the_first_example_of_all_serves_the_page_or_says_how_to_build_it() {
    let (folder, example) = (tempfile::tempdir().unwrap(), examples("").remove(0));
    assert_eq!(example, examples("open")[0]);
    let open = typed(&format!("{example} --no-browser --port 0"), folder.path()).start();
    wait_until("an address or advice", || {
        let printed = open.printed();
        printed.contains("http://") || printed.contains("`cargo xtask dist`")
    });
}

#[test]
#[ignore = "takes minutes: cargo xtask test --only long"]
fn first_examples_of_the_simulator_work() {
    for words in &SLOW[..4] {
        let (folder, example) = (tempfile::tempdir().unwrap(), examples(words).remove(0));
        let (code, printed) = run_in("sh", &example, folder.path());
        assert_eq!(code, 0, "{example}: {printed}");
    }
}

#[test]
#[ignore = "needs bash: cargo xtask test --only tools"]
fn the_first_example_of_completions_works() {
    let (folder, example) = (tempfile::tempdir().unwrap(), examples("completions").remove(0));
    assert_eq!(run_in("bash", &example, folder.path()), (0, String::new()));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_operations_of_the_help_texts_work_in_their_order() {
    for words in ["", "client"] {
        let servers = Servers::started(1);
        servers.wait_for_all();
        let (code, printed) = typed("ftq client push 1 42", servers.folder()).code_and_text();
        assert!(code == 1 && printed.contains("create_queue"), "{printed}");
        let mut lines = examples(words);
        lines.retain(|line| line.starts_with("ftq client ") && !line.contains("--node"));
        assert!(lines.iter().any(|line| line.contains("push")));
        let (code, printed) = run_in("sh", &lines.join("\n"), servers.folder());
        assert_eq!(code, 0, "{lines:?}: {printed}");
    }
}

#[test]
fn the_client_lists_its_operations_without_a_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let printed = ftq_command(&["client", "help"]).current_dir(&folder).succeed();
    assert!(printed.contains("create_queue LABEL"), "{printed}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn servers_show_how_to_push_and_copy_only_a_plain_host() {
    let servers = Servers::started(1);
    let (_front, front) = front(&servers);
    servers.wait_for_all();
    let get = |url: &str, name: &str, value: &str| {
        let mut response = agent().get(url).header(name, value).call().unwrap();
        assert_eq!(response.status(), 200);
        assert_eq!(response.headers()["content-type"], "text/plain; charset=utf-8");
        response.body_mut().read_to_string().unwrap()
    };
    for address in [&front, &addresses(&servers)[0]] {
        let guide = get(address, "Accept", "*/*");
        assert!(guide.contains(&format!("'{address}/v1/queues/1/pop'")), "{guide}");
        let again = get(&format!("{address}/v1/queues"), "Accept", "text/html");
        let differences = guide.lines().zip(again.lines()).filter(|(first, second)| first != second);
        let changed: Vec<&str> = differences.map(|(first, _)| first).collect();
        assert!(matches!(changed[..], [pop] if pop.contains("Idempotency-Key: ")), "{guide}{again}");
        for host in ["it's", "a b", "$HOME", "<b>", &"a".repeat(300)] {
            let guide = get(address, "Host", host);
            assert!(!guide.contains(host) && guide.contains("do not work at this address"), "{guide}");
        }
    }
}

#[test]
#[ignore = "needs curl: cargo xtask test --only tools"]
fn the_commands_that_a_server_shows_work_when_copied() {
    const TOKEN: &str = "a-token-that-stays-secret";
    for (token, tls) in [(false, ""), (true, ""), (true, TLS), (true, TLS_FROM_SECRET)] {
        let mut servers = Servers::new(1);
        if token {
            let text = fs::read_to_string(servers.file()).unwrap();
            fs::write(servers.file(), format!("http_token = \"{TOKEN}\"\n{text}")).unwrap();
        }
        certify(&servers.config.nodes[0].host, &servers.folder().join("tls"));
        servers = servers.with_config(tls).start_all();
        servers.wait_for_all();
        let start = if tls.is_empty() {
            "curl -s http"
        } else {
            "ftq credentials authority > first.pem; curl -s --cacert first.pem https"
        };
        let line = format!("{start}://{}", servers.config.nodes[0].address());
        let (_, guide) = run_in("sh", &line, servers.folder());
        assert!(!guide.contains(TOKEN), "{guide}");
        let lines = Vec::from_iter(guide.lines().filter(|line| line.starts_with("  ")));
        let (_, printed) = run_in("sh", &lines.join("\n"), servers.folder());
        assert!(printed.starts_with(r#"{"qid":1}{"pushed":2}{"item":42}{"openapi""#), "{guide}: {printed}");

        // The refusal of a pop without a key has a command, which is copied from the raw JSON here.
        let pop = lines.iter().find(|line| line.contains("/pop")).unwrap();
        let (_, refusal) = run_in("sh", &pop.replace("Idempotency-Key", "Other"), servers.folder());
        let command = refusal[refusal.find("curl ").unwrap()..].split('"').next().unwrap();
        let (_, printed) = run_in("sh", &format!("{command}\n{command}"), servers.folder());
        assert!(printed.starts_with(r#"{"item":43}{"item":43}"#), "{refusal}: {printed}");
    }
}
