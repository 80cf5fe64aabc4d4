//! Tests the containers of `deploy/compose.yaml`: crashes, a cut network, and the controller.

use std::env;
use std::fs;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::Command;
use std::thread;
use std::time::Duration;

use serde_json::Value;
use test_kit::process::{Run as _, command};
use test_kit::waiting::eventually;

use crate::http::agent;

const NODES: [u8; 5] = [1, 2, 3, 4, 5];
/// The time that containers on a busy machine have for each step.
const PATIENCE: Duration = Duration::from_secs(90);

/// The containers of a Compose project. They are deleted when this value is dropped.
struct Compose {
    project: String,
    image: String,
    page: u16,
    front: u16,
    folder: tempfile::TempDir,
}

impl Compose {
    /// Starts the containers. `options` are options of Docker Compose.
    fn up(name: &str, options: &[&str]) -> Compose {
        let image = env::var("FTQUEUE_IMAGE").expect("`cargo xtask test --only containers` builds the image");
        let port = || TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let compose = Compose {
            project: format!("ftqueue-{name}-{}", std::process::id()),
            image,
            page: port(),
            front: port(),
            folder: tempfile::tempdir().unwrap(),
        };
        compose.run(&[options, &["up", "--detach"]].concat());
        compose
    }

    fn command(&self) -> Command {
        // Docker Compose is a program of its own, or a part of newer versions of `docker`.
        let is_own = command("docker-compose").arg("version").try_start().is_ok();
        let mut command = command(if is_own { "docker-compose" } else { "docker" });
        command.args((!is_own).then_some("compose"));
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../deploy/compose.yaml");
        command
            .args(["--project-name", &self.project, "--file"])
            .arg(file)
            .env("FTQUEUE_IMAGE", &self.image)
            .env("FTQUEUE_PAGE_PORT", self.page.to_string())
            .env("FTQUEUE_FRONT_PORT", self.front.to_string());
        command
    }

    fn run(&self, arguments: &[&str]) -> String {
        self.command().args(arguments).succeed()
    }

    /// Sends an operation from the container of a node. Returns the answer.
    fn submit(&self, node: u8, operation: &str) -> String {
        let node = format!("node-{node}");
        let operation: Vec<&str> = operation.split(' ').collect();
        let client = ["exec", "-T", &node, "/ftq", "client", "--patience", "60"];
        self.run(&[&client[..], &operation].concat()).trim().to_owned()
    }

    fn container(&self, node: u8) -> String {
        let id = self.run(&["ps", "--all", "--quiet", &format!("node-{node}")]);
        id.trim().to_owned()
    }

    /// Reads the state file of a node from its volume.
    fn state(&self, node: u8) -> Option<Value> {
        let to = self.folder.path().join("state.json");
        let from = format!("{}:/data/state/node-{node}.json", self.container(node));
        command("docker").arg("cp").arg(from).arg(&to).works().then_some(())?;
        serde_json::from_str(&fs::read_to_string(to).unwrap()).ok()
    }

    /// Waits for a leader, and returns it. Ignores the state of the nodes in `ignored`.
    fn leader(&self, ignored: &[u8]) -> u8 {
        eventually(PATIENCE, "a leader", || {
            let states = NODES.into_iter().filter(|node| !ignored.contains(node));
            let leads = states.filter_map(|node| Some((self.state(node)?, node)));
            let leads = leads.filter(|(state, _)| state["role"] == "Leader");
            leads.max_by_key(|(state, _)| state["term"].as_u64()).map(|(_, node)| node)
        })
    }

    /// Runs the block of the manual that has `text`, against this project. Returns its standard output.
    fn follow_manual(&self, text: &str) -> String {
        let manual = include_str!("../../../../docs/operate/containers.md");
        let mut blocks = manual.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next());
        let compose = self.command();
        let words = [compose.get_program()].into_iter().chain(compose.get_args());
        let words = shlex::try_join(words.map(|word| word.to_str().unwrap())).unwrap();
        let block = blocks.find(|block| block.contains(text)).unwrap();
        let block = block.replace("docker-compose --file deploy/compose.yaml", &words);
        let mut shell = command("sh");
        shell.args(["-ec", &block.replace(":8200", &format!(":{}", self.front))]);
        shell.envs(compose.get_envs().filter_map(|(name, value)| Some((name, value?))));
        shell.env("no_proxy", "*").current_dir(&self.folder).succeed()
    }

    /// Returns the cookie that a browser gets for the address in the log of the page.
    fn page_cookie(&self) -> String {
        let address = eventually(PATIENCE, "the address of the page", || {
            let log = self.follow_manual("logs page");
            Some(log[log.rfind("http://")?..].split_whitespace().next()?.to_owned())
        });
        let answer = agent().get(&address).config().max_redirects(0).build().call().unwrap();
        let cookie = answer.headers()["set-cookie"].to_str().unwrap();
        cookie.split(';').next().unwrap().to_owned()
    }

    fn is_healthy(&self, node: u8) -> bool {
        docker(&["inspect", "--format", "{{.State.Health.Status}}", &self.container(node)]).trim() == "healthy"
    }
}

impl Drop for Compose {
    fn drop(&mut self) {
        if thread::panicking() {
            println!("{}", self.command().args(["logs", "--tail", "20"]).code_and_text().1);
        }
        self.command().args(["--profile", "controller", "down", "--volumes", "--timeout", "3"]).works();
    }
}

fn docker(arguments: &[&str]) -> String {
    command("docker").args(arguments).succeed()
}

#[test]
#[ignore = "needs Docker: cargo xtask test --only containers"]
fn two_crashed_containers_and_a_cut_one_lose_nothing() {
    let compose = Compose::up("crashes", &[]);
    compose.run(&["exec", "-T", "front", "/ftq", "client", "--patience", "60", "members"]);
    assert_eq!(compose.follow_manual("curl "), r#"{"qid":1}"#);
    assert_eq!(compose.submit(5, "push 1 41 42"), "ok");

    // A node that started after the first election votes only when it has caught up.
    for node in NODES {
        eventually(PATIENCE, "node that votes", || compose.state(node).filter(|state| state["is_rejoining"] == false));
    }

    // Two of five nodes crash, and one of them is the leader.
    let first = compose.leader(&[]);
    let second = first % 5 + 1;
    docker(&["kill", &compose.container(first), &compose.container(second)]);
    let survivor = second % 5 + 1;
    assert_eq!(compose.submit(survivor, "push 1 43"), "ok");
    assert_eq!(compose.submit(survivor, "pop 1"), "41");
    docker(&["start", &compose.container(first), &compose.container(second)]);
    eventually(PATIENCE, "healthy containers", || NODES.iter().all(|node| compose.is_healthy(*node)).then_some(()));

    // The leader is cut off. It keeps running, but cannot commit anything.
    let cut = compose.leader(&[]);
    let network = format!("{}_default", compose.project);
    docker(&["network", "disconnect", &network, &compose.container(cut)]);
    let other = cut % 5 + 1;
    assert_eq!(compose.submit(other, "push 1 44"), "ok");
    assert_eq!(compose.submit(other, "qsize 1"), "3");
    let alias = format!("node-{cut}");
    docker(&["network", "connect", "--alias", &alias, &network, &compose.container(cut)]);
    let led_by = compose.leader(&[cut]);
    eventually(PATIENCE, "node that has caught up", || {
        let [one, all] = [cut, led_by].map(|node| compose.state(node));
        (one?["last_applied"] == all?["last_applied"]).then_some(())
    });

    // This machine reaches the front end and the page, but only with their tokens.
    let pop = |token: &str| {
        let mut curl = command("curl");
        curl.args("--noproxy * --cacert cluster-ca.pem -X POST -H Idempotency-Key:pop".split(' '));
        curl.args(["--oauth2-bearer", token.trim()]);
        curl.arg(format!("https://localhost:{}/v1/queues/1/pop", compose.front));
        serde_json::from_str::<Value>(&curl.current_dir(&compose.folder).succeed()).unwrap()
    };
    assert_eq!(pop("wrong")["status"], 401);
    let token = compose.run(&["exec", "-T", "front", "/ftq", "credentials", "token"]);
    assert_eq!(pop(&token)["item"], 42);
    let url = format!("http://127.0.0.1:{}/processes.js", compose.page);
    assert_eq!(agent().get(&url).call().unwrap().status(), 403);
    let request = agent().get(&url).header("Cookie", compose.page_cookie());
    let script = request.call().unwrap().body_mut().read_to_string().unwrap();
    assert!(script.starts_with("window.processes = 5;\nwindow.processesDown = [];"), "{script}");
}

/// The controller is off by default.
#[test]
#[ignore = "needs Docker: cargo xtask test --only containers"]
fn with_a_controller_the_page_restarts_a_container() {
    let compose = Compose::up("controller", &["--profile", "controller"]);
    compose.submit(1, "create_queue 7");
    let container = compose.container(3);
    docker(&["kill", &container]);
    let runs = || docker(&["inspect", "--format", "{{.State.Running}}", &container]).trim() == "true";
    assert!(!runs());
    let cookie = compose.page_cookie();
    // The page sends this request after a click on the node.
    let mut page = TcpStream::connect(("127.0.0.1", compose.page)).unwrap();
    page.set_read_timeout(Some(PATIENCE)).unwrap();
    write!(
        page,
        "GET /processes/3 HTTP/1.1\r\nHost: 127.0.0.1:{}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
         Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nCookie: {cookie}\r\n\r\n",
        compose.page
    )
    .unwrap();
    page.read_exact(&mut [0; 12]).unwrap();
    eventually(PATIENCE, "container that runs", || runs().then_some(()));
}
