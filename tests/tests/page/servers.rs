//! The page attached to server processes on this machine. A click on a node kills its process.

use std::fs::File;
use std::path::PathBuf;
use std::process::Command;

use recorder::ReplayedRun;
use test_kit::process::{Process, Run as _, command, own_host, serving};
use tests::{Page, drive, eventually, wait_until};

use crate::learning::says;
use crate::members::becomes;
use crate::opening::recorder_is_there;
use crate::shared_page::{IDLE, back_to_live};
use crate::slow_motion::{is_slow, set_pace};
use crate::time::is_judged_safe;

/// The port of the first node.
const FIRST_PORT: u16 = 7101;

/// A cluster of processes with its page, made only with the commands that a person types.
pub(crate) struct ServedCluster {
    /// The process that serves the page. `ftq cluster` also starts the nodes.
    page: Process,
    /// Nodes that the test has started itself.
    nodes: Vec<Process>,
    folder: PathBuf,
    /// The host of all nodes.
    host: String,
    address: String,
}

fn ftq() -> Command {
    command(std::env::var_os("FTQUEUE_FTQ").expect("`cargo xtask test --only browser` builds ftq and says where it is"))
}

/// Makes `ftq` serve the page, and returns the address.
fn serve(command: &mut Command) -> (Process, String) {
    let site = std::env::var_os("FTQUEUE_SITE").expect("the site is built, too");
    serving(command.arg("--site").arg(site))
}

impl ServedCluster {
    /// Starts a cluster with `ftq cluster`.
    pub(crate) fn start(name: &str, nodes: u8) -> ServedCluster {
        let folder = std::env::temp_dir().join(format!("ftqueue-{name}-{}", std::process::id()));
        let host = own_host();
        std::fs::create_dir_all(&folder).expect("the folder can be created");
        let configured = ftq()
            .args(["configure", "--config"])
            .arg(folder.join("cluster.toml"))
            .args((FIRST_PORT..).take(nodes.into()).map(|port| format!("{host}:{port}")))
            .start()
            .finish();
        assert!(configured.status.success(), "{configured:?}");
        let (page, address) = serve(ftq().args(["cluster", "--port", "0", "--dir"]).arg(&folder));
        ServedCluster { page, nodes: Vec::new(), folder, host, address }
    }

    /// Starts each node by itself, and then a page that has started none of them.
    fn start_by_hand(name: &str, nodes: u8) -> ServedCluster {
        let mut servers = ServedCluster::start(name, nodes);
        for id in 1..=nodes {
            let state = servers.folder.join(format!("state/node-{id}.json"));
            wait_until(20.0, "it has run", || state.exists());
        }
        servers.page.kill();
        servers.nodes = (1..=nodes).map(|id| servers.node(id)).collect();
        let mut page = ftq();
        page.args(["page", "--token", "--listen", "127.0.0.1:0", "--config"]).arg(servers.file());
        (servers.page, servers.address) = serve(&mut page);
        servers
    }

    /// Ends the cluster with SIGTERM, and checks that its recorded run violates no guarantee.
    fn is_kept_and_safe(&mut self) {
        assert_eq!(self.page.stop("TERM"), Some(0));
        let run = std::fs::read(self.folder.join("run.ftq")).expect("the run is saved");
        let repeated = ReplayedRun::of(&run).expect("it opens");
        assert_eq!(repeated.violations(), Vec::<String>::new());
        assert_eq!(repeated.hash(), repeated.kept_hash());
    }

    fn file(&self) -> PathBuf {
        self.folder.join("cluster.toml")
    }

    /// Returns the address of the first node, for HTTP.
    pub(crate) fn first_node(&self) -> String {
        format!("http://{}:{FIRST_PORT}", self.host)
    }

    /// Starts a node as soon as its previous process has released its folder.
    fn node(&self, id: u8) -> Process {
        let lock = File::open(self.folder.join(format!("node-{id}/lock"))).expect("it has run");
        eventually(20.0, "its process before has ended", || lock.try_lock().ok());
        drop(lock);
        ftq().args(["node", "--id", &id.to_string(), "--config"]).arg(self.file()).start()
    }
}

impl Drop for ServedCluster {
    fn drop(&mut self) {
        for process in [&mut self.page].into_iter().chain(&mut self.nodes) {
            process.kill();
        }
        let _ = std::fs::remove_dir_all(&self.folder);
    }
}

pub(crate) fn attached(page: &Page, servers: &ServedCluster) {
    page.load(&servers.address);
    page.wait();
    page.leader_within(30.0);
}

#[test]
fn the_page_controls_the_processes_of_a_cluster() {
    drive(IDLE, |page| {
        a_click_kills_a_process_and_what_was_acknowledged_is_there(page);
        let servers = ServedCluster::start("members", 3);
        attached(page, &servers);
        the_past_of_processes_is_looked_at_and_branches(page);
        a_process_is_made_leader_and_another_is_removed(page);
    });
}

#[test]
fn the_page_shows_nodes_without_a_supervisor_and_many_nodes() {
    drive(IDLE, |page| {
        nodes_that_others_have_started_are_shown_and_crashed(page);
        sixteen_nodes_are_dots(page);
    });
}

fn a_click_kills_a_process_and_what_was_acknowledged_is_there(page: &Page) {
    let mut servers = ServedCluster::start("kills", 5);
    attached(page, &servers);
    assert_eq!(page.status().storage, "process");
    assert!(page.text("header").contains("real processes"));
    recorder_is_there(page);
    let qid = page.value_of("create_queue 7");
    for item in 1..=5 {
        page.value_of(&format!("push {qid} {item}"));
    }
    let leader = page.leader_within(10.0);
    page.crash(leader);
    let next = page.other_leader_within(30.0, leader);
    page.value_of(&format!("push {qid} 6"));
    page.restart(leader);
    wait_until(30.0, "it follows", || page.status().node(leader).commit_index == page.status().node(next).commit_index);
    is_judged_safe(page);
    // A page that opens later shows the same cluster, and starts no node by itself.
    page.crash(next);
    attached(page, &servers);
    assert_eq!(page.status().node(next).role, "crashed");
    page.restart(next);
    assert_eq!(page.value_of("get_qid 7"), qid);
    assert_eq!(page.pop_all(qid), [1, 2, 3, 4, 5, 6]);
    // The recorder of this page counts the steps of a node from the moment when it attached.
    recorder_is_there(page);
    for node in 1..=5 {
        let states = page.eval(&format!("return await ftqueue.reconstruct({node})"));
        assert_eq!(states["said"], states["again"], "node {node}: {states}");
    }
    // The recorded run has the same verdict, although pages came and went.
    page.load("about:blank");
    servers.is_kept_and_safe();
}

fn a_process_is_made_leader_and_another_is_removed(page: &Page) {
    let first = page.leader_within(30.0);
    crate::extensions::make_leader(page, first % 3 + 1);
    page.choose(first, "Remove");
    becomes(page, first, "removed");
    page.value_of("create_queue 8");
    page.click("[data-do=add-node]");
    says(page, ".notices", "ftq node --join");
}

/// The past of server processes can be shown, and branches can start from it.
fn the_past_of_processes_is_looked_at_and_branches(page: &Page) {
    recorder_is_there(page);
    let qid = page.value_of("create_queue 7");
    page.value_of(&format!("push {qid} 1"));
    let before = page.status();
    page.value_of(&format!("push {qid} 2"));
    let can_be_wiped = || {
        page.open_card(1);
        page.eval(
            "const items = [...document.querySelectorAll('#inside .card-actions button')];
             return !items.find((item) => item.textContent.includes('Wipe')).disabled;",
        )
    };
    assert_eq!(can_be_wiped(), false, "the page cannot delete the files of a process");
    let hint = page.eval("return document.querySelector('[data-node=\"1\"]').title");
    assert!(hint.as_str().is_some_and(|hint| hint.starts_with("Click to crash it")), "{hint}");
    assert!(!hint.to_string().contains("Worker"), "it is a process: {hint}");
    page.eval(&format!("await ftqueue.look({})", before.now_ms));
    let past = eventually(20.0, "the instant", || {
        let past = page.eval("return await ftqueue.past()");
        (!past.is_null()).then_some(past)
    });
    assert_eq!(past["leader"].as_u64(), before.leader.map(u64::from));
    let is_off = page.eval("return document.querySelector(\"[data-do='go-live']\").disabled");
    assert_eq!(is_off, true, "processes cannot be rolled back");
    wait_until(5.0, "a disk can be wiped in a branch", || can_be_wiped() == true);
    page.click("[aria-label^='Node 1,']");
    page.branch_within(20.0);
    page.eval("await ftqueue.look()");
    assert_eq!(page.value_of(&format!("qsize {qid}")), 2, "the processes are not affected");
    back_to_live(page);
}

/// The page also shows nodes without a common supervisor. A click ends one. When it is started again elsewhere, the
/// page finds it.
fn nodes_that_others_have_started_are_shown_and_crashed(page: &Page) {
    let mut servers = ServedCluster::start_by_hand("elsewhere", 3);
    attached(page, &servers);
    recorder_is_there(page);
    let qid = page.value_of("create_queue 7");
    page.value_of(&format!("push {qid} 1"));
    let leader = page.leader_within(10.0);
    page.crash(leader);
    let place = usize::from(leader) - 1;
    eventually(20.0, "its process has ended", || servers.nodes[place].ended());
    let next = page.other_leader_within(30.0, leader);
    page.value_of(&format!("push {qid} 2"));
    // The page finds it by itself.
    servers.nodes[place] = servers.node(leader);
    wait_until(30.0, "it follows", || page.status().node(leader).commit_index == page.status().node(next).commit_index);
    is_judged_safe(page);
    assert_eq!(page.pop_all(qid), [1, 2]);
}

/// There can be more server processes than Workers. Each is then a dot without links, and a click crashes it as usual.
fn sixteen_nodes_are_dots(page: &Page) {
    let servers = ServedCluster::start("many", 16);
    attached(page, &servers);
    recorder_is_there(page);
    let drawn =
        "return [document.querySelectorAll('.dot [data-node]').length, document.querySelectorAll('.link').length]";
    assert_eq!(page.eval(drawn), serde_json::json!([16, 0]));
    page.crash(16);
    let qid = page.value_of("create_queue 7");
    page.value_of(&format!("push {qid} 1"));
    is_judged_safe(page);
}

#[test]
fn the_simple_layout_replays_what_processes_did() {
    drive("?start=none", |page| {
        let servers = ServedCluster::start("replays", 3);
        page.load(&format!("{}?view=simple", servers.address));
        page.wait();
        page.leader_within(30.0);
        page.eval("await ftqueue.timings()");
        set_pace(page, "quick");
        // The processes elect a leader at full speed. The replay begins by itself, and shows how.
        page.eval(
            "window.replayed = new Set();
             const note = () => {
               if (document.querySelector('.pace-state').textContent === 'A replay') replayed.add(document.querySelector('.headline b').textContent);
             };
             new MutationObserver(note).observe(document.querySelector('#page'), { characterData: true, childList: true, subtree: true });",
        );
        page.click(".node.leader");
        says(page, ".story", "becomes leader");
        wait_until(30.0, "the election in a replay", || {
            let is_shown = "return [...replayed].some((headline) => headline.startsWith('No leader'))";
            page.eval(is_shown) == true
        });
        wait_until(30.0, "the present", || !is_slow(page));
        assert!(page.eval("return await ftqueue.past()").is_null());
    });
}

/// Only a browser shows that it sends and obeys the headers.
#[test]
fn settings_from_another_site_wait_for_a_click() {
    let servers = ServedCluster::start("other-site", 1);
    drive("?nodes=1&start=none", |page| {
        page.eval(&format!(
            "setTimeout(() => location.href = '{}?election_min=1000&election_max=2000#top')",
            servers.address
        ));
        let shows = |condition: &str| {
            wait_until(20.0, condition, || {
                page.try_eval(&format!("return {condition}")).is_ok_and(|holds| holds == true)
            });
        };
        shows("document.querySelector('#apply') !== null && !window.ftqueue");
        page.click("#apply");
        shows("!!window.ftqueue && location.search.includes('election_min=1000')");
        page.leader_within(30.0);
    });
}
