//! The addresses of links, and their warnings.

use translation::link::{LENGTH_WITHOUT_WARNING, Link, Target};

const SITE: &str = "https://example.org/ftqueue/";

/// Returns each kind of link for a chat, with this content.
fn for_chats(content: &str) -> [Target<'_>; 5] {
    [
        Target::Passage(content),
        Target::Run(content),
        Target::Lesson(content),
        Target::TypedLogs(content),
        Target::RaftLogs(content),
    ]
}

#[test]
fn a_link_has_its_content_and_nothing_of_the_senders_address() {
    for own in ["", "?", "#", "?lang=de&cluster=x", "#run=OLD", "?learn=a#what-if=O?LD"] {
        for (target, wanted) in [
            (Target::Passage("episode=AB"), "#episode=AB"),
            (Target::Passage("what-if=AB"), "#what-if=AB"),
            (Target::Run("A-_B"), "#run=A-_B"),
            (Target::Lesson("AB"), "#lesson=AB"),
            (Target::LessonFrame("AB"), "?embed=lesson#lesson=AB"),
            (Target::RaftLogs("AB"), "#raft-logs=AB"),
            (Target::TypedLogs("S1: 1 2 4\nS2: 1\n"), "#logs=S1:1+2+4;S2:1"),
            (Target::TypedLogs("ä&b=+;#%"), "#logs=%C3%A4%26b%3D%2B%3B%23%25"),
        ] {
            let link = Link::new(&format!("{SITE}{own}"), target);
            assert_eq!(link.address, format!("{SITE}{wanted}"));
            assert!(link.warnings.is_empty(), "{link:?}");
        }
    }
}

#[test]
fn a_frame_keeps_the_settings_but_not_the_cluster() {
    let page = format!("{SITE}?nodes=3&embed=logs&cluster=x&down=1&learn=old#run=AB");
    for (target, wanted) in [
        (Target::WholePage, "?nodes=3&learn=old#run=AB"),
        (Target::Frame(&[("embed", "cluster")]), "?nodes=3&learn=old&embed=cluster#run=AB"),
        (Target::Frame(&[("embed", "lesson"), ("learn", "a b")]), "?nodes=3&embed=lesson&learn=a+b"),
    ] {
        assert_eq!(Link::new(&page, target).address, format!("{SITE}{wanted}"));
    }
    assert_eq!(Link::new(&format!("{SITE}?embed=logs"), Target::WholePage).address, SITE);
    let code = Link::new(SITE, Target::Frame(&[("embed", "lesson"), ("learn", "star")])).frame_code(780);
    let wanted = format!(r#"src="{SITE}?embed=lesson&amp;learn=star" title="FTQueue" width="100%" height="780""#);
    assert_eq!(code, format!("<iframe {wanted}></iframe>"));
}

#[test]
fn each_link_for_a_chat_warns_above_the_same_length_and_stays_whole() {
    for count in (1_950..2_010).chain([1, 4_000, 250_000]) {
        let content = "A".repeat(count);
        for target in for_chats(&content) {
            let link = Link::new(SITE, target);
            assert!(link.address.ends_with(&content));
            let length = link.address.len();
            let wanted = format!("It has {length} characters, and some chat apps cut it off.");
            assert_eq!(link.warnings.first(), (length > LENGTH_WITHOUT_WARNING).then_some(&wanted));
        }
        assert!(Link::new(SITE, Target::LessonFrame(&content)).warnings.is_empty());
    }
}

#[test]
fn a_local_address_says_who_cannot_open_it() {
    let computer = "127.0.0.1 127.8.9.10 localhost localhost. app.localhost [::1] [::] 0.0.0.0 [::ffff:7f00:1] \
                    me:secret@localhost";
    let network = "10.0.0.1 172.16.0.1 172.31.255.255 192.168.1.20 169.254.3.4 100.64.0.1 100.127.0.1 [fd12::1] \
                   [fe80::1] [::ffff:c0a8:1] laptop laptop.local nas.lan db.internal pi.home.arpa";
    let anywhere = "example.org me.github.io 172.15.0.1 172.32.0.1 192.169.0.1 100.63.0.1 100.128.0.1 128.0.0.1 \
                    [2001:db8::1] localhost.example.org 127.0.0.1.example.org 10.example.org localhost@example.org";
    for (hosts, wanted) in
        [(computer, Some("only on this computer")), (network, Some("only in your network")), (anywhere, None)]
    {
        for host in hosts.split(' ') {
            for page in [format!("http://{host}/"), format!("https://{host}:8443/a@b/localhost?c=127.0.0.1#d")] {
                for target in for_chats("AB").into_iter().chain([Target::Frame(&[("embed", "logs")])]) {
                    let said = Link::new(&page, target).with_warnings("");
                    let is_right = wanted.map_or(said.is_empty(), |words| said.contains(words));
                    assert!(is_right, "{page}: {said}");
                }
            }
        }
    }
    assert_eq!(
        Link::new("file:///home/me/index.html", Target::Lesson("AB")).with_warnings("Copied."),
        "Copied. Other people cannot open it, because its address works only on this computer. \
         “Save as a page” makes a file that you can send instead."
    );
}
