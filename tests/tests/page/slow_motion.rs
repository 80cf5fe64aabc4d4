//! Slow motion and the story, as a person meets them. These tests do not use `window.ftqueue` while time is slowed,
//! because a script's call ends slow motion.

use tests::{Page, Site, drive, drive_patiently, eventually, wait_until};

use crate::learning::{says, says_in_passing};
use crate::simple_layout::first_screen;

/// The longest time for a consequence in slow motion, in seconds.
const SECONDS_MAX: f64 = 60.0;
const SIMPLE: &str = "?view=simple";

pub(crate) fn is_slow(page: &Page) -> bool {
    page.eval("return !document.querySelector('[data-do=slow-skip]').hidden") == true
}

/// Chooses a pace: `on` for reading, `quick`, or `off` for full speed.
pub(crate) fn set_pace(page: &Page, pace: &str) {
    page.click(&format!("[data-do=pace] [value={pace}]"));
}

/// Waits until the newest episode has this heading and has ended. Returns its sentences.
#[track_caller]
pub(crate) fn story_of(page: &Page, heading: &str) -> String {
    eventually(SECONDS_MAX, heading, || {
        let told = page.eval(&format!(
            "const episode = [...document.querySelectorAll('.episode')].findLast((it) => it.querySelector('h4').innerText);
             const is_over = document.querySelector('[data-do=slow-skip]').hidden && document.querySelector(':is(.pace, .of-tour) button.next:not([hidden])');
             if (!is_over || !episode?.querySelector('h4').innerText.includes({heading:?})) return null;
             return [...episode.querySelectorAll('li span')].map((it) => it.textContent);"
        ));
        let sentences: Vec<String> = serde_json::from_value(told).ok()?;
        let further_wins = sentences.iter().filter(|it| it.contains("becomes leader")).skip(1).count();
        let is_surprise = |it: &&String| {
            [
                "the votes may split",
                "Nobody has won yet",
                " refuses: ",
                " goes back",
                "has other entries there",
                "overwrites",
                "says no to",
                "wanted to lead",
                "is done",
            ]
            .iter()
            .any(|words| it.contains(words))
        };
        assert!(sentences.len() <= 6 + sentences.iter().filter(is_surprise).count() + further_wins, "{sentences:?}");
        (!sentences.is_empty()).then(|| sentences.join(" "))
    })
}

/// Returns the numbers of the nodes with this role.
pub(crate) fn nodes(page: &Page, role: &str) -> Vec<u8> {
    let found =
        page.eval(&format!("return [...document.querySelectorAll('.node.{role}')].map((it) => +it.dataset.node)"));
    serde_json::from_value(found).unwrap()
}

fn node(id: u8) -> String {
    format!("[data-node=\"{id}\"]")
}

/// Waits until a node shows these items in its copy of the queue.
#[track_caller]
pub(crate) fn has_items(page: &Page, id: u8, items: &str) {
    let script = format!(
        "return [...document.querySelectorAll('[data-copy=\"{id}\"] .own-queue i')].map((it) => it.textContent).join(' ')"
    );
    wait_until(SECONDS_MAX, &format!("{items} on node {id}"), || page.eval(&script) == items);
}

/// Collects the words that the ring draws from now on, in `window.words`.
fn collect_words(page: &Page) {
    page.eval(
        "const ring = document.querySelector('.ring-stage canvas').getContext('2d');
         window.words = new Set();
         ring.fillText = (word, ...place) => { words.add(word); CanvasRenderingContext2D.prototype.fillText.call(ring, word, ...place); };",
    );
}

fn has_drawn(page: &Page, word: &str) -> bool {
    page.eval(&format!("return words.has({word:?})")) == true
}

/// Pushes, crashes the leader, crashes the next one in the middle of a push, loses the majority and brings it back.
///
/// With `reads`, the first two episodes have the pace of a reader. On a busy machine the nodes can elect another leader
/// between two steps, so each step finds its node by the role.
fn first_visit(page: &Page, reads: bool, press: &dyn Fn(&str)) {
    first_screen(page);
    if !reads {
        set_pace(page, "quick");
    }
    press("[data-do=push]");
    let story = story_of(page, "42");
    assert!(story.contains("42 joins the queue"), "{story}");

    page.eval(
        "window.said = [];
         const note = () => said.push(['.sentence p', '.sentence mark', '.seat.lit .node', '.log-row.lit b'].map((it) => document.querySelector(it)?.textContent ?? ''));
         new MutationObserver(() => setTimeout(note)).observe(document.querySelector('.sentence'), { childList: true, characterData: true, subtree: true });",
    );
    press(".node.leader");
    let story = story_of(page, "You crashed the leader");
    let first = nodes(page, "crashed")[0];
    let mut wins = (1..=5).map(|id| (id, format!("Node {id} gets 3 of 5 votes")));
    let (second, won) = wins.find(|(_, won)| story.contains(won)).expect(&story);
    wait_until(10.0, "the winner in the ring, or a later election", || {
        let is_replaced = page.text(".episode:last-of-type").contains("wins the election");
        nodes(page, "leader") == [second] || is_replaced
    });
    assert!(story.ends_with("Nothing is lost: 42 is on four nodes."), "{story}");
    if reads {
        // Each sentence has stood below the ring, with its node lit in all three places.
        let mut said: Vec<[String; 4]> = serde_json::from_value(page.eval("return said")).unwrap();
        said.dedup_by(|next, before| next[0] == before[0]);
        let texts: Vec<&str> = said.iter().map(|[text, ..]| text.as_str()).collect();
        assert!(texts.join(" ").contains(&story), "{texts:?}");
        let [_, name, ring, log] = said.iter().find(|[text, ..]| text.contains(&won)).unwrap();
        assert_eq!([name, ring, log], [&format!("Node {second}"), &second.to_string(), &second.to_string()]);
        set_pace(page, "quick");
    }

    wait_until(10.0, "the last sentence in sight", || {
        let is_in_sight =
            "const bottom = (selector) => document.querySelector(selector).getBoundingClientRect().bottom;
                           return bottom('.episode.current li:last-child') <= bottom('.story-log') + 1";
        page.eval(is_in_sight) == true
    });

    // Time stands as soon as the leader shows the entry, so the crash comes before the commit on any machine.
    page.eval(
        "const watch = new MutationObserver(() => {
           if (document.querySelector('.log-row.leads .entries')?.lastElementChild?.textContent !== '17') return;
           watch.disconnect();
           document.querySelector('[data-do=slow-pause]').click();
         });
         watch.observe(document.querySelector('.log-rows'), { childList: true, subtree: true });",
    );
    // A busy machine can draw no frame for longer than a push takes.
    page.eval(
        "const request = requestAnimationFrame;
         document.querySelector('[data-do=push]').addEventListener('click', () => {
           window.requestAnimationFrame = (draw) => setTimeout(() => (window.requestAnimationFrame = request)(draw), 2500);
         }, { once: true, capture: true });",
    );
    press("[data-do=push]");
    says(page, "[data-do=slow-pause]", "Go on");
    has_items(page, nodes(page, "leader")[0], "42");
    press(".node.leader");
    press("[data-do=slow-pause]");
    let story = story_of(page, "You crashed the leader");
    let endings = ["Your client resent 17", "already had 17", "lacked 17", "“push 17” is done"];
    assert!(
        endings.iter().any(|ending| story.contains(ending))
            && story.contains("Nothing is lost: 42 and 17 are on three nodes"),
        "{story}"
    );
    // A crashed node has its log, but no queue.
    has_items(page, first, "");
    let log = page.text(&format!(".down[data-copy='{first}'] .entries"));
    // The table folds early entries where later ones take its width, as on a phone.
    let is_folded = page.eval("return innerWidth < 900") == true && log.starts_with('+');
    assert!(log.contains("42") || is_folded, "{log}");

    let crashed = nodes(page, "crashed");
    press(".node.follower");
    let third =
        eventually(10.0, "a third crash", || nodes(page, "crashed").into_iter().find(|id| !crashed.contains(id)));
    assert!(story_of(page, &format!("Node {third}")).contains("no majority"));
    says(page, ".headline", "No majority");

    press(&node(first));
    story_of(page, &format!("Node {first}"));
    has_items(page, first, "42 17");
    assert_eq!(page.pop_all(1), [42, 17]);
}

#[test]
fn a_first_visit_by_mouse() {
    drive_patiently(&Site::built(), SIMPLE, |page| first_visit(page, true, &|selector| page.click(selector)));
}

#[test]
fn a_first_visit_by_keyboard() {
    const TAB: &str = "\u{e004}";
    const ENTER: &str = "\u{e007}";
    drive(SIMPLE, |page| {
        first_visit(page, false, &|selector| {
            // Tab leaves the page after its last control, so the way leads back if the target is earlier.
            let way = format!(
                "const target = document.querySelector({selector:?});
                 if (!target) return null;
                 if (target === document.activeElement) return 'there';
                 return document.activeElement.compareDocumentPosition(target) & Node.DOCUMENT_POSITION_FOLLOWING ? 'on' : 'back';"
            );
            eventually(SECONDS_MAX, selector, || {
                match page.eval(&way).as_str() {
                    Some("there") => return Some(()),
                    Some("on") => page.press(TAB),
                    Some(_) => page.press_with_shift(TAB),
                    None => {}
                }
                None
            });
            page.press(ENTER);
        });
    });
}

#[test]
fn a_first_visit_by_touch() {
    drive_patiently(&Site::built(), SIMPLE, |page| {
        page.become_phone();
        first_visit(page, false, &|selector| page.tap(selector));
    });
}

#[test]
fn slow_motion_gives_way_to_people_and_scripts() {
    drive(SIMPLE, |page| {
        first_screen(page);
        page.value_of("create_queue 7");
        // Pushes, and stops time as soon as it is slow.
        let push_and_pause = || {
            page.eval(
                "document.querySelector('[data-do=push]').click();
                 document.querySelector('[data-do=slow-pause]').click();",
            );
            says(page, "[data-do=slow-pause]", "Go on");
            wait_until(10.0, "slow motion", || is_slow(page));
        };
        let ends = |what: &str| wait_until(10.0, what, || !is_slow(page));
        has_items(page, 1, "");
        wait_until(10.0, "the queue", || page.eval("return document.querySelector('[data-do=pop]').disabled") == false);

        push_and_pause();
        page.click("[data-do=slow-skip]");
        ends("Skip");
        has_items(page, 1, "42");

        // A script's call ends it before the script has its answer.
        let after_call = page.eval(
            "document.querySelector('[data-do=push]').click();
             const { virtual_ms, wall_ms } = await ftqueue.submit('push 1 1');
             return virtual_ms / wall_ms;",
        );
        assert!(after_call.as_f64().unwrap() > 0.25, "time ran at {after_call} times");
        ends("a script");

        push_and_pause();
        set_pace(page, "off");
        ends("full speed");
        let stays_fast = |page: &Page| {
            page.eval(
                "document.querySelector('[data-do=push]').click();
                 for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame);",
            );
            assert!(!is_slow(page));
            story_of(page, "You pushed");
        };
        stays_fast(page);
        page.reload();
        wait_until(10.0, "the queue", || page.eval("return document.querySelector('[data-do=pop]').disabled") == false);
        stays_fast(page);
        set_pace(page, "on");
        page.go("?view=simple&speed=1");
        first_screen(page);
        stays_fast(page);
    });
}

#[test]
fn reduced_motion_gets_a_still_for_each_wave_of_messages_also_in_a_replay() {
    drive(SIMPLE, |page| {
        page.reduce_motion();
        first_screen(page);
        set_pace(page, "quick");
        page.value_of("create_queue 7");
        has_items(page, 1, "");
        let stills = || {
            // Each still has words, and nothing is drawn between two of them.
            let next = "const next = document.querySelector('[data-do=slow-pause]'), drawn = [...words];
                if (!next.matches('.next') || drawn.length === 0) return null;
                if (!words.has('committed')) next.click();
                words.clear();
                return drawn;";
            let mut seen: Vec<String> = Vec::new();
            while !seen.iter().any(|word| word == "committed") {
                let still = || serde_json::from_value::<Vec<String>>(page.eval(next)).ok();
                for word in eventually(SECONDS_MAX, &format!("a still after {seen:?}"), still) {
                    if !seen.contains(&word) {
                        seen.push(word);
                    }
                }
                assert_eq!(page.text("[data-do=slow-pause]"), "Next");
            }
            assert_eq!(seen, ["store 42", "stored", "committed"]);
            page.click("[data-do=slow-skip]");
            story_of(page, "42");
        };
        wait_until(10.0, "the queue", || page.eval("return document.querySelector('[data-do=pop]').disabled") == false);
        collect_words(page);
        // The page stands still right after the click, as on a busy machine.
        page.eval(
            "document.querySelector('[data-do=push]').click();
             setTimeout(() => { for (const until = performance.now() + 900; performance.now() < until; ); });",
        );
        stills();
        page.eval("words.clear()");
        page.click_text(".episode-titles button", "push 42");
        says(page, ".pace-state", "A replay");
        stills();
        assert!(page.eval("return await ftqueue.past()").is_null());
    });
}

#[test]
fn a_click_on_an_episode_replays_it_and_returns_to_the_present() {
    drive(SIMPLE, |page| {
        first_screen(page);
        set_pace(page, "quick");
        page.eval("await ftqueue.timings()");
        collect_words(page);
        says_in_passing(page, ".pace-state", "A replay", || page.click(".episode-titles button"));
        wait_until(SECONDS_MAX, "the end of the replay", || !is_slow(page));
        assert!(!has_drawn(page, "pre-vote?") && !has_drawn(page, "would vote"));
        for word in ["vote for me?", "yes"] {
            assert!(has_drawn(page, word), "{word} is not among {}", page.eval("return [...words]"));
        }
        assert!(page.eval("return await ftqueue.past()").is_null());

        // An action during a replay goes to the real cluster.
        page.eval(
            "document.querySelector('.episode-titles button').click(); document.querySelector('[data-do=slow-pause]').click()",
        );
        says(page, ".pace-state", "A replay");
        let follower = page.follower();
        page.click(&node(follower));
        story_of(page, &format!("You crashed Node {follower}"));
        // The replay shows the node alive, so a click on it must not start it.
        page.eval(
            "document.querySelector('.episode-titles button').click(); document.querySelector('[data-do=slow-pause]').click()",
        );
        page.find(&format!("{}:not(.crashed)", node(follower)));
        page.click(&node(follower));
        wait_until(10.0, "the present", || page.eval("return await ftqueue.past()").is_null());
        assert_eq!(page.status().node(follower).role, "crashed");
        page.choose(follower, "Add node");
        story_of(page, "You added Node 6");
    });
}

#[test]
fn a_reader_pauses_turns_by_sentence_and_goes_on_after_a_replay() {
    drive(SIMPLE, |page| {
        first_screen(page);
        page.value_of("create_queue 7");
        page.eval("await ftqueue.timings()");
        let shows = |text: &str| says(page, ".sentence", text);
        let stands = || says(page, ".pace-state", "Time stands still");
        // The button keeps the focus of the click, and the space bar still pauses.
        page.click(".node.follower");
        story_of(page, "You crashed");
        page.press(" ");
        stands();
        assert_eq!(nodes(page, "crashed").len(), 1);

        page.click("[data-do=push]");
        // Each step lets time run until the next sentence, and stops it again.
        let step = "for (let frame = 0; frame < 3; frame++) {
              await new Promise(requestAnimationFrame);
              if (!document.querySelector('[data-do=slow-pause].next')) return false;
            }
            if (document.querySelector('.sentence').innerText.includes('It is committed.')) return true;
            document.querySelector('[data-do=next-sentence]').click();";
        wait_until(SECONDS_MAX, "the commit", || page.eval(step) == true);
        assert_eq!(page.text(".sentence .word"), "committed");
        // The last two sentences of the crash have one instant.
        for text in ["stores 42", "are a majority", "has crashed", "The new queue"] {
            page.click("[data-do=previous-sentence]");
            shows(text);
        }
        page.click("[data-do=next-sentence]");
        shows("has crashed");
        wait_until(10.0, "the crash in the ring", || nodes(page, "crashed").len() == 1);
        page.click("[data-do=back-to-now]");
        shows("It is committed.");

        // A replay of the open episode ends at the present, which is still paused and slow.
        set_pace(page, "quick");
        says_in_passing(page, ".pace-state", "A replay", || page.click_text(".episode-titles button", "push 42"));
        stands();
        assert!(is_slow(page));
        page.click("[data-do=slow-pause]");
        assert!(story_of(page, "42").ends_with("42 joins the queue on four nodes."));

        // A step beyond the last sentence keeps the pause.
        page.click("[data-do=slow-pause]");
        page.click("[data-do=push]");
        shows("17");
        let step = "if (document.querySelector('[data-do=slow-skip]').hidden) return true;
            if (document.querySelector('[data-do=slow-pause].next')) document.querySelector('[data-do=next-sentence]').click();";
        wait_until(SECONDS_MAX, "the end of the push", || page.eval(step) == true);
        stands();
        page.click("[data-do=slow-pause]");

        // The button has the next suggestion before the second click.
        set_pace(page, "off");
        says(page, "[data-do=suggestion]", "Push 8 items");
        page.click("[data-do=pop]");
        story_of(page, "take the first item");
        page.double_click("[data-do=suggestion]");
        story_of(page, "You started");
        assert_eq!(page.status().up().count(), 5);
    });
}

#[test]
fn a_branch_plays_with_its_story_and_leaves_the_live_cluster_alone() {
    drive(&format!("{SIMPLE}&nodes=3"), |page| {
        first_screen(page);
        set_pace(page, "quick");
        page.eval("await ftqueue.timings()");
        let ring = || page.eval("return document.querySelector('.ring-stage').offsetHeight");
        let height = ring();
        page.click(".episode [data-at]");
        says(page, ".pace-state", "An earlier instant");
        says_in_passing(page, "[data-do=slow-pause]", "Pause", || page.click(".node.leader"));
        says(page, ".pace-state", "Branch: what would have happened");
        assert_eq!(ring(), height);
        assert!(story_of(page, "You crashed the leader").contains("has crashed"));
        says(page, "[data-do=slow-pause]", "Replay");
        assert!(page.text(".episode-titles").contains("crashes"));
        // The branch has no queue yet.
        page.click("[data-do=push]");
        assert!(story_of(page, "You pushed 42").ends_with("42 joins the queue on two nodes."));

        page.click("[data-do=back-to-now]");
        wait_until(10.0, "the live cluster", || {
            nodes(page, "crashed").is_empty() && !page.text(".story-log").contains("You crashed")
        });
    });
}

#[test]
fn the_items_of_the_last_visit_are_named_and_a_person_starts_over() {
    drive(&format!("{SIMPLE}&nodes=3"), |page| {
        first_screen(page);
        page.value_of("create_queue 7");
        page.eval("await ftqueue.submit('push 1 42')");
        has_items(page, 1, "42");
        assert_eq!(page.eval("return document.querySelector('.last-visit').hidden"), true);
        page.reload();
        page.click("[data-do=start-over]");
        page.eval("window.isOld = true");
        page.click("#start-over-dialog .danger");
        eventually(20.0, "the new page", || {
            page.try_eval("return !window.isOld && !!window.ftqueue").ok().filter(|is_new| *is_new == true)
        });
        page.leader_within(20.0);
        assert_eq!(page.value_of("create_queue 7"), 1);
    });
}

#[test]
fn a_node_misses_ten_pushes_and_a_slow_network_is_told_also_after_a_reload() {
    drive(&format!("{SIMPLE}&nodes=3"), |page| {
        first_screen(page);
        set_pace(page, "quick");
        page.click(".node.follower");
        says(page, "[data-do=suggestion]", "Push 10 items");
        page.click("[data-do=suggestion]");
        story_of(page, "You pushed 36");
        let crashed = nodes(page, "crashed")[0];
        page.click(&node(crashed));
        story_of(page, "You started");
        says(page, &format!("[data-copy='{crashed}'] .own-queue"), "36");

        // The settings are those of the live cluster, whichever instant is shown.
        page.click("[data-do=previous-sentence]");
        says(page, ".pace-state", "An earlier instant");
        page.click(".gear");
        page.click_text("#settings-dialog button", "Very slow");
        page.click_text("#settings-dialog button", "Close");
        page.click("[data-do=back-to-now]");
        let story = story_of(page, "You changed the network");
        assert!(story.starts_with("Messages now take 1600 to"), "{story}");
        page.reload();
        says(page, ".sentence", "but the timeout is 300 ms.");
        says(page, ".last-visit", "The queue returns with a leader.");
        page.click("[data-do=suggestion]");
        says(page, ".story-log", "The timeout is now");
    });
}

#[test]
fn quick_pushes_join_the_queue_in_the_order_of_the_clicks() {
    // With so much jitter, independent calls overtake each other.
    drive(&format!("{SIMPLE}&nodes=3&jitter=20"), |page| {
        first_screen(page);
        set_pace(page, "quick");
        // A typed item creates the queue, as Push does.
        page.type_into(".cmd input", "push 1000\u{e007}");
        story_of(page, "1000");
        for _ in 0..8 {
            page.click("[data-do=push]");
        }
        story_of(page, "You pushed 61");
        page.type_into(".cmd input", "create_queue 2\u{e007}");
        story_of(page, "new queue");
        says(page, ".results", "queue 2 is new, and 2 is its label");
        page.click(".queue-box [value='1']");
        page.resize(360, 640);
        says(page, ".queue-items", "1000");
        let is_cut =
            "return [...document.querySelectorAll('.queue-items i')].some((it) => it.scrollWidth > it.clientWidth)";
        assert_eq!(page.eval(is_cut), false);
        page.resize(1440, 900);
        page.type_into(".cmd input", "pop\u{e007}");
        assert!(story_of(page, "the first item").contains("You get 1000."));
        page.click("[data-do=size]");
        says(page, ".results", "8 items");
        page.click("[data-do=new-queue]");
        says(page, ".results", "queue 3");
        page.eval("for (const _ of [1, 2]) document.querySelector('[data-do=new-queue]').click()");
        says(page, ".results", "queue 5");
        // These clicks are meant for the new queue, which has no id yet.
        page.eval("for (const it of ['new-queue', 'push', 'push', 'pop', 'size']) document.querySelector(`[data-do=${it}]`).click()");
        says(page, ".results", "1 item");
        assert_eq!(page.pop_all(6), [36]);
        assert_eq!(page.pop_all(1), [42, 17, 19, 58, 23, 88, 31, 61]);
    });
}

#[test]
fn push_creates_a_queue_again_when_all_disks_were_wiped() {
    drive("?view=simple&nodes=1", |page| {
        first_screen(page);
        set_pace(page, "off");
        page.click("[data-do=push]");
        has_items(page, 1, "42");
        page.right_click(&node(1));
        page.unfold_card(1);
        page.press_on_card("Wipe disk…");
        page.click_text("dialog[open] button", "Wipe disk");
        story_of(page, "You wiped");
        // This fails while its disk is still being wiped.
        eventually(10.0, "a start", || page.try_eval("await ftqueue.restart(1)").ok());
        page.leader_within(10.0);
        page.click("[data-do=push]");
        has_items(page, 1, "17");
    });
}

#[test]
fn an_idle_page_draws_no_frames_and_still_tells_an_election() {
    // With these timers, a busy machine causes no warning and no election.
    drive(&format!("{SIMPLE}&election_min=600&election_max=900"), |page| {
        first_screen(page);
        set_pace(page, "quick");
        page.eval("await ftqueue.timings()");
        let frames = "let frames = 0;
            const request = window.requestAnimationFrame;
            window.requestAnimationFrame = (draw) => (frames++, request(draw));
            const until = (await ftqueue.status()).at_us + 1e6;
            while ((await ftqueue.status()).at_us < until) await new Promise((later) => setTimeout(later, 100));
            window.requestAnimationFrame = request;
            return frames;";
        wait_until(SECONDS_MAX, "a second without a frame", || page.eval(frames) == 0);
        page.eval("document.querySelector('.node.leader').click()");
        let story = story_of(page, "You crashed the leader");
        assert!(story.contains("becomes leader"), "{story}");
    });
}

#[test]
fn the_workbench_is_not_slowed_and_keeps_the_last_consequence_in_view() {
    drive("", |page| {
        let leader = page.leader_within(10.0);
        page.eval("await ftqueue.timings()");
        let follows = || page.eval("return document.querySelector('[data-do=follow]').ariaPressed") == "true";
        wait_until(10.0, "the timeline follows", follows);
        page.click(&node(leader));
        assert!(!is_slow(page));
        wait_until(20.0, "the timeline stays at the election", || !follows());
        // While time runs, it would follow for less than a second, which can lie between two frames.
        page.set_time_running(false);
        assert!(!follows());
        page.click(&node(leader));
        wait_until(10.0, "the timeline shows the next action", follows);
    });
}
