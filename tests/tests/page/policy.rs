//! The site's security policy: the page works under it, and it stops foreign code.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpListener};

use serde_json::{Value, json};
use tests::{Page, Site, drive, drive_patiently, drive_site, wait_until};

use crate::shared_page::IDLE;
use crate::site::a_part_that_does_not_come_is_asked_for_once;
use crate::time::{back_to_now, look, makes_link, now_us, opens, presses, says};

/// Collects every violation of the policy, in the document and in all Workers.
const HEARS: &str = "(() => {
    const hearer = new BroadcastChannel('tests-policy');
    if (self.document) {
        self.broken = [];
        hearer.onmessage = ({ data }) => self.broken.push(data);
    }
    (self.document ?? self).addEventListener('securitypolicyviolation', ({ effectiveDirective, blockedURI, sample, lineNumber }) => {
        const what = `${self.name || 'page'}: ${effectiveDirective} ${blockedURI} ${sample} line ${lineNumber}`;
        if (self.document && !self.broken.includes(what)) self.broken.push(what);
        if (!self.document) hearer.postMessage(what);
    });
})();";

/// Violates the policy in every Worker when the page asks for it.
const BREAKS: &str = "new BroadcastChannel('tests-break').onmessage = () => {
    try { self.setTimeout('1'); } catch {}
    try { self.eval('1'); } catch {}
};";

fn broken(page: &Page) -> Vec<String> {
    serde_json::from_value(page.eval("return window.broken")).expect("a list of texts")
}

/// Starts a branch by clicking a node in the past.
fn begins_a_branch(page: &Page) {
    page.eval("document.querySelector('[data-node]').click()");
    page.branch_within(20.0);
}

#[test]
fn nothing_that_the_page_does_is_against_its_policy() {
    let in_workers = format!("{HEARS}\n{BREAKS}");
    let scripts = [("start.js", HEARS), ("worker.js", &in_workers), ("recorder-worker.js", &in_workers)];
    drive_site(&Site::with_scripts("policy", &scripts), "?nodes=3", |page| {
        let leader = page.leader_within(20.0);
        page.value_of("create_queue 7");
        page.value_of("push 1 42");
        page.crash(leader);
        page.other_leader_within(20.0, leader);
        page.restart(leader);
        page.recorder_within(20.0);
        page.click_named("Help");
        page.click_text("#help-dialog button", "Close");
        page.click_text(".top button", "Settings");
        page.click_text("#settings-dialog button", "Close");
        page.choose(leader, "Isolate");
        page.open_card(leader);
        wait_until(5.0, "the card", || !page.text("#inside .durable").is_empty());
        look(page, now_us(page) - 300_000);
        says(page, "note", "here");
        begins_a_branch(page);
        makes_link(page);
        presses(page, "show 0");
        back_to_now(page);
        page.value_of("push 1 43");
        assert_eq!(broken(page), [""; 0]);
        // The listeners work: in the page, in the nodes' Workers and in the recorder's.
        page.eval(
            "document.querySelector('#page').setAttribute('style', 'color: red');
             new BroadcastChannel('tests-break').postMessage('');",
        );
        wait_until(10.0, "the violations are reported", || {
            let broken = broken(page);
            let by = |who: &str| broken.iter().any(|what| what.starts_with(who));
            by("page: style-src") && by("Node 1: ") && by("recorder: ")
        });
    });
}

/// Text that gets into the page is never run as code.
#[test]
fn a_script_that_is_put_into_the_page_does_not_run() {
    const MARKUP: &str = "<img src=x onerror=ran()><b>bold</b>";
    drive("?nodes=3", |page| {
        page.leader_within(20.0);
        page.recorder_within(20.0);
        let tried = page.eval(
            "window.runs = 0;
             window.ran = () => { window.runs += 1; };
             const tries = {
               script: () => {
                 const script = document.createElement('script');
                 script.append('ran()');
                 document.body.append(script);
               },
               handler: () => {
                 const image = document.createElement('img');
                 image.setAttribute('onerror', 'ran()');
                 image.src = 'no-such-image';
                 document.body.append(image);
                 return new Promise((done) => image.addEventListener('error', done));
               },
               address: () => {
                 const link = Object.assign(document.createElement('a'), { href: 'javascript:ran()' });
                 document.body.append(link);
                 link.click();
               },
               other: () => new Promise((done) => {
                 const script = document.createElement('script');
                 for (const end of ['load', 'error']) script.addEventListener(end, done);
                 script.src = 'data:text/javascript,ran()';
                 document.body.append(script);
               }),
             };
             const refused = [];
             for (const [name, attempt] of Object.entries(tries)) {
               try { await attempt(); } catch { refused.push(name); }
             }
             await new Promise((done) => setTimeout(done, 0));
             return window.runs;",
        );
        assert_eq!(tried, 0);
        // Names that a person gives, as texts with markup.
        opens(page, MARKUP, b"hello, this is text");
        page.shows_within(10.0, ".notices", MARKUP);
        look(page, now_us(page) - 100_000);
        says(page, "note", MARKUP);
        page.shows_within(10.0, ".notes", MARKUP);
        begins_a_branch(page);
        says(page, "name", MARKUP);
        page.shows_within(10.0, ".runs", MARKUP);
        let made = page
            .eval("return [document.querySelectorAll('#page img, .notes b, .runs b, .notices b').length, window.runs]");
        assert_eq!(made, json!([0, 0]));
    });
}

#[test]
fn a_page_that_cannot_start_says_why() {
    drive_patiently(&Site::built(), IDLE, |page| {
        a_part_that_does_not_come_is_asked_for_once(page);
        a_page_whose_first_script_is_missing_says_so(page);
    });
}

/// If the script that starts the page is missing, the document itself says so, without any script.
fn a_page_whose_first_script_is_missing_says_so(page: &Page) {
    let site = Site::without("no-start", "start.js");
    page.load(&site.address());
    let said = || page.text("#starting");
    assert!(said().contains("being started"), "{}", said());
    wait_until(15.0, "advice", || said().contains("reload the page"));
    assert_eq!(page.eval("return typeof ftqueue"), Value::from("undefined"));
}

/// Serves one document without the site's policy, which would allow no frame in it. Returns its address.
pub(crate) fn serve_text(document: String) -> String {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("a port is free");
    let port = listener.local_addr().expect("it has an address").port();
    let length = document.len();
    let answer = format!(
        "HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{document}"
    );
    answer_all(listener, answer);
    format!("http://127.0.0.1:{port}/")
}

/// Gives every request to this listener the same answer of HTTP.
pub(crate) fn answer_all(listener: TcpListener, answer: String) {
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let answer = answer.clone();
            // Browsers open connections without using them. These must not block the others.
            std::thread::spawn(move || {
                // Errors do not matter.
                let _ = stream.read(&mut [0; 4096]);
                let _ = stream.write_all(answer.as_bytes());
            });
        }
    });
}
