//! Browsers translate pages by replacing texts with new elements. The page must not be translated, because it would
//! then update texts that are no longer visible.

use tests::{Page, drive, wait_until};

use crate::opening::recorder_is_there;
use crate::time::is_judged_safe;

/// Does what Chromium's translator does, now and after every change: it moves each text that may be translated into a
/// new element.
const TRANSLATOR: &str = "
    window.errors = [];
    window.addEventListener('error', ({ message }) => window.errors.push(message));
    window.addEventListener('unhandledrejection', ({ reason }) => window.errors.push(String(reason)));
    window.translated = 0;
    const translate = () => {
      const walker = document.createTreeWalker(document.documentElement, NodeFilter.SHOW_TEXT);
      const texts = [];
      while (walker.nextNode()) texts.push(walker.currentNode);
      for (const text of texts) {
        const parent = text.parentElement;
        if (!text.data.trim() || !parent.translate || parent.closest('script, style, font')) continue;
        const outer = document.createElement('font');
        const inner = document.createElement('font');
        inner.textContent = text.data.toUpperCase();
        outer.append(inner);
        text.replaceWith(outer);
        window.translated += 1;
      }
    };
    translate();
    new MutationObserver(translate).observe(document.documentElement, { childList: true, characterData: true, subtree: true });";

fn header_names(page: &Page, leader: u8) {
    page.shows_within(10.0, "header", &format!("Node {leader} leads"));
}

#[test]
fn a_translated_page_goes_on_telling_what_is() {
    drive("?nodes=3", |page| {
        let leader = page.leader_within(10.0);
        recorder_is_there(page);
        header_names(page, leader);
        page.eval(TRANSLATOR);
        page.crash(leader);
        let next = page.other_leader_within(10.0, leader);
        header_names(page, next);
        page.restart(leader);
        // Lists that change, the past, and a branch.
        page.value_of("create_queue 7");
        page.value_of("push 1 42");
        page.click(".all-queues summary");
        page.shows_within(5.0, ".queues", "42");
        page.value_of("pop 1");
        page.shows_within(5.0, ".queues", "empty");
        page.eval("await ftqueue.look((await ftqueue.status()).now_ms - 200)");
        wait_until(10.0, "the past", || !page.eval("return await ftqueue.past()").is_null());
        page.eval("document.querySelector('[data-node]').click()");
        wait_until(10.0, "a branch", || page.eval("return (await ftqueue.past()).run").as_u64() > Some(0));
        page.eval("await ftqueue.look()");
        page.crash(next);
        page.other_leader_within(10.0, next);
        is_judged_safe(page);
        assert_eq!(page.eval("return window.errors"), serde_json::json!([]));
        let may_be = page.eval(
            "const may = [...document.querySelectorAll('*')].filter((element) => element.translate);
             return may.map((element) => element.outerHTML.slice(0, 80))",
        );
        assert_eq!(may_be, serde_json::json!([]), "the translator may change nothing");
        assert_eq!(page.eval("return window.translated"), 0);
    });
}
