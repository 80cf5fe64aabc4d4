//! Tests who can open the page of real nodes. The requests have the headers that a browser sends.

use std::fs;

use test_kit::process::{Process, serving};
use ureq::http::Response;

use crate::http::agent;
use crate::machines::Machine;

/// The whole site of these tests.
const DOCUMENT: &str = "<!doctype html><title>the page</title>";
const COMMANDS: [&str; 2] = ["page --listen 127.0.0.1:0", "cluster --port 0 --dir ."];

fn serve(machine: &Machine, line: &str) -> (Process, String) {
    fs::create_dir_all(machine.path("site")).unwrap();
    fs::write(machine.path("site/index.html"), DOCUMENT).unwrap();
    serving(&mut machine.command(&format!("{line} --site site")))
}

fn get(address: &str, (name, value): (&str, &str)) -> Response<String> {
    let request = agent().get(address).header(name, value).config().max_redirects(0).build();
    request.call().unwrap().map(|mut body| body.read_to_string().unwrap())
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn another_site_can_link_to_the_page_but_neither_frame_it_nor_choose_its_settings() {
    for line in COMMANDS {
        let [machine] = Machine::several(1);
        let (_server, address) = serve(&machine, line);
        let harmful = format!("{address}?election_min=1000&loss=100");
        for own in
            [("sec-fetch-site", "none"), ("sec-fetch-site", "same-origin"), ("referer", &address), ("accept", "*/*")]
        {
            let answer = get(&harmful, own);
            assert_eq!(answer.body(), DOCUMENT);
            assert_eq!(answer.headers()["content-security-policy"], "frame-ancestors 'self'");
        }
        for other in
            [("sec-fetch-site", "cross-site"), ("sec-fetch-site", "same-site"), ("referer", "http://127.0.0.1:1/")]
        {
            let redirect = get(&format!("{address}?theme=dark&loss=100"), other);
            let plain = address.clone() + &redirect.headers()["location"].to_str().unwrap()[1..];
            assert!(!plain.contains("loss") && get(&plain, other).body() == DOCUMENT, "{plain}");
            for harmful in [harmful.clone(), plain + "&loss=100"] {
                let question = get(&harmful, other).into_body();
                assert!(question.contains("loss=100") && !question.contains("<script"), "{question}");
            }
            assert_eq!(get(&format!("{address}index.html?loss=100"), other).status(), 403);
        }
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_token_keeps_other_programs_out() {
    let reasons = [("--token", ""), ("", "http_token = \"0123456789abcdef\"\n")];
    for (line, (flag, setting)) in COMMANDS.into_iter().flat_map(|line| reasons.map(|reason| (line, reason))) {
        let [machine] = Machine::several(1);
        let text = fs::read_to_string(machine.file()).unwrap();
        fs::write(machine.file(), format!("{setting}{text}")).unwrap();
        let (_server, printed) = serve(&machine, &format!("{line} {flag}"));
        let (address, token) = printed.split_once("?token=").unwrap();
        let first = get(&printed, ("accept", "*/*"));
        assert!(!first.headers()["location"].to_str().unwrap().contains(token));
        let cookie = first.headers()["set-cookie"].to_str().unwrap().split(';').next().unwrap();
        for path in ["", "?token=", "?token=0", "?election_min=150", "processes", "processes.js", "processes/1"] {
            let status = |cookie: &str| get(&format!("{address}{path}"), ("cookie", cookie)).status().as_u16();
            for wrong in ["a=b", &cookie[..cookie.len() - 1], &cookie.replace(token, "")] {
                assert_eq!(status(wrong), 403, "{path}");
            }
            assert_ne!(status(&format!("a=b; {cookie}")), 403, "{path}");
        }
    }
}
