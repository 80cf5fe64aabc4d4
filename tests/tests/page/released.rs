//! The page opens what people stored with earlier releases, and runs scripts and addresses that were written for them.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use node::epoch_record::{COPIES_AT, EpochRecord, STANDING_FILE};
use serde_json::{Value, json};
use tests::{Page, as_first_visitor, drive, eventually, wait_until};

use crate::learning::says;
use crate::own_raft::{HEADLINE, wait_for_ways_in};
use crate::time::past;

/// What the releases stored, and programs for them. The `README.md` in the folder of each describes its files.
const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/released");
/// The releases with a link to a run, and with programs for the page; oldest first.
const RELEASES: [&str; 3] = ["e68f273", "e1f0757", "fd78344a"];
/// The later releases, which have links to episodes.
const WITH_EPISODES: [&str; 3] = ["253b8432", "a5220e04", "2bcf36b9"];
/// The latest release. It has a dare.
const LATEST: &str = "2bcf36b9";

/// The longest time until an opened page shows the effect of something, in seconds.
const SECONDS_MAX: f64 = 20.0;

/// Opens the page as people and programs did with those releases: without a layout in the address.
fn visit(query: &str, test: impl FnOnce(&Page)) {
    as_first_visitor(|| drive(query, test));
}

fn read(release: &str, name: &str) -> String {
    fs::read_to_string(Path::new(RELEASED).join(release).join(name)).unwrap()
}

fn read_json(release: &str, name: &str) -> Value {
    serde_json::from_str(&read(release, name)).unwrap()
}

/// Returns the browser's private files of a cluster, with their names.
fn private_files(release: &str) -> Vec<(String, Vec<u8>)> {
    let folder = Path::new(RELEASED).join(release).join("opfs/ftqueue/cluster-0-n5");
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let file = |path: PathBuf| (path.file_name().unwrap().to_str().unwrap().to_owned(), fs::read(path).unwrap());
    paths.map(file).collect()
}

/// Leaves the page and writes these files into the browser's private file system, as the files of a cluster that does not
/// run.
fn store(page: &Page, cluster: &str, files: &[(String, Vec<u8>)]) {
    // A document of the same site that starts no cluster.
    page.load(&format!("{}icons/icon.svg", page.address()));
    page.eval(&format!(
        "let folder = await navigator.storage.getDirectory();
         for (const name of ['ftqueue', '{cluster}']) folder = await folder.getDirectoryHandle(name, {{ create: true }});
         for (const [name, bytes] of {}) {{
           const handle = await folder.getFileHandle(name, {{ create: true }});
           const file = await handle.createWritable();
           await file.write(new Uint8Array(bytes));
           await file.close();
         }}",
        json!(files)
    ));
}

/// Writes these keys into the local storage, and marks the private files as those of this site.
fn store_keys(page: &Page, keys: &Value) {
    page.eval(&format!(
        "for (const [key, text] of Object.entries({keys})) localStorage.setItem(key, text);
         await (await navigator.storage.getDirectory()).getFileHandle('ftqueue-first%2F', {{ create: true }});"
    ));
}

/// Checks that the cluster continues from the files of [`private_files`], in which these voters had reached a term and a log index.
fn has_every_queue(page: &Page, voters: [u8; 5], (term, index): (u64, u64)) {
    page.leader_within(SECONDS_MAX);
    let answers = ["qsize 1", "top 1", "qsize 2"].map(|command| page.value_of(command));
    assert_eq!(answers, [26, 6, 2]);
    let status = page.status();
    assert_eq!(status.storage, "opfs");
    assert!(status.term >= term && status.commit_index > index, "{status:?}");
    assert_eq!(page.eval("return (await ftqueue.status()).configuration.voters"), json!(voters));
    wait_until(SECONDS_MAX, "every voter has every entry", || {
        let status = page.status();
        let has_all = |node: &tests::Node| node.error.is_none() && node.commit_index == status.commit_index;
        status.nodes.len() == usize::from(voters[4]) && voters.iter().all(|id| has_all(status.node(*id)))
    });
}

#[test]
fn the_cluster_that_a_browser_stored_with_release_e68f273_continues() {
    // Another cluster than the stored one, so that the page does not create the files itself.
    visit("?nodes=1&start=none", |page| {
        let has_every_queue = |page| has_every_queue(page, [1, 2, 3, 4, 5], (3, 42));
        let mut files = private_files("e68f273");
        store(page, "cluster-0-n5", &files);
        page.go("?nodes=5&snapshot=10");
        has_every_queue(page);

        // The address also opens a second cluster, which has an epoch record.
        let mut record = vec![0; COPIES_AT[1] as usize];
        let copy = EpochRecord::default().encode();
        record[..copy.len()].copy_from_slice(&copy);
        record.extend(copy);
        files.push((STANDING_FILE.to_owned(), record));
        store(page, "beside-1-n5", &files);
        page.go("?cluster=beside-1-n5&snapshot=10");
        assert_eq!(page.status().cluster, "beside-1-n5");
        has_every_queue(page);
    });
}

#[test]
fn the_clusters_that_a_browser_stored_with_later_releases_continue_with_their_members() {
    RELEASES.into_iter().skip(1).chain(WITH_EPISODES).for_each(continue_with_members);
}

fn continue_with_members(release: &str) {
    visit("?nodes=1&start=none", |page| {
        store(page, "cluster-0-n5", &private_files(release));
        let keys = read_json(release, "local-storage.json");
        store_keys(page, &keys);
        page.go("?snapshot=10");
        has_every_queue(page, [1, 3, 4, 5, 6], (2, 47));
        // The page may add lines, but it loses none.
        for (key, text) in keys.as_object().unwrap() {
            let stored = page.eval(&format!("return localStorage.getItem('{key}')"));
            let is_kept = |line| stored.as_str().is_some_and(|stored| stored.contains(line));
            assert!(text.as_str().unwrap().lines().all(is_kept), "{key}: {stored}");
        }
    });
}

#[test]
fn a_link_of_each_release_shows_what_it_showed() {
    RELEASES.into_iter().for_each(open_link);
}

/// `past.json` is what a script saw at the instant of the link, in the release that made it.
fn open_link(release: &str) {
    let link = read(release, "link.txt");
    let expected = &read_json(release, "past.json")["past"];
    visit(link[link.find(['?', '#']).unwrap()..].trim_end(), |page| {
        let shown = eventually(SECONDS_MAX, "the run of the link", || Some(past(page)).filter(|past| !past.is_null()));
        for field in ["at_us", "hash", "leader", "term", "commit_index"] {
            assert_eq!(shown[field], expected[field], "{field}");
        }
        let nodes = |past: &Value| past["nodes"].as_array().unwrap().clone();
        assert_eq!(nodes(&shown).len(), nodes(expected).len());
        for (node, expected) in nodes(&shown).iter().zip(nodes(expected)) {
            // These two have texts for people.
            let fields = expected.as_object().unwrap().iter();
            for (field, value) in fields.filter(|(field, _)| !["arriving", "changed"].contains(&field.as_str())) {
                assert_eq!(&node[field], value, "{release}: {field} of node {}", expected["id"]);
            }
        }
    });
}

#[test]
fn links_to_an_episode_and_a_what_if_have_their_winners() {
    WITH_EPISODES.into_iter().for_each(play_episode_and_what_if);
}

fn play_episode_and_what_if(release: &str) {
    let [episode, what_if] = ["episode-link.txt", "what-if-link.txt"].map(|name| read(release, name));
    let winners = read_json(release, "winners.json");
    visit(&format!("?nodes=1{}", what_if.trim_end()), |page| {
        let difference = format!("Node {} leads instead of Node {}.", winners["what-if"], winners["episode"]);
        let ending = crate::what_if::ending(page);
        assert!(ending.contains(&difference), "{ending}");
        page.click("[data-do=pair-close]");
        page.eval(&format!("location.hash = '{}'", episode.trim_end()));
        says(page, ".story-log", &format!("Node {} gets 3 of 5 votes and becomes leader.", winners["episode"]));
        // A notice would say that the states differ.
        assert_eq!(page.text(".notices"), "");
    });
}

#[test]
fn the_link_of_a_dare_plays_and_a_dare_that_was_won_counts_as_won() {
    let link = read(LATEST, "dare-link.txt");
    visit(&format!("?nodes=1{}", link.trim_end()), |page| {
        says(page, "#side-by-side[open]", "FTQueue shows Raft");
        page.click("#side-by-side[open] [data-do=pair-skip]");
        says(page, ".pair-ending", "With the rule, the same moves do no harm.");
        // The run without the rule has a violation. Any further notice would say that it was rebuilt differently.
        says(page, ".notices", "This guarantee is violated");
        assert_eq!(
            page.text(".notices"),
            "This guarantee is violated: A committed entry is on the disks of a majority, and stays there. The rule “require more than \
             half” (Raft §5.2) would have prevented this violation.\nThe same moves with the rule"
        );

        page.load(&format!("{}icons/icon.svg", page.address()));
        store_keys(page, &read_json(LATEST, "dare-local-storage.json"));
        page.go("?view=simple&nodes=1&learn=half-is-enough");
        says(page, ".dare-progress", "1 of 5 dares won.");
    });
}

#[test]
fn links_with_logs_of_release_fd78344a_open() {
    let [typed, files] = ["programs/typed-logs.txt", "programs/raft-logs.txt"].map(|name| read("fd78344a", name));
    visit(&format!("?nodes=1{}", typed.trim_end()), |page| {
        wait_until(SECONDS_MAX, "the given logs", || {
            let text = page.eval("return document.querySelector('#logs-text')?.value");
            text == "S1: 1 2 4\nS2: 1 2\nS3: 1"
        });
        wait_for_ways_in(page);
        page.eval(&format!("location.hash = '{}'", files.trim_end()));
        says(page, HEADLINE, "breaks the guarantee “Election Safety”");
    });
}

#[test]
fn scripts_for_each_release_run() {
    visit("?nodes=3", |page| {
        page.leader_within(SECONDS_MAX);
        for release in RELEASES {
            page.eval(&read(release, "programs/console.js"));
        }
        // The list has the names of the earlier releases, too.
        let missing = page.eval(&format!(
            "const status = await ftqueue.status();
             const now = {{ functions: ftqueue, status, node: status.nodes[0], submit: await ftqueue.submit('get_qid 7') }};
             return Object.entries({}).flatMap(([of, names]) => names.filter(name => !(name in now[of])));",
            read(LATEST, "console.json")
        ));
        assert_eq!(missing, json!([]));
    });
}

#[test]
fn addresses_for_each_release_open_with_their_settings() {
    /// Returns the settings of an address, such as `nodes=3`, that the page names in a notice because it refuses them.
    fn refused<'a>(page: &Page, address: &'a str) -> Vec<&'a str> {
        let notices = page.text(".notices");
        let settings = address.trim_start_matches('?').split('&');
        settings.filter(|setting| notices.contains(setting)).collect()
    }

    // Otherwise, this test would not notice a refusal.
    let unknown = "?nodes=1&heartbeats=50";
    visit(unknown, |page| {
        wait_until(SECONDS_MAX, "a notice", || refused(page, unknown) == ["heartbeats=50"]);

        for group in addresses_in_groups(page) {
            let mut settings = BTreeSet::new();
            for Address { query, .. } in &group {
                settings.extend(query.trim_start_matches('?').split('&'));
            }
            // That script recognizes lost messages by rising terms, which pre-vote prevents.
            if settings.contains("loss=100") {
                settings.insert("prevote=0");
            }
            page.go(&format!("?{}", Vec::from_iter(settings).join("&")));
            for Address { query, check } in &group {
                assert_eq!(refused(page, query), Vec::<&str>::new());
                wait_until(SECONDS_MAX, query, || page.eval(check) == true);
            }
        }
    });
}

/// An address of a release.
struct Address {
    query: String,
    /// A script that reports whether the settings took effect.
    check: String,
}

/// Returns the addresses of all releases. The settings of one group do not disturb each other, so one page can have them all.
fn addresses_in_groups(page: &Page) -> Vec<Vec<Address>> {
    /// Each word stands for the address that contains it. Any other address is a group of its own.
    const GROUPS: [&[&str]; 4] = [
        &["speed=0.5", "snapshot=1", "theme=light", "prevote=off", "view=simple"],
        &["record=no", "theme=dark", "embed=cluster"],
        &["theme=auto", "hall=on"],
        &["delay=100.5", "priorities=", "view=workbench"],
    ];
    let mut groups = Vec::from(GROUPS.map(|_| Vec::new()));
    for program in RELEASES.map(|release| read(release, "programs/addresses.js")) {
        let queries = page.eval(&format!("{program}\nreturn addresses.map(([address]) => address);"));
        for (place, query) in queries.as_array().unwrap().iter().enumerate() {
            let query = query.as_str().unwrap().to_owned();
            let group = GROUPS.iter().position(|words| words.iter().any(|word| query.contains(word)));
            let check = format!("{program}\nreturn await addresses[{place}][1]();");
            match group {
                Some(group) => groups[group].push(Address { query, check }),
                None => groups.push(vec![Address { query, check }]),
            }
        }
    }
    groups
}
