//! Starts a browser with a new profile, and the driver that controls it.

use std::io::{BufRead, BufReader};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use serde_json::{Value, json};
use test_kit::process::Group;
use thirtyfour::{Capabilities, WebDriver};
use xtask::engines::Engine;

use crate::eventually;
use crate::site::UNTRUSTED_HOST;

/// The longest time for a script in the page. An operation waits while the cluster has no majority.
const SCRIPT_SECONDS_MAX: u64 = 90;

/// The folder that `tests/fonts.conf` names.
const FONTS: &str = "/usr/share/fonts/truetype/dejavu";

/// The initial size of a window.
const WINDOW: (u32, u32) = (1440, 900);

/// Returns a path for a temporary file or folder that the browser can reach, too.
///
/// It is in cargo's target folder. On Ubuntu, browsers are snaps, which do not see the system's temporary folder.
pub fn shared_path(name: &str) -> PathBuf {
    let program = std::env::current_exe().expect("the test program has a path");
    // Cargo marks its target folder with this file. How deep the program lies in it is cargo's own matter.
    let folder = program
        .ancestors()
        .find(|folder| folder.join("CACHEDIR.TAG").is_file())
        .expect("it is in a target folder")
        .join("tmp");
    std::fs::create_dir_all(&folder).expect("the target folder can be written");
    folder.join(format!("{}-{name}", std::process::id()))
}

/// A running driver. It ends with its browsers when it is dropped, or when this process ends.
#[derive(Debug)]
pub(crate) struct Driver {
    engine: Engine,
    process: Child,
    /// Its process group, which also contains its browsers.
    _group: Group,
    /// The virtual screen, for a browser that needs one.
    screen: Option<Screen>,
    address: String,
}

impl Driver {
    pub(crate) fn start(engine: Engine) -> Driver {
        let screen = (engine == Engine::WebKit).then(Screen::start);
        let mut command = Command::new(engine.driver());
        let group = Group::around(&mut command).expect("a process group can be started");
        if engine == Engine::Firefox {
            // `sudo` can pass on those of another user, and Firefox then refuses to run as root.
            command.env_remove("XDG_RUNTIME_DIR").env_remove("XAUTHORITY");
        }
        // Canvases draw with the system's font, so each further font of the machine could change the pictures.
        if Path::new(FONTS).is_dir() {
            command.env("FONTCONFIG_FILE", concat!(env!("CARGO_MANIFEST_DIR"), "/fonts.conf"));
        }
        if let Some(screen) = &screen {
            // Without these variables, it would look for another display and for the accessibility bus, which does not
            // run here.
            command
                .env("DISPLAY", &screen.name)
                .env("GDK_BACKEND", "x11")
                .env("NO_AT_BRIDGE", "1")
                .env_remove("WAYLAND_DISPLAY");
        }
        let (port, process) = match engine {
            Engine::Chromium => says_its_port(command.arg("--port=0"), "successfully on port "),
            Engine::Firefox => says_its_port(command.args(["--port", "0"]), "Listening on 127.0.0.1:"),
            Engine::WebKit => {
                let port = free_port();
                let process = command.arg(format!("--port={port}")).stdout(Stdio::null()).spawn();
                (port, process.unwrap_or_else(|error| panic!("{error}: {}", missing(engine))))
            }
        };
        eventually(10.0, "the driver listens", || TcpStream::connect((Ipv4Addr::LOCALHOST, port)).ok());
        Driver { engine, _group: group, process, screen, address: format!("http://127.0.0.1:{port}") }
    }

    pub(crate) fn engine(&self) -> Engine {
        self.engine
    }

    /// Starts a browser, or Chromium's headless `shell`.
    pub(crate) async fn browser(&self, manners: Manners, shell: Option<&Path>) -> WebDriver {
        let browser = WebDriver::new(&self.address, capabilities(self.engine, manners, shell))
            .await
            .unwrap_or_else(|error| panic!("{} starts no browser: {error}", self.engine.driver()));
        browser.set_script_timeout(Duration::from_secs(SCRIPT_SECONDS_MAX)).await.expect("a timeout can be set");
        self.set_up(&browser).await;
        browser
    }

    /// Gives the window its initial size.
    pub(crate) async fn set_up(&self, browser: &WebDriver) {
        if self.engine != Engine::Chromium {
            let (width, height) = WINDOW;
            browser.set_window_rect(0, 0, width, height).await.expect("a window has a size");
        }
    }

    /// Reports whether it ends with this process even if nothing drops it.
    pub(crate) fn ends_with_us(&self) -> bool {
        cfg!(unix) && self.screen.is_none()
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        end(&mut self.process);
        if let Some(screen) = &mut self.screen {
            end(&mut screen.process);
        }
    }
}

/// A virtual screen.
#[derive(Debug)]
struct Screen {
    process: Child,
    name: String,
}

impl Screen {
    fn start() -> Screen {
        let (width, height) = WINDOW;
        let mut process = Command::new("Xvfb")
            .args(["-displayfd", "1", "-nolisten", "tcp", "-screen", "0"])
            .arg(format!("{width}x{height}x24"))
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap_or_else(|error| panic!("{error}: {}", missing(Engine::WebKit)));
        let mut number = String::new();
        BufReader::new(process.stdout.take().expect("a pipe"))
            .read_line(&mut number)
            .expect("Xvfb says which screen it is");
        Screen { process, name: format!(":{}", number.trim()) }
    }
}

/// How the browser treats sites.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Manners {
    /// With its usual settings.
    Usual,
    /// It stores nothing, because a person has blocked all site data.
    KeepsNothing,
    /// Chromium slows the timers of a hidden page to once a minute after a few seconds, not after minutes.
    Sparing,
    /// Chromium shows no text smaller than 18 pixels.
    LargeFont,
}

fn capabilities(engine: Engine, manners: Manners, shell: Option<&Path>) -> Capabilities {
    const BLOCKED: u8 = 2;
    const ALLOWED: u8 = 1;
    const FIREFOX_ALLOWED: u8 = 5;
    const SPARING: &str = "--enable-features=IntensiveWakeUpThrottling:grace_period_seconds/5";
    let blocks = manners == Manners::KeepsNothing;
    let mut asked = match engine {
        Engine::Chromium => json!({
            "browserName": "chrome",
            "goog:chromeOptions": { "args": [
                "--headless=new",
                // Chromium refuses to use its sandbox as root, and containers run as root.
                "--no-sandbox",
                "--disable-dev-shm-usage",
                format!("--window-size={},{}", WINDOW.0, WINDOW.1),
                format!("--host-resolver-rules=MAP {UNTRUSTED_HOST} 127.0.0.1"),
                if manners == Manners::Sparing { SPARING } else { "--no-first-run" },
                // The browser's own work at its start would take processor time from the cluster.
                "--disable-background-networking",
                "--disable-component-extensions-with-background-pages",
                "--disable-component-update",
                "--disable-default-apps",
                "--disable-extensions",
                "--disable-features=PreloadTopChromeWebUI,WebUIOmniboxPopup,WebUIOmniboxAimPopup",
                "--disable-field-trial-config",
                "--disable-sync",
            ],
            // The driver turns these savings off, but a person's browser has them.
            "excludeSwitches": ["disable-background-timer-throttling", "disable-backgrounding-occluded-windows", "disable-renderer-backgrounding"],
            // Chromium's internal pages discard tabs only with this setting.
            "localState": { "internal_only_uis_enabled": true },
            "prefs": {
                // The headless shell would save downloads in the current folder.
                "download.default_directory": shared_path("downloads"),
                "profile.default_content_setting_values.cookies": if blocks { BLOCKED } else { ALLOWED },
                "webkit.webprefs.minimum_font_size": if manners == Manners::LargeFont { 18 } else { 0 },
            } },
            "goog:loggingPrefs": { "browser": "ALL" },
        }),
        Engine::Firefox => json!({
            "browserName": "firefox",
            "moz:firefoxOptions": {
                "binary": engine.browser(),
                "args": ["-headless"],
                "prefs": {
                    "network.dns.localDomains": UNTRUSTED_HOST,
                    "network.cookie.cookieBehavior": if blocks { BLOCKED } else { FIREFOX_ALLOWED },
                    // The driver lifts the finger in a second step. On a busy machine, half a second would make it a long press.
                    "ui.click_hold_context_menus.delay": 60_000,
                    // The list of downloads would open and take the focus, also from the next test's page. A page without
                    // the focus gets keys, but no `change` and no `blur`.
                    "browser.download.alwaysOpenPanel": false,
                    "browser.download.panel.shown": true,
                },
            },
        }),
        Engine::WebKit => json!({
            "browserName": "MiniBrowser",
            "webkitgtk:browserOptions": { "binary": engine.browser(), "args": ["--automation"] },
        }),
    };
    if let Some(shell) = shell {
        asked["goog:chromeOptions"]["binary"] = json!(shell);
        // A page of a test lives for seconds, so optimizing pays only for its hottest functions.
        let flags = asked["goog:chromeOptions"]["args"].as_array_mut().expect("a list");
        flags.push(json!("--js-flags=--wasm-tiering-budget=200000000"));
    }
    let Value::Object(asked) = asked else { unreachable!("an object") };
    asked.into()
}

/// The most attempts to start a driver. Chromium's driver chooses a port that is free for IPv4, and ends if another
/// program uses it for IPv6.
const DRIVER_STARTS_MAX: u32 = 10;

/// Starts a driver that chooses a port by itself, and reads the port from its output.
fn says_its_port(command: &mut Command, before_port: &str) -> (u16, Child) {
    let mut said = String::new();
    for _ in 0..DRIVER_STARTS_MAX {
        let mut process = command
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap_or_else(|error| panic!("{error}: {} is on no PATH", command.get_program().display()));
        let output = BufReader::new(process.stdout.take().expect("a pipe"));
        let mut lines = output.lines().map_while(Result::ok);
        for line in lines.by_ref() {
            let port = line.split(before_port).nth(1);
            if let Some(port) = port.and_then(|port| port.trim().trim_end_matches('.').parse().ok()) {
                // The rest of its output is read too, because a full pipe would block it.
                std::thread::spawn(move || lines.for_each(drop));
                return (port, process);
            }
            said.push_str(&line);
            said.push('\n');
        }
        end(&mut process);
    }
    panic!("the driver did not print its port: {said}");
}

fn free_port() -> u16 {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("a port is free");
    listener.local_addr().expect("it has an address").port()
}

fn missing(engine: Engine) -> String {
    format!("`cargo xtask test --only {}` installs what is missing on Debian", engine.name())
}

fn end(process: &mut Child) {
    let _ = process.kill();
    let _ = process.wait();
}
