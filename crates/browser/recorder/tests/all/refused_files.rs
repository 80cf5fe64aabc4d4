//! Files that are no runs, or that this build cannot read.

use test_kit::page::{Page, notices, shown};

#[test]
fn a_notice_names_the_file_and_what_is_wrong_with_it() {
    let mut page = Page::after(1);
    for (name, bytes, says) in [
        ("notes.txt", &b"hello, this is text"[..], "not a run of FTQueue"),
        ("half.ftqr", b"FTQR\x02\x00\x00\x00\x00\x00\x01\x02", "damaged"),
        ("older.ftqr", b"FTQR\x01\x00\x00\x00\x00\x01\x02", "an earlier version"),
        ("newer.ftqr", b"FTQR\xff\x06c0ffee\x00", "build c0ffee"),
        ("half.ftq", b"ftqrun\r\n\x02\x00\x00\x00\x00\x01", "cannot be opened"),
    ] {
        page.open(name, bytes.to_vec());
        let said = page.frame();
        let [notice] = notices(&said)[..] else { panic!("{said:?}") };
        assert!(notice.contains(name) && notice.contains(says), "{notice}");
        assert_eq!(shown(&said), None, "the present is shown as before");
    }
}
