//! The folded page: what its first screen has, when it is shown, and that it fits every window.

use serde_json::Value;
use tests::{Page, as_first_visitor, drive, eventually, wait_until};

use crate::geometry::{go_to_sentence, open_lesson, sentences};
use crate::learning::{says, says_in_passing};

const SIZES: [(u32, u32); 7] =
    [(1920, 1080), (1440, 900), (1366, 650), (1024, 768), (844, 340), (380, 800), (360, 640)];

/// Defines `texts`: each visible text with its element and its lines, and `controls`.
const VISIBLE: &str = "
    const isSeen = (element) => element.checkVisibility({ visibilityProperty: true }) && !element.closest('.sr-only, .episode:not(.current)');
    const texts = [];
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    for (let node; node = walker.nextNode();) {
      const range = new Range();
      range.selectNode(node);
      const lines = [...range.getClientRects()].filter((box) => box.width > 0);
      if (node.data.trim() && lines.length && isSeen(node.parentElement)) texts.push({ text: node.data, element: node.parentElement, lines });
    }
    const controls = [...document.querySelectorAll('button, input, select, textarea, summary, a[href], [role=slider], [tabindex=\"0\"]')].filter(isSeen);";

/// The unfolded parts of the workbench.
pub(crate) const EVERYTHING: &str = "queue logs timeline tools";

fn layout(page: &Page) -> Value {
    page.eval("return document.documentElement.dataset.unfolded")
}

/// Waits until the first screen is whole.
pub(crate) fn first_screen(page: &Page) {
    wait_until(20.0, "the first election in the story", || !page.text(".story-log").is_empty());
}

/// Returns the texts that are smaller than 14 pixels or, in the sentence, 20, stand outside of their panel, or touch a text or a node.
pub(crate) fn flaws(page: &Page) -> Vec<String> {
    let flaws = page.eval(&format!(
        "for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame);
         for (const animation of document.getAnimations()) animation.finish();
         {VISIBLE}
         const flaws = [];
         const touch = (a, b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1 && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > a.height / 3;
         const scrolls = (it) => it.element.closest('.story-log, .timeline-body, .lesson-body, .card-body, .rule-rows, .rules > .change-verdict, .gallery, .results, .run-calls')
           || it.lines[0].bottom > (it.element.closest('.log-rows')?.getBoundingClientRect().bottom ?? Infinity);
         const fixed = texts.filter((it) => !scrolls(it));
         for (const it of texts) if (parseFloat(getComputedStyle(it.element).fontSize) < (it.element.closest('.sentence') ? 20 : 14)) flaws.push(`small: ${{it.text}}`);
         for (const it of fixed) {{
           const frame = (it.element.closest('.stage-foot, .log-table, .commands, .story, .panel') ?? document.body).getBoundingClientRect();
           if (it.lines.some((box) => box.left < frame.left || box.right > frame.right || box.top < frame.top - 2 || box.bottom > frame.bottom + 2)) flaws.push(`cut: ${{it.text}}`);
           for (const other of fixed) if (other !== it && it.lines.some((a) => other.lines.some((b) => touch(a, b)))) flaws.push(`${{it.text}} touches ${{other.text}}`);
           for (const node of document.querySelectorAll('.node')) {{
             const {{ left, top, width }} = node.getBoundingClientRect(), [x, y] = [left + width / 2, top + width / 2];
             const away = (box) => Math.hypot(Math.max(box.left - x, 0, x - box.right), Math.max(box.top - y, 0, y - box.bottom));
             if (it.element.closest('.seat') !== node.parentElement && it.lines.some((box) => away(box) < width / 2)) flaws.push(`${{it.text}} touches node ${{node.dataset.node}}`);
           }}
         }}
         if (document.documentElement.scrollWidth > innerWidth) flaws.push('the page scrolls sideways');
         return flaws;"
    ));
    serde_json::from_value(flaws).unwrap()
}

#[test]
fn the_first_screen_is_calm_and_the_workbench_is_one_click_away() {
    as_first_visitor(|| {
        drive("", |page| {
            page.resize(1440, 900);
            first_screen(page);
            assert_eq!(layout(page), "");
            // The canvases add the numbers of five lanes, and "now".
            let counts = page.eval(&format!(
                "{VISIBLE}
                 const words = [...texts.map((it) => it.text), ...controls.map((it) => it.placeholder ?? '')].join(' ').trim().split(/\\s+/);
                 return [controls.map((it) => it.ariaLabel ?? it.innerText), words.length + 6, controls.filter((it) => it.matches('.next')).map((it) => it.innerText)];"
            ));
            assert!(counts[0].as_array().unwrap().len() <= 25, "{}", counts[0]);
            assert!(counts[1].as_u64().unwrap() <= 85, "{} words", counts[1]);
            assert_eq!(counts[2], serde_json::json!(["Push 42"]));
            assert_eq!(flaws(page), [""; 0]);
            for (name, role) in [
                ("Command", "input"),
                ("Timeline", "[role=slider]"),
                ("Results", "[role=log]"),
                ("What happens", "[role=log]"),
            ] {
                let seen = format!(
                    "return [...document.querySelectorAll('{role}[aria-label={name:?}]')].map((it) => it.checkVisibility())"
                );
                assert_eq!(page.eval(&seen), serde_json::json!([true]), "{name}");
            }
            // The page has created nothing by itself.
            assert_eq!(page.value_of("create_queue 7"), 1);

            // Unfolding keeps the instant.
            page.click(".episode [data-at]");
            let instant = || page.eval("return (await ftqueue.past())?.at_us");
            let shown = eventually(20.0, "the instant of the sentence", || instant().as_u64());
            page.click("[data-do=layout]");
            says(page, ".mode", "Past");
            assert_eq!(instant(), shown);

            page.reload();
            assert_eq!(layout(page), EVERYTHING);
            page.go("?view=simple");
            assert_eq!(layout(page), "");
            page.go("");
            assert_eq!(layout(page), EVERYTHING);
            page.click("[data-do=layout]");

            // A link and a single panel show the workbench, but do not change the choice.
            page.eval("document.querySelector('[data-do=\"make link\"]').click()");
            let link =
                eventually(20.0, "a link", || page.eval("return location.hash || null").as_str().map(str::to_owned));
            for (query, expected) in
                [("?embed=logs", EVERYTHING), (&link, EVERYTHING), ("?nodes=3#open=saved-run", ""), ("?nodes=1", "")]
            {
                page.go(query);
                assert_eq!(layout(page), expected, "{query}");
            }
        });
    });
}

#[test]
fn each_panel_unfolds_by_itself_and_a_long_log_can_be_read_to_its_beginning() {
    as_first_visitor(|| {
        drive("?speed=1", |page| {
            first_screen(page);
            page.value_of("create_queue 7");
            page.eval("for (let item = 101; item <= 120; item++) await ftqueue.submit(`push 1 ${item}`)");
            page.resize(390, 844);
            says(page, ".log-rows", "120");
            crate::fitting::is_whole(page, ".node, .sentence, [data-do=push], .log-rows b");
            page.resize(1440, 900);

            page.click(".entries .earlier");
            says(page, ".log-row.terms", "match");
            assert_eq!(layout(page), "logs");
            page.type_into(".log-slider input", char::from(thirtyfour::Key::Home).to_string());
            says(page, ".log-rows", "create 7");
            page.click(".log-slider button");
            says(page, ".log-rows .entries", "120");
            says(page, ".log-rows .log-row:not(.leads) .progress", &(page.status().commit_index + 1).to_string());

            page.click(".queue-box .more");
            says(page, ".queues", "110");
            page.click("[data-fold=timeline]");
            says(page, ".verdicts", "safe");
            page.find("[data-do=layout][aria-pressed=true]");
            page.click("[data-fold=queue]");
            page.reload();
            assert_eq!(layout(page), "logs timeline tools");

            // Earlier releases stored the name of a layout.
            page.eval("localStorage.removeItem('ftqueue-unfolded'); localStorage['ftqueue-view'] = 'workbench'");
            page.reload();
            assert_eq!(layout(page), EVERYTHING);
        });
    });
}

#[test]
fn nothing_is_small_cut_or_in_the_way_at_any_size() {
    for (nodes, language) in [(1, "de"), (5, "en"), (5, "de"), (6, "de"), (9, "de"), (15, "en")] {
        // Long timers keep fifteen nodes calm on a busy machine.
        let timers = "election_min=600&election_max=900&heartbeat=200";
        drive(&format!("?view=simple&nodes={nodes}&lang={language}&{timers}"), |page| {
            // The first two nodes are next to the headline and to each other's texts.
            if page.leader_within(20.0) != 1 {
                page.eval("await ftqueue.makeLeader(1)");
            }
            for command in ["create_queue 7", "push 1 42 7 19", "push 1 -9223372036854775808", "push 1 5", "push 1 23"]
            {
                page.value_of(command);
            }
            if nodes > 1 {
                page.crash(2);
            }
            first_screen(page);
            says(page, ".queue-items", "23");
            page.find(if nodes > 1 { ".node.crashed" } else { ".node.leader" });
            for (width, height) in SIZES {
                page.resize(width, height);
                let what = format!("{nodes} nodes, {language}, {width} px");
                // The table folds and *You* move in the page's next frames, which can come after a pause.
                let ring = "document.querySelector('.ring-stage canvas')";
                let is_drawn = format!("return Math.abs({ring}.width - {ring}.clientWidth * devicePixelRatio) <= 2");
                wait_until(10.0, &what, || page.eval(&is_drawn) == true);
                let fits = "return [...document.querySelectorAll('.side [data-copy] .entries')].every((it) => it.scrollWidth <= it.clientWidth)";
                wait_until(10.0, &what, || page.eval(fits) == true);
                assert_eq!(flaws(page), [""; 0], "{what}");
                let out_of_view = page.eval(
                        "scrollTo(0, 0);
                         const all = [...document.querySelectorAll('.node, .sentence, [data-do=push]')];
                         return all.filter((it) => { const box = it.getBoundingClientRect(); return !box.width || box.bottom > innerHeight; }).length;",
                    );
                assert_eq!(out_of_view, 0, "{what}");
                assert_eq!(page.eval("return document.querySelectorAll('.side [data-copy]').length"), nodes);
                let top = |name: &str| page.eval(&format!("return document.querySelector('.top > .{name}').offsetTop"));
                assert_eq!(top("layout-button"), top("learn"), "the top line wraps: {what}");
            }
        });
    }
}

#[test]
fn a_step_ends_with_the_sentence_of_its_instant() {
    drive("?nodes=1", |page| {
        for (lesson, sentence) in
            [("five-copies", "42 joins the queue"), ("when-the-leader-fails", "42 joins the queue")]
        {
            open_lesson(page, &format!("view=simple&learn={lesson}"));
            go_to_sentence(page, sentences(page).len() - 1);
            says(page, ".sentence", sentence);
        }
    });
}

/// Walks through the steps of the open lesson.
struct Walk<'a> {
    page: &'a Page,
    /// The rectangles of the panels and of the button *Next* in the first step.
    rectangles: Value,
}

impl Walk<'_> {
    fn begin<'a>(page: &'a Page, title: &str) -> Walk<'a> {
        says(page, ".lesson-head", title);
        page.find("[data-needs~=lesson]");
        let rectangles = Walk::rectangles(page);
        Walk { page, rectangles }
    }

    fn rectangles(page: &Page) -> Value {
        page.eval(
            "const parts = ['.ring-stage', '.lesson', '[data-do=lesson-next]', '.commands', '.log-table', '.timeline'];
             return parts.map((it) => { const box = document.querySelector(it).getBoundingClientRect(); return [it, box.x, box.y + scrollY, box.width, box.height]; });",
        )
    }

    /// Waits for a step, and checks that it has moved nothing and has large letters.
    #[track_caller]
    fn check(&self, step: &str) {
        let page = self.page;
        says(page, ".lesson-head", step);
        assert_eq!(flaws(page), [""; 0], "{step}");
        assert_eq!(Walk::rectangles(page), self.rectangles, "{step}");
        let seen = "return ['.sentence', '.log-table', '.episodes', '.story'].map((it) => document.querySelector(it).checkVisibility())";
        assert_eq!(page.eval(seen), serde_json::json!([true, true, true, false]), "{step}");
        let sizes = format!(
            "{VISIBLE} return texts.filter((it) => it.element.closest('.lesson-body') && parseFloat(getComputedStyle(it.element).fontSize) < 16).map((it) => it.text)"
        );
        assert_eq!(page.eval(&sizes), serde_json::json!([]), "{step}");
    }

    #[track_caller]
    fn press(&self, label: &str) {
        says(self.page, "[data-do=lesson-next]", label);
        self.page.click("[data-do=lesson-next]");
    }

    /// Waits until the step has reached its instant.
    #[track_caller]
    fn stands(&self) {
        says(self.page, "[data-do=slow-pause]", "Replay");
    }
}

#[test]
fn a_lesson_is_told_on_the_stage_and_nothing_jumps_between_its_steps() {
    drive("?view=simple&learn=five-copies", |page| {
        page.resize(1440, 900);
        let walk = Walk::begin(page, "Five copies");
        let is_seen = |selector: &str| {
            page.eval(&format!(
                "return document.querySelector({selector:?}).checkVisibility({{ visibilityProperty: true }})"
            )) == true
        };
        for (title, nodes) in [("One computer", 1), ("It crashes", 1), ("Five computers", 5)] {
            page.shows_within(90.0, ".sentence[data-prompt]", title);
            assert_eq!(page.names(".node[data-node]").len(), nodes);
            assert!(!is_seen(".log-rows") && !is_seen(".episodes canvas") && !is_seen(".node-term"));
            walk.press("Next");
        }
        says(page, ".lesson-body", "Which node notes it first?");
        says(page, ".sentence", "What do you predict?");
        walk.check("4 of 8");
        assert!(is_seen(".log-rows"));
        // This step hides the timeline, but a person can unfold it.
        let timeline_has_push =
            || page.eval("return document.querySelector('.episode-titles').textContent.includes('17')") == true;
        assert!(!timeline_has_push(), "the timeline answers the question");
        says_in_passing(page, ".sentence", "stores 17", || walk.press("Show answer"));
        walk.stands();
        page.find(".seat.lit .node.leader");
        page.find(".log-row.leads .entries .lit");
        wait_until(30.0, "the push on the timeline", timeline_has_push);
        walk.check("4 of 8");
        page.click("[data-do=previous-sentence]");
        says(page, "[data-do=slow-pause]", "Go on");
        page.click("[data-do=pace] [value=off]");
        for (step, asks) in [("5 of 8", true), ("6 of 8", false), ("7 of 8", true), ("8 of 8", false)] {
            walk.press("Next");
            says(page, ".lesson-head", step);
            if asks {
                walk.press("Show answer");
                page.find(".lesson-body .reply");
            }
            if step != "8 of 8" {
                walk.stands();
            }
            walk.check(step);
        }
        // An answer of the live cluster stands below its queue in a task, but not below the queue of the lesson's run.
        page.find(".lesson .goal");
        // The task can appear before the stage leaves the lesson's run, which hides all earlier answers.
        wait_until(10.0, "the live cluster", || {
            page.eval("return !!document.querySelector('.mode [data-do=rewind]')") == true
        });
        page.value_of("create_queue 7");
        says(page, ".results", "7 is its label");
        page.click("[data-do=lesson-back]");
        says(page, ".lesson-head", "7 of 8");
        wait_until(10.0, "no answer of the live cluster", || {
            page.eval("return document.querySelectorAll('.res-line').length") == 0
        });

        page.resize(1366, 650);
        page.go("?view=simple&learn=when-the-leader-fails");
        let walk = Walk::begin(page, "When the leader fails");
        // The text waits while the story tells its step.
        walk.stands();
        page.click("[data-do=pace] [value=on]");
        page.click("[data-do=slow-pause]");
        page.find("[data-do=slow-skip]:not([hidden])");
        assert_eq!(page.eval("return document.querySelector('.lesson .caption').checkVisibility()"), false);
        walk.press("Show the text");
        walk.press("Next");
        says(page, ".lesson-body", "Which node");
        page.click("[data-do=pace] [value=off]");
        walk.stands();
        walk.check("2 of 5");
        // The picture answers the question: the shortest timer runs out first.
        let first = eventually(10.0, "four timers", || {
            page.eval(
                "const timers = [...document.querySelectorAll('.seat')].map((seat) => [parseInt(seat.querySelector('.node-caption b').innerText.replace('timer:', '')), +seat.querySelector('.node').dataset.node]);
                 const running = timers.filter(([ms]) => ms > 0).sort(([one], [other]) => one - other);
                 return running.length === 4 ? running[0][1] : null;",
            )
            .as_u64()
        });
        page.click(&format!("[data-node=\"{first}\"]"));
        says(page, ".answers .right", &format!("Node {first}"));
        walk.press("Next");
        walk.press("Show answer");
        page.find(".lesson-body .reply");
        walk.stands();
        walk.check("3 of 5");
        walk.press("Next");
        says(page, ".sentence", "Move along the timeline");
        walk.check("4 of 5");
        let offer = page.text(".answers button");
        page.click(".episodes canvas");
        wait_until(10.0, "another instant", || page.text(".answers button") != offer);
        walk.press("Show answer");
        walk.press("Next");
        page.find(".lesson .goal");
        walk.check("5 of 5");
        page.click("[data-do=pace] [value=on]");
        says_in_passing(page, ".sentence", "has crashed", || page.click(".node.leader"));
        assert_eq!(Walk::rectangles(page), walk.rectangles);
        page.resize(360, 640);
        assert!(!flaws(page).iter().any(|flaw| flaw.starts_with("small")));
    });
}
