//! Tests the web server of `cargo xtask serve` and of the tests of the page.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::time::Duration;

use site::{files, policy};
use xtask::server::{Hosted, SiteServer};

/// Returns a site whose files contain their own names. A further file lies outside of it.
fn site(name: &str) -> Hosted {
    let parent = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("server").join(name);
    let folder = parent.join("site");
    files::remove(&parent).unwrap();
    fs::create_dir_all(folder.join("next")).unwrap();
    fs::write(parent.join("outside.txt"), "outside").unwrap();
    for name in [
        "index.html",
        "next/index.html",
        "style.css",
        "page.js",
        "page.js.br",
        "page_bg.wasm",
        "lessons.json",
        "icon.svg",
        "app.webmanifest",
    ] {
        fs::write(folder.join(name), name).unwrap();
    }
    Hosted::at_root(folder)
}

fn serve(site: Hosted) -> SiteServer {
    let server = SiteServer::start(0).unwrap();
    server.serve(site);
    server
}

fn connect(server: &SiteServer) -> TcpStream {
    let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, server.port())).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    stream
}

/// Sends a request with further lines of headers, and returns the answer.
fn send(server: &SiteServer, method_and_path: &str, headers: &str) -> String {
    let mut stream = connect(server);
    let request = format!("{method_and_path} HTTP/1.1\r\nHost: 127.0.0.1\r\n{headers}Connection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    answer
}

fn get(server: &SiteServer, path: &str) -> String {
    send(server, &format!("GET {path}"), "")
}

fn status(answer: &str) -> &str {
    answer.split(' ').nth(1).unwrap()
}

fn header<'a>(answer: &'a str, name: &str) -> Option<&'a str> {
    answer.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
}

fn body(answer: &str) -> &str {
    answer.split_once("\r\n\r\n").unwrap().1
}

#[test]
fn the_server_announces_the_page_until_it_is_built() {
    let server = SiteServer::start(0).unwrap();
    assert_eq!(status(&get(&server, "/")), "503");
    server.serve(site("announces"));
    assert_eq!(body(&get(&server, "/")), "index.html");
}

#[test]
fn a_request_for_an_unfinished_file_waits_and_delays_no_other() {
    let site = Hosted { unfinished: &["recorder.js"], ..site("unfinished") };
    let file = site.folder.join("recorder.js");
    fs::write(&file, "a hal").unwrap();
    let server = serve(site);
    std::thread::scope(|scope| {
        let waiting = scope.spawn(|| get(&server, "/recorder.js?1"));
        assert_eq!(body(&get(&server, "/page.js")), "page.js");
        assert_eq!(status(&get(&server, "/favicon.ico")), "404");
        std::thread::sleep(Duration::from_millis(100));
        fs::write(&file, "the whole file").unwrap();
        server.finish();
        assert_eq!(body(&waiting.join().unwrap()), "the whole file");
    });
    assert_eq!(body(&get(&server, "/recorder.js")), "the whole file");
}

#[test]
fn a_port_that_is_in_use_is_not_shared() {
    let first = SiteServer::start(0).unwrap();
    assert_ne!(SiteServer::start(first.port()).unwrap().port(), first.port());
}

#[test]
fn every_file_has_its_type_and_the_policy_and_is_not_cached() {
    let server = serve(site("types"));
    for (path, kind) in [
        ("/", "text/html"),
        ("/?nodes=3", "text/html"),
        ("/style.css", "text/css"),
        ("/page.js?1", "text/javascript"),
        ("/page_bg.wasm", "application/wasm"),
        ("/lessons.json", "application/json"),
        ("/icon.svg", "image/svg+xml"),
        ("/app.webmanifest", "application/manifest+json"),
    ] {
        let answer = get(&server, path);
        assert_eq!(status(&answer), "200", "{path}");
        assert!(header(&answer, "content-type").unwrap().starts_with(kind), "{answer}");
        assert_eq!(header(&answer, "cache-control"), Some("no-store"));
        for (name, value) in policy::headers() {
            assert_eq!(header(&answer, name), Some(&*value));
        }
    }
}

#[test]
fn a_site_under_a_path_is_found_there_and_nowhere_else() {
    let server = serve(Hosted { path: "/some/place/".to_owned(), ..site("path") });
    assert_eq!(body(&get(&server, "/some/place/")), "index.html");
    assert_eq!(body(&get(&server, "/some/place/next/")), "next/index.html");
    for (path, with_slash) in [("/some/place", "/some/place/"), ("/some/place/next?a=1", "/some/place/next/?a=1")] {
        assert_eq!(header(&get(&server, path), "location"), Some(with_slash));
    }
    for path in ["/", "/page.js", "/some/placepage.js"] {
        assert_eq!(status(&get(&server, path)), "404", "{path}");
    }
}

#[test]
fn nothing_outside_the_folder_is_served() {
    let site = site("outside");
    let absolute = format!("/{}", site.folder.with_file_name("outside.txt").display());
    let server = serve(site);
    for path in ["/../outside.txt", "/%2e%2e/outside.txt", "/next/../../outside.txt", &absolute] {
        assert_ne!(status(&get(&server, path)), "200", "{path}");
    }
}

#[test]
fn other_requests_than_get_receive_no_file() {
    let server = serve(site("methods"));
    let head = send(&server, "HEAD /page.js", "");
    assert_eq!((header(&head, "content-length"), body(&head)), (Some("7"), ""));
    assert_eq!(status(&send(&server, "POST /page.js", "")), "405");
    assert_eq!(status(&send(&server, "nonsense", "")), "400");
}

#[test]
fn a_compressed_file_goes_only_to_browsers_that_accept_it() {
    let server = serve(site("compressed"));
    let answer = send(&server, "GET /page.js", "Accept-Encoding: gzip, deflate, br, zstd\r\n");
    assert_eq!((header(&answer, "content-encoding"), body(&answer)), (Some("br"), "page.js.br"));
    assert!(header(&answer, "content-type").unwrap().starts_with("text/javascript"));
    for (request, headers) in
        [("GET /page.js", "Accept-Encoding: gzip\r\n"), ("GET /style.css", "Accept-Encoding: br\r\n")]
    {
        let answer = send(&server, request, headers);
        assert_eq!((status(&answer), header(&answer, "content-encoding")), ("200", None));
    }
}

#[test]
fn an_immutable_file_is_cached_and_not_sent_again() {
    let server = serve(Hosted { is_immutable: true, ..site("immutable") });
    let first = get(&server, "/page.js");
    assert!(header(&first, "cache-control").unwrap().ends_with("immutable"));
    let condition = format!("If-None-Match: {}\r\n", header(&first, "etag").unwrap());
    let again = send(&server, "GET /page.js", &condition);
    assert_eq!((status(&again), body(&again)), ("304", ""));
    assert_eq!(body(&send(&server, "GET /style.css", &condition)), "style.css");
}

/// Tests of the page take the server away, as if the network were down, and may then listen on its port themselves.
#[test]
fn a_connection_stays_open_until_the_server_ends_and_frees_its_port() {
    let server = serve(site("end"));
    let port = server.port();
    let mut stream = BufReader::new(connect(&server));
    for _ in 0..2 {
        stream.get_mut().write_all(b"HEAD / HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n").unwrap();
        let lines = stream.by_ref().lines().map(Result::unwrap);
        let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
        assert_eq!(head[0], "HTTP/1.1 200 OK");
    }
    drop(server);
    assert_eq!(stream.read(&mut [0]).unwrap(), 0);
    // A program that another test starts holds a copy of the socket for a moment.
    let is_free = |_| {
        let is_free = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok();
        std::thread::sleep(Duration::from_millis(10));
        is_free
    };
    assert!((0..500).any(is_free));
}
