//! Files as people save them, and files that are too large or no logs.

use readers::{FILES_MAX, Files, Problem};

use crate::{leaders, run_of, sample, texts, try_read};

/// Returns a member of a gzip file with a name in its head. Readers here ignore its checksum.
fn gzip(text: &str) -> Vec<u8> {
    let packed = miniz_oxide::deflate::compress_to_vec(text.as_bytes(), 6);
    [&b"\x1f\x8b\x08\x08\0\0\0\0\0\x03n1.log\0"[..], &packed, &[0; 8]].concat()
}

#[test]
fn each_way_of_saving_gives_the_same_run() {
    let ways: [fn(&str) -> Vec<u8>; 10] = [
        |text| text.replace('\n', "\r\n").into(),
        |text| text.replace('\n', "\r\r\n").into(),
        |text| text.replace('\n', "\r").into(),
        |text| format!("\u{feff}{text}").into(),
        |text| format!("\u{feff}{}", text.replace('\n', "\r\n")).encode_utf16().flat_map(u16::to_le_bytes).collect(),
        |text| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_be_bytes).collect(),
        |text| text.replace(" became ", " \x1b[1;31mbecame\x1b[0m ").into(),
        |text| [&[0; 5_000][..], text.as_bytes(), b"\xff\xfe no text"].concat(),
        gzip,
        |text| [gzip(&text[..100]), gzip(&text[100..])].concat(),
    ];
    for folder in ["etcd-3.4-plain", "course"] {
        let files = texts(&sample(folder));
        let expected = try_read(&files, None).unwrap().runs;
        for (number, way) in ways.iter().enumerate() {
            let saved = files
                .iter()
                .map(|(name, text)| (name, if name.ends_with(".log") { way(text) } else { text.clone().into() }));
            let runs = try_read(&saved.collect::<Vec<_>>(), None).unwrap().runs;
            assert_eq!(runs.last().unwrap().events, expected.last().unwrap().events, "{folder}, way {number}");
        }
    }
}

#[test]
fn what_cannot_be_read_is_named_and_the_rest_is_read() {
    let mut files: Vec<_> =
        texts(&sample("etcd-json")).into_iter().map(|(name, text)| (name, text.into_bytes())).collect();
    let cut = gzip(&"a line of another program\n".repeat(999));
    files.extend([
        ("copy.log".to_owned(), files[0].1.clone()),
        ("logs.zip".to_owned(), b"PK\x03\x04....".to_vec()),
        ("member.db".to_owned(), [1, 2, 3, 0, 4].repeat(100)),
        ("cut.gz".to_owned(), cut[..cut.len() / 2].to_vec()),
    ]);
    assert_eq!(leaders(&run_of(&files)), "2 n3, 3 n2");
    let notices = try_read(&files, None).unwrap().notices.join("\n");
    for said in
        ["“copy.log” is the same", "“logs.zip” is an archive", "“member.db” is not a text", "“cut.gz” is cut off"]
    {
        assert!(notices.contains(said), "{said} is not in {notices}");
    }
}

#[test]
fn other_texts_are_not_taken_for_logs() {
    let prose = "The leader of term 3 became leader at once.\nA follower is now the candidate.\n";
    let web = "127.0.0.1 - - [05/May/2025:10:00:00 +0000] \"GET / HTTP/1.1\" 200 512\n";
    for text in ["", "\n\n", "hello", prose, web, "{\"version\":\"1.0\",\"name\":\"x\"}\n"] {
        assert!(try_read(&[("file", text)], None).unwrap().runs.is_empty(), "{text}");
    }
}

#[test]
fn a_bundle_has_the_files_and_their_patterns() {
    let mut files = Files::default();
    files.add("a.log", b"one\ntwo".to_vec()).unwrap();
    let (bundle, mut again) = (files.bundle(Some("leader: one")), Files::default());
    again.add("link", bundle.clone()).unwrap();
    assert_eq!((again.all[0].line(2), again.patterns.as_deref()), (Some("two"), Some("leader: one")));
    assert_eq!(again.add("link", bundle[..bundle.len() - 6].to_vec()), Err(Problem::Damaged("link".to_owned())));
    assert_eq!(again.add("link", b"FTQL\x02".to_vec()), Err(Problem::Version("link".to_owned(), 2)));
}

#[test]
fn limits_refuse_and_a_reading_can_be_cancelled() {
    assert_eq!(Files::check_size(FILES_MAX + 1, 0), Err(Problem::TooManyFiles(FILES_MAX)));
    assert!(Files::check_size(1, 1 << 30).unwrap_err().to_string().contains("300 MB"));
    let nodes: String = (0..20_000).map(|id| format!("raft: {id:016x} became follower at term 1\n")).collect();
    assert!(try_read(&[("many", &nodes)], None).unwrap_err().to_string().contains("more than 128 nodes"));
    let mut files = Files::default();
    files.add("long", "raft: 1 became follower at term 1\n".repeat(20_000).into()).unwrap();
    assert_eq!(readers::read(&files, None, |done| done < 0.5).unwrap_err(), Problem::Cancelled);
}
