//! Tests the TLS that `ftq configure` turns on for several machines.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, TcpListener};
use std::sync::{Arc, Mutex};
use std::thread;

use raft_core::NodeId;
use server::config::ClusterConfig;
use server::roster::{Part, Roster};
use test_kit::process::{Process, Run as _};
use test_kit::waiting::wait_until;

use crate::examples::run_in;
use crate::machines::Machine;
use crate::members::Node;
use crate::proxies::proxy;

/// The first byte that a client of TLS sends.
const TLS_HANDSHAKE: u8 = 22;

/// Returns an address of a machine that `ftq` takes for a name in a network, such as `127.1.515:7101`. The system
/// resolves it to the machine's loopback address.
fn remote(machine: &Machine) -> String {
    let [first, second, third, fourth] = machine.node().host.parse::<Ipv4Addr>().unwrap().octets();
    let rest = u16::from_be_bytes([third, fourth]);
    format!("{first}.{second}.{rest}:{}", machine.node().port)
}

/// Runs `ftq configure` on the first founder, and returns its output. The founders get only `cluster.toml`, the others
/// only the secret.
fn configure(founders: &[&Machine], others: &[&Machine], flags: &str) -> String {
    for machine in founders.iter().chain(others) {
        fs::remove_file(machine.file()).unwrap();
    }
    let hosts: Vec<String> = founders.iter().map(|machine| remote(machine)).collect();
    let printed = founders[0].ftq(0, &format!("configure {} {flags}", hosts.join(" ")));
    let text = fs::read_to_string(founders[0].file()).unwrap();
    for machine in &founders[1..] {
        fs::write(machine.file(), &text).unwrap();
    }
    let secret = text.lines().find(|line| line.starts_with("secret = ")).unwrap();
    for machine in others {
        fs::write(machine.path("secret"), secret).unwrap();
    }
    printed
}

fn start(machine: &Machine, flags: &str) -> Node {
    machine.start(&format!("{flags} --listen {}", machine.node().host))
}

fn start_front(machine: &Machine, contact: &Machine) -> Process {
    let flags = format!("--node {} --secret-file secret --listen {}", remote(contact), machine.address());
    let front = machine.command(&format!("front {flags}")).start();
    front.line("https://");
    front
}

fn wait_for_voter(machine: &Machine, id: u8) {
    // `ftq health` would ask 127.0.0.1, where this node does not listen.
    let members = format!("client --patience 60 --node {} members --json", remote(machine));
    wait_until("the node votes", || {
        let roster = serde_json::from_slice::<Roster>(&machine.command(&members).run().stdout).ok();
        let member = roster.as_ref().and_then(|roster| roster.member(NodeId(id)));
        member.is_some_and(|member| member.standing == Part::Voter && member.node().address() == remote(machine))
    });
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn nodes_and_clients_need_only_the_file_or_the_secret() {
    let [one, two, joiner, client, moved] = &Machine::several(1);
    configure(&[one, two], &[joiner, client, moved], "");
    let _founders = [start(one, "--id 1"), start(two, "--id 2")];
    assert_eq!(two.ask("create_queue 7"), "1");
    assert!(one.get("/health").unwrap().contains("use https://"));

    let secret = joiner.path("secret");
    let join =
        |at: &Machine| format!("--join {} --secret-file {} --advertise {}", remote(one), secret.display(), remote(at));
    let third = start(joiner, &join(joiner));
    wait_for_voter(joiner, 3);
    drop(third);
    let _moved = start(moved, &format!("--id 3 {}", join(moved)));
    wait_for_voter(moved, 3);
    assert!(moved.get("/health").unwrap().contains("use https://"));

    // No node knows the address of a tunnel.
    let target = two.address();
    proxy(&client.address(), move |_, _| Some(target.clone()));
    for contact in [remote(moved), client.address()] {
        assert_eq!(client.ask(&format!("--node {contact} --secret-file secret qsize 1")), "0");
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_wrong_secret_or_a_file_without_tls_is_explained() {
    let [one, client] = &Machine::several(1);
    configure(&[one], &[client], "");
    let _node = start(one, "--id 1");
    wait_for_voter(one, 1);
    let ask = format!("client --node {} --secret-file secret qsize 1", remote(one));
    assert!(client.ftq(2, &ask.replace("qsize", "--no-tls qsize")).contains("leave --no-tls out"));
    for secret in ["0123456789abcdef".repeat(4), "a secret that I have chosen".to_owned()] {
        fs::write(client.path("secret"), secret).unwrap();
        assert!(client.ftq(2, &ask).contains("secret does not have the secret of"));
    }
    let text = fs::read_to_string(one.file()).unwrap();
    fs::write(client.file(), text.replace("[tls]\nfrom_secret = true\n", "")).unwrap();
    wait_until("the reason", || client.ftq(2, "client --patience 0.5 qsize 1").contains("it uses TLS"));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn no_program_sends_plaintext_to_a_server_that_refuses_tls() {
    let [one, other] = &Machine::several(1);
    configure(&[one], &[other], "");
    let port = TcpListener::bind(one.address()).unwrap();
    let first_bytes = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&first_bytes);
    thread::spawn(move || {
        for mut stream in port.incoming().flatten() {
            let mut request = [0; 4_096];
            if stream.read(&mut request).is_ok_and(|count| count > 0) {
                seen.lock().unwrap().push(request[0]);
                let _ = stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n");
            }
        }
    });
    let contact = format!("{} --secret-file secret", remote(one));
    for line in [format!("client --node {contact} qsize 1"), format!("node --join {contact}")] {
        assert!(other.ftq(2, &line).contains("add --no-tls"), "{line}");
    }
    wait_until("the reason", || one.ftq(2, "client --patience 0.5 qsize 1").contains("does not use TLS"));
    let first_bytes = first_bytes.lock().unwrap();
    assert!(!first_bytes.is_empty() && first_bytes.iter().all(|byte| *byte == TLS_HANDSHAKE));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_cluster_without_tls_stays_so_and_says_it() {
    let [one, other] = &Machine::several(1);
    assert!(configure(&[one], &[other], "--no-tls").contains("not encrypted"));
    assert!(one.ftq(0, &format!("configure {}", remote(one))).contains("not encrypted"));
    assert!(ClusterConfig::read(&one.file()).unwrap().tls.is_none());
    let _first = start(one, "--id 1");
    one.shows("/health/ready", "ok\n");
    let contact = format!("{} --secret-file {} --no-tls", remote(one), other.path("secret").display());
    assert_eq!(other.ask(&format!("--node {contact} create_queue 7")), "1");
    let _second = start(other, &format!("--join {contact} --advertise {}", remote(other)));
    other.shows("/health/ready", "ok\n");
}

#[test]
#[ignore = "needs curl: cargo xtask test --only tools"]
fn the_printed_curl_command_works_with_nodes_and_front_ends_under_any_name() {
    let [one, other] = &Machine::several(1);
    let printed = configure(&[one], &[other], "");
    assert!(!printed.contains(one.ftq(0, "credentials token").trim()), "{printed}");
    let curl = printed.lines().find(|line| line.starts_with("  curl ")).unwrap();
    let _node = start(one, "--id 1");
    wait_for_voter(one, 1);
    let _front = start_front(other, one);
    let at = |address: &str| curl.replace(&remote(one), address);
    let by_name = format!("{} --connect-to ::{}", at("ftqueue-front.example"), other.address());
    for (line, qid) in [curl.to_owned(), at(&other.address()), by_name].iter().zip(1..) {
        let (_, answer) = run_in("sh", &line.replace(": 7}", &format!(": {qid}}}")), &one.path(""));
        assert!(answer.starts_with(&format!("{{\"qid\":{qid}}}")), "{line}: {answer}");
    }
}
