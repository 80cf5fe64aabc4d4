//! The page, used as by a person and by a script.

use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde_json::Value;
use thirtyfour::common::command::{Actions, Command};
use thirtyfour::{By, WebDriver, WebElement, WindowHandle};
use tokio::runtime::Runtime;
use xtask::engines::Engine;

use crate::browser::{Driver, Manners};
use crate::eventually;
use crate::layout;
use crate::shell;
use crate::site::Site;

/// A page with its cluster. Every method waits until its effect is there, and panics if it does not appear.
#[derive(Debug)]
pub struct Page {
    runtime: Runtime,
    driver: Driver,
    browser: WebDriver,
    /// Chromium's headless shell, if it runs in place of the whole browser.
    shell: Option<PathBuf>,
    address: String,
}

/// A tab of the browser.
#[derive(Clone, Debug)]
pub struct Tab(WindowHandle);

/// The result of `ftqueue.status()`.
#[derive(Clone, Debug, Deserialize)]
pub struct Status {
    /// The name of the cluster.
    pub cluster: String,
    /// The virtual time in milliseconds.
    pub now_ms: f64,
    /// Virtual seconds per second of wall time.
    pub rate: f64,
    /// The leader.
    pub leader: Option<u8>,
    /// The term of the leader.
    pub term: u64,
    /// The highest commit index.
    pub commit_index: u64,
    /// Where the logs are: `opfs`, `memory` or `process`.
    pub storage: String,
    /// All members in ascending order.
    pub nodes: Vec<Node>,
}

/// A node in [`Status`].
#[derive(Clone, Debug, Deserialize)]
#[expect(missing_docs, reason = "each is named as in the Raft paper, or as in `node::protocol::Status`")]
pub struct Node {
    pub id: u8,
    pub role: String,
    pub term: u64,
    pub commit_index: u64,
    pub snapshot_index: u64,
    pub last_index: u64,
    pub disk_bytes: u64,
    pub boot: u32,
    pub paused: bool,
    pub isolated: bool,
    pub error: Option<String>,
    pub lacks_room: Option<String>,
    pub queues: Vec<Queue>,
}

/// A queue as a node has applied it.
#[derive(Clone, Debug, Deserialize, PartialEq)]
#[expect(missing_docs, reason = "each is named as in `node::protocol::QueueSummary`")]
pub struct Queue {
    pub label: i64,
    pub qid: u64,
    pub size: u64,
    #[serde(deserialize_with = "exact_integers")]
    pub items: Vec<i64>,
}

/// The result of `ftqueue.submit()`.
#[derive(Clone, Debug, Deserialize)]
#[expect(missing_docs, reason = "docs/reference/scripting.md describes each field")]
pub struct Outcome {
    pub ok: bool,
    pub text: String,
    pub value: Value,
    pub error: Option<String>,
    pub tries: u32,
    pub leaders: Vec<u8>,
}

impl Status {
    /// Returns one node.
    #[track_caller]
    pub fn node(&self, id: u8) -> &Node {
        self.nodes.iter().find(|node| node.id == id).unwrap_or_else(|| panic!("there is no node {id} in {self:?}"))
    }

    /// Returns the running nodes.
    pub fn up(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| node.role != "crashed")
    }
}

/// Opening and closing.
impl Page {
    pub(crate) fn open(manners: Manners, site: &Site, query: &str) -> Page {
        Page::open_at(manners, site.address(), query)
    }

    /// Starts a browser, and opens the page at an address that some other program serves.
    pub(crate) fn open_at(manners: Manners, address: String, query: &str) -> Page {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        let driver = Driver::start(Engine::of_environment());
        let shell = shell::for_this_test().filter(|_| manners == Manners::Usual);
        let browser = runtime.block_on(driver.browser(manners, shell.as_deref()));
        let page = Page { runtime, driver, browser, shell, address };
        page.go(query);
        page
    }

    /// Reports whether the browser can stay open for the next test, because it ends with this process.
    pub(crate) fn can_be_left(&self) -> bool {
        self.driver.ends_with_us()
    }

    /// Reports whether this is the kind of browser that the running test uses.
    pub(crate) fn suits_this_test(&self) -> bool {
        self.shell == shell::for_this_test()
    }

    /// Prepares the browser for the next test: one new tab, and none of the old ones.
    pub(crate) fn again(mut self, site: &Site, query: &str) -> Page {
        let before = self.runtime.block_on(self.browser.windows()).expect("windows");
        let tab = Tab(self.runtime.block_on(self.browser.new_tab()).expect("a tab"));
        for window in before {
            self.look_at(&Tab(window));
            self.close_tab(&tab);
        }
        self.runtime.block_on(self.driver.set_up(&self.browser));
        if self.engine() == Engine::Chromium {
            // Discards the console output of earlier pages.
            let _ = self.runtime.block_on(self.browser.browser_log());
        }
        self.address = site.address();
        self.go(query);
        self
    }

    /// Opens the page with this query and waits until it can be used.
    pub fn go(&self, query: &str) {
        self.load(&format!("{}{query}", self.address));
        self.wait_until_open();
    }

    /// Opens any address, without waiting for a cluster.
    pub fn load(&self, address: &str) {
        self.runtime.block_on(self.browser.goto(layout::address(address))).expect("the address is served");
    }

    /// Reloads the page as a person does.
    pub fn reload(&self) {
        if self.engine() == Engine::Firefox {
            // Firefox's driver reloads as with Shift, which bypasses the service worker.
            self.eval("window.leaves = true; setTimeout(() => location.reload(), 0);");
            eventually(20.0, "the page is left", || {
                let left = self.try_eval("return !window.leaves");
                left.ok().filter(|left| *left == true)
            });
        } else {
            self.runtime.block_on(self.browser.refresh()).expect("the page is served");
        }
        self.wait_until_open();
    }

    /// Goes back in the tab's history, without waiting for a cluster.
    pub fn back(&self) {
        self.runtime.block_on(self.browser.back()).expect("there is a page before this one");
    }

    fn wait_until_open(&self) {
        eventually(20.0, "the page opens", || {
            let open = "return typeof window.ftqueue === 'object' && !!document.querySelector('[data-node]')";
            // A document that is closing does not answer.
            self.try_eval(open).ok()?.as_bool().filter(|open| *open)
        });
    }

    /// Returns the address of the page without a query.
    pub fn address(&self) -> &str {
        &self.address
    }

    fn engine(&self) -> Engine {
        self.driver.engine()
    }

    /// Prints the state of the page, for the log of a failed test.
    pub(crate) fn say_what_is_there(&self) {
        let status = self.try_eval("return JSON.stringify(await ftqueue.status())");
        eprintln!("the page's status: {status:?}");
        let notices = self.try_eval("return document.querySelector('.notices, #starting')?.innerText");
        eprintln!("the page's notices: {notices:?}");
        let story = self.try_eval("return document.querySelector('.story-log')?.textContent");
        eprintln!("the page's story: {story:?}");
        let recorder = self.try_eval(
            "return [...document.querySelectorAll('.verdict')].map(pill => pill.innerText + ' — ' + (pill.title ?? '')).join('; ')",
        );
        eprintln!("the recorder's verdict: {recorder:?}");
        if let Ok(log) = self.runtime.block_on(self.browser.browser_log()) {
            for entry in log {
                eprintln!("console: {entry:?}");
            }
        }
        let test = std::thread::current().name().unwrap_or_default().replace("::", "-");
        let picture = std::env::temp_dir().join(format!("ftqueue-failed-{test}.png"));
        if self.runtime.block_on(self.browser.screenshot(&picture)).is_ok() {
            eprintln!("a picture of the page: {}", picture.display());
        }
    }

    pub(crate) fn close(self) {
        let Page { runtime, driver, browser, .. } = self;
        let _ = runtime.block_on(browser.quit());
        drop(driver);
    }
}

/// Scripts.
impl Page {
    /// Runs the body of an async function in the page and returns its result.
    #[track_caller]
    pub fn eval(&self, body: &str) -> Value {
        self.try_eval(body).unwrap_or_else(|error| panic!("{error}\nin: {body}"))
    }

    /// Like [`Page::eval`], but an exception becomes an error with its message.
    pub fn try_eval(&self, body: &str) -> Result<Value, String> {
        let script = format!(
            "const done = arguments[arguments.length - 1];
             (async () => {{ {body} }})().then(
               (value) => done({{ value: value === undefined ? null : value }}),
               (error) => done({{ error: String((error && error.message) || error) }}));"
        );
        let answer =
            self.runtime.block_on(self.browser.execute_async(script, Vec::new())).map_err(|error| error.to_string())?;
        match answer.json() {
            Value::Object(answer) if answer.contains_key("error") => {
                Err(answer["error"].as_str().unwrap_or_default().to_owned())
            }
            answer => Ok(answer["value"].clone()),
        }
    }

    /// Returns the cluster as the page knows it.
    #[track_caller]
    pub fn status(&self) -> Status {
        let status = self.eval("return await ftqueue.status()");
        serde_json::from_value(status.clone()).unwrap_or_else(|error| panic!("{error} in {status}"))
    }

    /// Waits until so much virtual time has passed. Returns its speed in that time, by the browser's own clock.
    #[track_caller]
    pub fn speed_during(&self, virtual_ms: f64) -> f64 {
        let clocks = || {
            let both = self.eval("return [(await ftqueue.status()).now_ms, performance.now()]");
            serde_json::from_value::<(f64, f64)>(both).expect("two times")
        };
        let (virtual_start, wall_start) = clocks();
        eventually(20.0, "virtual time passes", || {
            let (virtual_now, wall_now) = clocks();
            let passed_ms = virtual_now - virtual_start;
            (passed_ms >= virtual_ms).then(|| passed_ms / (wall_now - wall_start))
        })
    }

    /// Runs a command.
    #[track_caller]
    pub fn submit(&self, command: &str) -> Outcome {
        let outcome = self.eval(&format!("return await ftqueue.submit({command:?})"));
        serde_json::from_value(outcome.clone()).unwrap_or_else(|error| panic!("{error} in {outcome}"))
    }

    /// Runs a command that must succeed, and returns its value.
    #[track_caller]
    pub fn value_of(&self, command: &str) -> i64 {
        let outcome = self.submit(command);
        assert!(outcome.ok, "{command}: {outcome:?}");
        outcome.value.as_i64().unwrap_or_default()
    }

    /// Crashes a node.
    #[track_caller]
    pub fn crash(&self, id: u8) {
        self.eval(&format!("await ftqueue.crash({id})"));
    }

    /// Starts a node and waits until it has read its disk.
    #[track_caller]
    pub fn restart(&self, id: u8) {
        self.eval(&format!("await ftqueue.restart({id})"));
    }

    /// Waits for a leader.
    #[track_caller]
    pub fn leader_within(&self, seconds_max: f64) -> u8 {
        eventually(seconds_max, "a leader", || self.status().leader)
    }

    /// Returns a node that is a follower now.
    #[track_caller]
    pub fn follower(&self) -> u8 {
        let status = self.status();
        let follower = status.up().find(|node| node.role == "follower");
        follower.map_or_else(|| panic!("there is no follower in {status:?}"), |node| node.id)
    }

    /// Waits for another leader than `old`.
    #[track_caller]
    pub fn other_leader_within(&self, seconds_max: f64, old: u8) -> u8 {
        eventually(seconds_max, "another leader", || self.status().leader.filter(|&leader| leader != old))
    }

    /// Removes all items of a queue and returns them in order.
    #[track_caller]
    pub fn pop_all(&self, qid: i64) -> Vec<i64> {
        let popped = self.eval(&format!(
            "const items = [];
             for (;;) {{
               const outcome = await ftqueue.submit('pop {qid}');
               if (!outcome.ok) return {{ items, end: outcome.text }};
               items.push(outcome.value);
             }}"
        ));
        let end = popped["end"].as_str().unwrap_or_default().to_owned();
        assert!(end.contains("empty"), "the queue's end is an empty queue, not: {end}");
        serde_json::from_value(popped["items"].clone()).expect("items are numbers")
    }
}

/// What a person does and sees.
impl Page {
    /// Returns the element for this selector.
    #[track_caller]
    pub fn find(&self, selector: &str) -> WebElement {
        eventually(5.0, &format!("an element {selector}"), || {
            self.runtime.block_on(self.browser.find(By::Css(selector))).ok()
        })
    }

    /// Clicks the element with this accessible name.
    #[track_caller]
    pub fn click_named(&self, name: &str) {
        self.click(&format!("[aria-label={name:?}]"));
    }

    /// Presses *Go on* or *Pause*, and waits until the player offers the other.
    #[track_caller]
    pub fn set_time_running(&self, runs: bool) {
        let [before, after] = if runs { ["Go on", "Pause"] } else { ["Pause", "Go on"] };
        self.click_text("[data-do=slow-pause]", before);
        self.shows_within(5.0, "[data-do=slow-pause]", after);
    }

    /// Clicks the element for this selector.
    #[track_caller]
    pub fn click(&self, selector: &str) {
        eventually(5.0, &format!("a click on {selector}"), || {
            let element = self.find(selector);
            self.runtime.block_on(element.click()).ok()
        });
    }

    /// Double-clicks the element for this selector.
    #[track_caller]
    pub fn double_click(&self, selector: &str) {
        let clicks = self.browser.action_chain().double_click_element(&self.find(selector));
        self.runtime.block_on(clicks.perform()).expect("a double click");
    }

    /// Right-clicks the element for this selector.
    #[track_caller]
    pub fn right_click(&self, selector: &str) {
        let click = self.browser.action_chain().context_click_element(&self.find(selector));
        self.runtime.block_on(click.perform()).expect("a right-click");
    }

    /// Holds the pointer down on an element while `act` runs.
    #[track_caller]
    pub fn press_while(&self, selector: &str, act: impl FnOnce()) {
        eventually(5.0, &format!("a press on {selector}"), || {
            let element = self.find(selector);
            let press = self.browser.action_chain().click_and_hold_element(&element);
            self.runtime.block_on(press.perform()).ok()
        });
        act();
        self.runtime
            .block_on(self.browser.action_chain().release().perform())
            .expect("a pressed button can be released");
    }

    /// Clicks the element for this selector that shows this text.
    #[track_caller]
    pub fn click_text(&self, selector: &str, text: &str) {
        eventually(5.0, &format!("a click on {text:?}"), || {
            // Each question to the driver is a round trip, so a script first sorts out the elements without this text.
            let script = "const plain = (text) => text.replace(/\\s/g, '').toLowerCase();
                 const elements = [...document.querySelectorAll(arguments[0])];
                 return elements.filter((element) => plain(element.innerText ?? element.textContent).includes(plain(arguments[1])))";
            let found = self.browser.execute(script, vec![selector.into(), text.into()]);
            let found = self.runtime.block_on(found).ok()?.elements().ok()?;
            let shows = |element: &WebElement| self.runtime.block_on(element.text()).is_ok_and(|shown| shown == text);
            let wanted = found.into_iter().find(shows)?;
            self.runtime.block_on(wanted.click()).ok()
        });
    }

    /// Opens the card of a node, with all of its actions.
    #[track_caller]
    pub fn open_card(&self, node: u8) {
        self.click_named(&format!("Card of Node {node}"));
        self.unfold_card(node);
    }

    /// Waits for the card of a node, and shows all of its actions.
    #[track_caller]
    pub fn unfold_card(&self, node: u8) {
        self.shows_within(20.0, "#inside h3", &format!("Node {node},"));
        if self.eval("return document.querySelector('[data-do=more-actions]').ariaExpanded") == "false" {
            self.click("[data-do=more-actions]");
        }
    }

    /// Chooses an action on the card of a node, and closes the card.
    #[track_caller]
    pub fn choose(&self, node: u8, action: &str) {
        self.open_card(node);
        self.press_on_card(action);
    }

    /// Presses a button of the open card, and closes the card. The action may have opened a dialog above it.
    #[track_caller]
    pub fn press_on_card(&self, action: &str) {
        self.click_text("#inside .card-actions button", action);
        self.eval("document.querySelector('#inside:not([hidden]) [data-do=close-card]')?.click(); await new Promise((done) => setTimeout(done))");
    }

    /// Types into the element for this selector.
    #[track_caller]
    pub fn type_into(&self, selector: &str, keys: impl AsRef<str>) {
        let element = self.find(selector);
        self.runtime.block_on(element.send_keys(keys.as_ref())).expect("keys can be typed");
    }

    /// Presses keys where the focus is.
    #[track_caller]
    pub fn press(&self, keys: impl AsRef<str>) {
        self.runtime
            .block_on(self.browser.action_chain().send_keys(keys.as_ref()).perform())
            .expect("keys can be pressed");
    }

    /// Presses keys where the focus is, while Shift is held.
    #[track_caller]
    pub fn press_with_shift(&self, keys: &str) {
        const SHIFT: char = '\u{e008}';
        let pressed = self.browser.action_chain().key_down(SHIFT).send_keys(keys).key_up(SHIFT);
        self.runtime.block_on(pressed.perform()).expect("keys can be pressed");
    }

    /// Returns the visible text of an element.
    #[track_caller]
    pub fn text(&self, selector: &str) -> String {
        let text = self.eval(&format!("return document.querySelector({selector:?})?.innerText ?? ''"));
        text.as_str().unwrap_or_default().to_owned()
    }

    /// Does something in the page's first frame.
    #[track_caller]
    pub fn in_frame<T>(&self, act: impl FnOnce() -> T) -> T {
        self.runtime.block_on(self.browser.enter_frame(0)).expect("there is a frame");
        let result = act();
        self.runtime.block_on(self.browser.enter_default_frame()).expect("the page is there");
        result
    }

    /// Returns the accessible names of all elements for this selector.
    #[track_caller]
    pub fn names(&self, selector: &str) -> Vec<String> {
        let names = self.eval(&format!(
            "return [...document.querySelectorAll({selector:?})].map((e) => e.getAttribute('aria-label'))"
        ));
        serde_json::from_value(names).expect("every one has a name")
    }

    /// Returns the role that assistive technology sees for the element with this name.
    #[track_caller]
    pub fn role_of(&self, name: &str) -> String {
        let tree = self.command("Accessibility.getFullAXTree", serde_json::json!({}));
        let nodes = tree["nodes"].as_array().expect("the accessibility tree has nodes");
        let found = nodes.iter().find(|node| node["name"]["value"] == name && node["ignored"] != true);
        let role = found.unwrap_or_else(|| panic!("nothing is named {name}"))["role"]["value"].as_str();
        role.unwrap_or_default().to_owned()
    }

    /// Opens an address in a second tab, runs `act` there, closes it, and returns to the first tab.
    pub fn in_another_tab(&self, address: &str, act: impl FnOnce()) {
        let first = self.runtime.block_on(self.browser.window()).expect("a window");
        let second = self.runtime.block_on(self.browser.new_tab()).expect("a tab");
        self.runtime.block_on(self.browser.switch_to_window(second)).expect("the driver can switch tabs");
        self.load(address);
        act();
        self.runtime.block_on(self.browser.close_window()).expect("a tab can be closed");
        self.runtime.block_on(self.browser.switch_to_window(first)).expect("the first tab is there");
    }

    /// Returns the current tab.
    pub fn tab(&self) -> Tab {
        Tab(self.runtime.block_on(self.browser.window()).expect("a window"))
    }

    /// Opens an address in another tab and switches to it.
    pub fn open_tab(&self, address: &str) -> Tab {
        let tab = Tab(self.runtime.block_on(self.browser.new_tab()).expect("a tab"));
        self.look_at(&tab);
        self.load(address);
        tab
    }

    /// Switches to a tab.
    pub fn look_at(&self, tab: &Tab) {
        self.runtime.block_on(self.browser.switch_to_window(tab.0.clone())).expect("the driver can switch tabs");
    }

    /// Closes the current tab and switches to `next`.
    pub fn close_tab(&self, next: &Tab) {
        self.runtime.block_on(self.browser.close_window()).expect("a tab can be closed");
        self.look_at(next);
    }

    /// Opens the page in another tab and runs `script` with it, which knows it as `opened`. Then makes Chromium discard
    /// that tab, as it does when memory is short, and load it again. Switches to that tab.
    pub fn discard(&self, query: &str, script: &str) {
        // Chromium does not discard a tab that the driver knows. The driver therefore meets this tab only after it was
        // loaded again.
        self.load(&format!("{}icons/icon.svg", self.address));
        self.eval(&format!(
            "const opened = open({:?});
             while (!opened.ftqueue || !opened.document.querySelector('[data-node]')) await new Promise((next) => setTimeout(next, 50));
             {script}",
            layout::address(&format!("{}{query}", self.address)),
        ));
        let first = self.tab();
        self.command("Page.bringToFront", serde_json::json!({}));
        self.load("chrome://discards");
        // Clicks or finds an enabled link in the tab's row.
        let link = |name: &str, then: &str| {
            let link = format!(
                "const rows = document.querySelector('discards-main').shadowRoot.querySelector('discards-tab').shadowRoot.querySelectorAll('tbody tr');
                 const row = [...rows].find((row) => row.querySelector('.tab-url-cell').innerText.includes({:?}));
                 const link = [...row.querySelectorAll('[is=action-link]')].find((link) => link.textContent.trim() === {name:?});
                 if (link.hasAttribute('disabled')) return false;
                 {then}
                 return true;",
                self.address
            );
            eventually(10.0, name, || self.try_eval(&link).ok().filter(|found| *found == true));
        };
        link("[Urgent Discard]", "link.click();");
        link("[Load]", "link.click();");
        self.look_at_other_than(&first);
    }

    /// Switches to the other tab.
    fn look_at_other_than(&self, tab: &Tab) {
        let other = eventually(10.0, "another tab", || {
            let tabs = self.runtime.block_on(self.browser.windows()).ok()?;
            tabs.into_iter().find(|other| *other != tab.0)
        });
        self.look_at(&Tab(other));
    }

    /// Makes Chromium freeze the page, as after a long time in the background, or resume it.
    pub fn set_frozen(&self, frozen: bool) {
        let state = if frozen { "frozen" } else { "active" };
        self.command("Page.setWebLifecycleState", serde_json::json!({ "state": state }));
    }

    /// Waits until the page in this tab can be used.
    pub fn wait(&self) {
        self.wait_until_open();
    }

    /// Gives the page this size. Only Chromium can make it narrower than its own toolbars.
    pub fn resize(&self, width: u32, height: u32) {
        if self.engine() != Engine::Chromium {
            // WebDriver sets the size of the window with its toolbars.
            let toolbars = self.eval("return Math.max(0, outerHeight - innerHeight)");
            let height = height + toolbars.as_u64().unwrap_or_default() as u32;
            self.runtime.block_on(self.browser.set_window_rect(0, 0, width, height)).expect("a window can be resized");
            return;
        }
        let metrics = serde_json::json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        self.command("Emulation.setDeviceMetricsOverride", metrics);
    }

    /// Makes the window as small as a phone, with a touch screen.
    pub fn become_phone(&self) {
        self.resize(380, 800);
        // Firefox takes touches without being told.
        if self.engine() == Engine::Chromium {
            let touch = serde_json::json!({ "enabled": true, "maxTouchPoints": 2 });
            self.command("Emulation.setTouchEmulationEnabled", touch);
        }
    }

    /// Tells the page that a person prefers reduced motion.
    pub fn reduce_motion(&self) {
        let features = serde_json::json!([{ "name": "prefers-reduced-motion", "value": "reduce" }]);
        self.command("Emulation.setEmulatedMedia", serde_json::json!({ "features": features }));
    }

    /// Touches the middle of an element with a finger, when it is visible and nothing covers it.
    #[track_caller]
    pub fn tap(&self, selector: &str) {
        let point = eventually(20.0, &format!("{selector} under a finger"), || {
            let point = self.eval(&format!(
                "const element = document.querySelector({selector:?});
                 if (!element) return null;
                 element.scrollIntoView({{ block: 'nearest' }});
                 await new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)));
                 const box = element.getBoundingClientRect(), x = box.x + box.width / 2, y = box.y + box.height / 2;
                 return element.contains(document.elementFromPoint(x, y)) ? {{ x, y }} : null"
            ));
            point.is_object().then_some(point)
        });
        if self.engine() != Engine::Chromium {
            return self.tap_by_webdriver(&point);
        }
        for (kind, points) in [("touchStart", vec![point]), ("touchEnd", Vec::new())] {
            self.command("Input.dispatchTouchEvent", serde_json::json!({ "type": kind, "touchPoints": points }));
        }
    }

    fn tap_by_webdriver(&self, point: &Value) {
        let pixel = |axis: &str| point[axis].as_f64().expect("a place") as i64;
        let finger = serde_json::json!([{
            "type": "pointer",
            "id": "finger",
            "parameters": { "pointerType": "touch" },
            "actions": [
                { "type": "pointerMove", "x": pixel("x"), "y": pixel("y") },
                { "type": "pointerDown", "button": 0 },
                { "type": "pointerUp", "button": 0 },
            ],
        }]);
        let touched = self.browser.cmd(Command::PerformActions(Actions::from(finger)));
        self.runtime.block_on(touched).expect("the browser takes a touch");
    }

    /// Limits how many bytes the browser stores for the page; `None` restores the usual limit.
    pub fn limit_storage(&self, bytes: Option<u64>) {
        let mut limit = serde_json::json!({ "origin": self.address.trim_end_matches('/') });
        if let Some(bytes) = bytes {
            limit["quotaSize"] = bytes.into();
        }
        self.command("Storage.overrideQuotaForOrigin", limit);
    }

    /// Deletes all site data, as a person can while the page is open.
    pub fn clear_site_data(&self) {
        let all = serde_json::json!({ "origin": self.address.trim_end_matches('/'), "storageTypes": "all" });
        self.command("Storage.clearDataForOrigin", all);
    }

    /// Drags files or folders of this machine onto the page.
    pub fn drop_files(&self, paths: &[&Path]) {
        let data = serde_json::json!({ "items": [], "files": paths, "dragOperationsMask": 1 });
        for step in ["dragEnter", "dragOver", "drop"] {
            self.command(
                "Input.dispatchDragEvent",
                serde_json::json!({ "type": step, "x": 200, "y": 200, "data": data }),
            );
        }
    }

    /// Saves downloads to this folder from now on.
    pub fn download_to(&self, folder: &Path) {
        let way = serde_json::json!({ "behavior": "allow", "downloadPath": folder });
        self.command("Browser.setDownloadBehavior", way);
    }

    /// Lets every request to a network fail.
    pub fn switch_network_off(&self) {
        self.command("Network.enable", serde_json::json!({}));
        let conditions =
            serde_json::json!({ "offline": true, "latency": 0, "downloadThroughput": -1, "uploadThroughput": -1 });
        self.command("Network.emulateNetworkConditions", conditions);
    }

    /// Saves a screenshot of the page.
    pub fn picture(&self, path: &Path) {
        self.runtime.block_on(self.browser.screenshot(path)).expect("a picture can be written");
    }

    fn command(&self, name: &str, parameters: Value) -> Value {
        assert_eq!(self.engine(), Engine::Chromium, "{name} is a command of Chromium's");
        self.runtime.block_on(self.browser.cdp().send_raw(name, parameters)).expect("Chromium knows the command")
    }
}

/// Parses items: numbers, or text if a JavaScript number would round them.
fn exact_integers<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Vec<i64>, D::Error> {
    let items: Vec<Value> = serde::Deserialize::deserialize(deserializer)?;
    let exact = |item: &Value| item.as_i64().or_else(|| item.as_str()?.parse().ok());
    let wrong = || serde::de::Error::custom("an item is no integer");
    items.iter().map(|item| exact(item).ok_or_else(wrong)).collect()
}
