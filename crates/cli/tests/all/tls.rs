//! Tests clusters with encrypted connections.

use std::fs::{self, File};
use std::io::{ErrorKind, Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use ftqueue::{Answer, Operation, Read};
use raft_core::NodeId;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use server::cluster_client::{self, ClusterClient};
use server::config::ClusterConfig;
use test_kit::process::{Run as _, command};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::http::front;
use crate::machines::{Machine, start};
use crate::servers::{PATIENCE, Servers, new_queue};
use crate::tools::{FTQ, typed};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// The section of `cluster.toml` for the files that [`certify`] writes to the folder `tls`.
pub(crate) const TLS: &str =
    "\n[tls]\ncertificate = \"tls/node.pem\"\nkey = \"tls/node.key\"\nauthority = \"tls/ca.pem\"\n";
/// The section of `cluster.toml` that `ftq configure` writes for several machines.
pub(crate) const TLS_FROM_SECRET: &str = "\n[tls]\nfrom_secret = true\n";

type Authority = CertifiedIssuer<'static, KeyPair>;

/// Writes the certificate of a new authority, and one for `host` that it has signed.
pub(crate) fn certify(host: &str, folder: &Path) -> Authority {
    let mut authority = CertificateParams::new(Vec::new()).unwrap();
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(authority, KeyPair::generate().unwrap()).unwrap();
    fs::create_dir_all(folder).unwrap();
    fs::write(folder.join("ca.pem"), authority.pem()).unwrap();
    issue(&authority, host, SystemTime::now() + DAY * 365, folder);
    authority
}

/// Writes a new key, and its certificate.
fn issue(authority: &Authority, host: &str, until: SystemTime, folder: &Path) {
    let key = KeyPair::generate().unwrap();
    let mut certificate = CertificateParams::new(vec![host.to_owned()]).unwrap();
    certificate.not_after = until.into();
    // With the name of its authority, OpenSSL would take it for a self-signed one.
    certificate.distinguished_name.push(DnType::CommonName, host);
    let certificate = certificate.signed_by(&key, authority).unwrap();
    fs::write(folder.join("node.pem"), certificate.pem()).unwrap();
    fs::write(folder.join("node.key"), key.serialize_pem()).unwrap();
}

/// Waits until a log in the folder of the cluster has this text. Returns the log.
fn logged(servers: &Servers, file: &str, text: &str) -> String {
    eventually(WITHIN, text, || fs::read_to_string(servers.folder().join(file)).ok().filter(|log| log.contains(text)))
}

/// Returns the body of an answer. Accepts any certificate, as the probes of Kubernetes do.
fn get(address: &str, path: &str) -> String {
    let program = "import http.client, ssl, sys\n\
                   c = http.client.HTTPSConnection(sys.argv[1], context=ssl._create_unverified_context(), timeout=60)\n\
                   c.request('GET', sys.argv[2])\n\
                   print(c.getresponse().read().decode(), end='')";
    command("python3").args(["-c", program, address, path]).code_and_text().1
}

#[test]
#[ignore = "needs Python: cargo xtask test --only tools"]
fn an_expired_certificate_is_explained_and_renewed_without_a_restart() {
    const EXPIRED: &str = "its certificate expired on Sun, 09 Sep 2001 01:46:40 GMT. Replace the certificate";
    let servers = Servers::new(2);
    let (node, folder) = (servers.config.nodes[0].clone(), servers.folder().join("tls"));
    let past = SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000_000);
    issue(&certify(&node.host, &folder), &node.host, past, &folder);
    let servers = servers.with_config(TLS).start_all();
    let (front, url) = front(&servers);
    let addresses = [&node.address(), url.trim_start_matches("https://")];

    logged(&servers, "debug/node-1.err", &format!("no connection to Node 2: {EXPIRED}"));
    front.line(EXPIRED);
    let client = servers.client();
    eventually(WITHIN, "the client gives the reason once", || {
        client.obstacles().filter(|why| why.starts_with(&format!("Node 1, Node 2: {EXPIRED}")))
    });
    for address in addresses {
        let ready = get(address, "/health/ready");
        assert!(ready.contains(&format!("this server: {EXPIRED}")), "{ready}");
    }
    let problem = get(addresses[1], "/v1/labels/7");
    assert!(problem.contains(EXPIRED), "{problem}");

    // The authority is new, too.
    certify(&node.host, &folder);
    new_queue(&client, 7);
    for address in addresses {
        wait_until("it is ready", || get(address, "/health/ready") == "ok\n");
    }
    let log = logged(&servers, "debug/node-1.err", "now uses the new certificate");
    assert!(!log.contains("expires on") && log.matches("TLS failed").count() < 5, "{log}");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_node_warns_before_expiry_and_keeps_its_certificate_if_the_new_one_is_unusable() {
    let servers = Servers::new(1);
    let (host, folder) = (servers.config.nodes[0].host.clone(), servers.folder().join("tls"));
    let (authority, now) = (certify(&host, &folder), SystemTime::now());
    issue(&authority, &host, now + DAY * 13, &folder);
    let servers = servers.with_config(TLS).start_all();
    servers.leader_within(WITHIN);
    let still_serves = |warning: &str| {
        let log = logged(&servers, "debug/node-1.err", warning);
        assert_eq!(log.matches("node.pem expires on").count(), 1, "{log}");
        assert_eq!(cluster_client::check_node(&servers.config, NodeId(1)), Ok(()));
    };
    still_serves("node.pem expires on");
    fs::write(folder.join("node.key"), KeyPair::generate().unwrap().serialize_pem()).unwrap();
    still_serves("node.key is not the key of");
    issue(&authority, &host, now - DAY, &folder);
    still_serves("cannot be used: its certificate expired");
    issue(&authority, "another", now + DAY, &folder);
    still_serves("cannot be used: its certificate is not for the host");
    issue(&certify(&host, &folder.join("others")), &host, now + DAY, &folder);
    still_serves("cannot be used: its certificate is from an unknown authority");
    for file in ["node.pem", "ca.pem"] {
        File::options().write(true).open(folder.join(file)).unwrap().set_len(200).unwrap();
    }
    still_serves("node.pem: it has an incomplete");
    still_serves("keeps its previous authority");
    let mut expiring = CertificateParams::new(Vec::new()).unwrap();
    (expiring.is_ca, expiring.not_after) = (IsCa::Ca(BasicConstraints::Unconstrained), (now + DAY).into());
    fs::write(folder.join("ca.pem"), expiring.self_signed(authority.key()).unwrap().pem()).unwrap();
    still_serves("ca.pem expires on");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn connections_are_encrypted() {
    let servers = Servers::new(3);
    let member = servers.config.nodes[0].clone();
    let folder = servers.config.folder.join("tls");
    certify(&member.host, &folder);
    let servers = servers.with_config(TLS).start_all();
    let client = servers.client();
    let qid = new_queue(&client, 7);
    let size = client.submit(Operation::Read(Read::Qsize { qid }), PATIENCE);
    assert_eq!(size.result, Ok(Answer::Size(0)));

    // A connection without encryption is only told to use it.
    let mut plain = TcpStream::connect((member.host.as_str(), member.port)).unwrap();
    plain.set_read_timeout(Some(WITHIN)).unwrap();
    plain.write_all(b"GET /health HTTP/1.1\r\nHost: here\r\n\r\n").unwrap();
    let mut received = Vec::new();
    let ended = plain.read_to_end(&mut received);
    let is_open = ended.is_err_and(|error| error.kind() == ErrorKind::WouldBlock);
    assert!(!is_open, "the node does not close the connection");
    assert!(received.starts_with(b"HTTP/1.1 426 "), "{received:?}");

    // A client that trusts another authority refuses the certificates of the nodes.
    let others = folder.join("others");
    certify(&member.host, &others);
    let text = fs::read_to_string(servers.file()).unwrap().replace("tls/ca.pem", "tls/others/ca.pem");
    let distrusts = ClusterConfig::parse(&text, servers.folder()).unwrap();
    let client = ClusterClient::open(&Arc::new(distrusts), Box::new(|_| {})).unwrap();
    let why = eventually(WITHIN, "it refuses all nodes", || {
        let unreachable = client.unreachable();
        (unreachable.len() == 3).then(|| unreachable.into_values().next().unwrap())
    });
    assert!(why.contains("from an unknown authority"), "{why}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_printed_authority_has_no_private_key() {
    let servers = Servers::new(1).with_config(TLS);
    let folder = servers.folder().join("tls");
    let authority = certify("one", &folder);
    let key = authority.key().serialize_pem();
    fs::write(folder.join("ca.pem"), format!("{key}{}{key}", authority.pem())).unwrap();
    assert_eq!(typed("ftq credentials authority", servers.folder()).succeed(), authority.pem());
}

/// A URL has brackets around such an address, a certificate has none.
#[test]
#[ignore = "needs IPv6: cargo xtask test --only tools"]
fn nodes_can_have_ipv6_addresses() {
    let servers = Servers::new(3);
    let file = servers.file();
    let text = fs::read_to_string(&file).unwrap();
    fs::write(&file, text.replace(&servers.config.nodes[0].host, "::1")).unwrap();
    certify("::1", &servers.folder().join("tls"));
    let servers = servers.with_config(TLS).start_all();
    new_queue(&servers.client(), 7);
}

/// The node refuses to start.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_error_names_a_missing_certificate() {
    let servers =
        Servers::new(1).with_config("\n[tls]\ncertificate = \"a.pem\"\nkey = \"a.key\"\nauthority = \"a.pem\"\n");
    let mut servers = servers.start_all();
    let ended = eventually(WITHIN, "the node ends", || servers.supervisor.take_ended().pop());
    let received = servers.supervisor.last_error_line(ended.0);
    assert!(received.contains("a.pem: No such file"), "{received}");
}

/// Only `ftq` with the feature `aws-lc` knows the curve P-521.
#[test]
#[ignore = "needs OpenSSL: cargo xtask test --only tools"]
fn a_key_of_a_rare_kind_works_or_the_error_names_the_feature() {
    let servers = Servers::new(1);
    let folder = servers.config.folder.join("tls");
    fs::create_dir_all(&folder).unwrap();
    let openssl = |arguments: &str| {
        let mut openssl = command("openssl");
        openssl.current_dir(&folder).args("req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-521".split(' '));
        assert_eq!(openssl.args(arguments.split(' ')).code_and_text().0, 0);
    };
    openssl("-subj /CN=authority -keyout ca.key -out ca.pem");
    openssl(&format!(
        "-subj /CN=node -keyout node.key -out node.pem -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:{}",
        servers.config.nodes[0].host
    ));
    let mut servers = servers.with_config(TLS).start_all();
    if cfg!(feature = "aws-lc") {
        new_queue(&servers.client(), 7);
    } else {
        let ended = eventually(WITHIN, "the node ends", || servers.supervisor.take_ended().pop());
        let why = servers.supervisor.last_error_line(ended.0);
        assert!(why.contains("node.key") && why.contains("--features aws-lc"), "{why}");
    }
}

/// A client ends as soon as it has its answer, whatever its connections are doing.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn clients_that_leave_are_not_logged() {
    for tls in ["", TLS, TLS_FROM_SECRET] {
        let servers = Servers::new(3).with_config(tls);
        certify(&servers.config.nodes[0].host, &servers.folder().join("tls"));
        let servers = servers.start_all();
        new_queue(&servers.client(), 7);
        let mut client = command(FTQ);
        client.args(["client", "--patience", "60", "qsize", "1"]).env("FTQUEUE_CONFIG", servers.file());
        for _ in 0..10 {
            assert_eq!(client.run().stdout, b"0\n");
        }
        for id in 1..=3 {
            let log = logged(&servers, &format!("debug/node-{id}.err"), "runs");
            assert!(!log.contains("a connection ended") && !log.contains("was refused"), "{log}");
        }
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_node_with_an_expired_intermediate_certificate_is_not_ready() {
    let servers = Servers::new(1);
    let (node, folder) = (servers.config.nodes[0].clone(), servers.folder().join("tls"));
    let mut middle = CertificateParams::new(Vec::new()).unwrap();
    middle.distinguished_name.push(rcgen::DnType::CommonName, "middle");
    (middle.is_ca, middle.not_after) = (IsCa::Ca(BasicConstraints::Unconstrained), (SystemTime::now() - DAY).into());
    let middle =
        CertifiedIssuer::signed_by(middle, KeyPair::generate().unwrap(), &certify(&node.host, &folder)).unwrap();
    issue(&middle, &node.host, SystemTime::now() + DAY * 365, &folder);
    fs::write(folder.join("node.pem"), fs::read_to_string(folder.join("node.pem")).unwrap() + &middle.pem()).unwrap();
    let servers = servers.with_config(TLS).start_all();
    // The check for readiness gives this warning.
    logged(&servers, "debug/node-1.err", "others refuse new connections to this server: its certificate expired");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_node_warns_of_an_expired_authority() {
    let servers = Servers::new(1);
    let (node, folder) = (servers.config.nodes[0].clone(), servers.folder().join("tls"));
    let mut root = CertificateParams::new(Vec::new()).unwrap();
    root.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    root.not_after = (SystemTime::now() - DAY).into();
    let root = CertifiedIssuer::self_signed(root, KeyPair::generate().unwrap()).unwrap();
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join("ca.pem"), root.pem()).unwrap();
    issue(&root, &node.host, SystemTime::now() + DAY * 365, &folder);
    let servers = servers.with_config(TLS).start_all();
    logged(&servers, "debug/node-1.err", "other clients, such as curl, refuse this server");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_leader_whose_certificate_fails_its_own_check_hands_over() {
    let machines @ [a, b, c] = &Machine::several(3);
    let authority = certify(&a.node().host, &a.path("first"));
    for machine in machines {
        fs::create_dir(machine.path("tls")).unwrap();
        fs::write(machine.path("tls/ca.pem"), authority.pem()).unwrap();
        issue(&authority, &machine.node().host, SystemTime::now() + DAY * 365, &machine.path("tls"));
        fs::write(machine.file(), fs::read_to_string(machine.file()).unwrap() + TLS).unwrap();
    }
    let [first, _second, _third] = start([a, b, c], "");
    b.make_leader(1);
    fs::write(a.path("tls/ca.pem"), certify(&a.node().host, &a.path("second")).pem()).unwrap();
    first.says("this server: its certificate is from an unknown authority");
    eventually(WITHIN, "another node leads", || b.roster().leader.filter(|leader| *leader != 1));
}
