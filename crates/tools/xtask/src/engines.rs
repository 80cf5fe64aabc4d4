//! Finds the browsers for the tests of the page, and installs missing ones.

use std::env;
use std::path::PathBuf;

use anyhow::{Result, bail};

use crate::packages;
use crate::tools::{self, find};
use site::workspace::Workspace;

/// A browser engine. The tests run one browser for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Engine {
    /// Chromium, driven by chromedriver.
    Chromium,
    /// Firefox (ESR), driven by geckodriver, which cargo builds.
    Firefox,
    /// WebKitGTK's MiniBrowser, driven by WebKitWebDriver, on a virtual screen (Xvfb).
    WebKit,
}

/// The environment variable that chooses the engine for the tests of the page.
pub const ENGINE_VARIABLE: &str = "FTQUEUE_ENGINE";

/// Debian's program and package with Chromium's headless shell.
const SHELL: &str = "chromium-headless-shell";

/// All engines.
pub const ENGINES: [Engine; 3] = [Engine::Chromium, Engine::Firefox, Engine::WebKit];

impl Engine {
    /// Returns the engine's name in commands and in [`ENGINE_VARIABLE`].
    pub fn name(self) -> &'static str {
        match self {
            Engine::Chromium => "chromium",
            Engine::Firefox => "firefox",
            Engine::WebKit => "webkit",
        }
    }

    /// Returns the engine that [`ENGINE_VARIABLE`] names, or Chromium if the variable is not set.
    ///
    /// # Panics
    /// No engine has this name.
    pub fn of_environment() -> Engine {
        let Ok(name) = env::var(ENGINE_VARIABLE) else {
            return Engine::Chromium;
        };
        Engine::named(&name)
    }

    /// Returns the engine with this name.
    ///
    /// # Panics
    /// No engine has this name.
    pub fn named(name: &str) -> Engine {
        let known = ENGINES.into_iter().find(|engine| engine.name() == name);
        known.unwrap_or_else(|| panic!("{name:?} is no engine: choose chromium, firefox or webkit"))
    }

    /// Returns the path of the browser, if it is on this machine.
    pub fn browser(self) -> Option<PathBuf> {
        let names: &[&str] = match self {
            Engine::Chromium => &[
                "chromium",
                "chromium-browser",
                "google-chrome",
                "google-chrome-stable",
                "chrome",
                "/Applications/Google Chrome.app/Contents/MacOS/Google Chrome",
                "/Applications/Chromium.app/Contents/MacOS/Chromium",
            ],
            Engine::Firefox => &[
                "firefox-esr",
                // Ubuntu's `firefox` is a script that starts the snap, but geckodriver needs the program itself.
                "/snap/firefox/current/usr/lib/firefox/firefox",
                "firefox",
                "/Applications/Firefox.app/Contents/MacOS/firefox",
            ],
            // Debian installs it outside the PATH.
            Engine::WebKit => &[
                "MiniBrowser",
                "/usr/lib/x86_64-linux-gnu/webkit2gtk-4.1/MiniBrowser",
                "/usr/lib/aarch64-linux-gnu/webkit2gtk-4.1/MiniBrowser",
            ],
        };
        names.iter().find_map(|name| find(name))
    }

    /// Returns the path of a program with this engine but without a browser's window, if there is one on this machine.
    pub fn shell(self) -> Option<PathBuf> {
        find(SHELL).filter(|_| self == Engine::Chromium)
    }

    /// Returns the name of the WebDriver program that controls the browser.
    pub fn driver(self) -> &'static str {
        match self {
            Engine::Chromium => "chromedriver",
            Engine::Firefox => "geckodriver",
            Engine::WebKit => "WebKitWebDriver",
        }
    }

    /// Installs the browser and its driver if they are missing. Returns the folders to put in front of the PATH.
    ///
    /// # Errors
    /// They are missing and cannot be installed. The message says what to do.
    pub fn ensure(self, workspace: &Workspace) -> Result<Vec<PathBuf>> {
        if !self.is_installed() {
            if !packages::can_install() {
                bail!("{} or its driver is missing; {}", self.name(), self.remedy());
            }
            packages::install(self.packages())?;
            if !self.is_installed() {
                bail!(
                    "{} or its driver is missing, although apt-get has installed {}; {}",
                    self.name(),
                    self.packages().join(" and "),
                    self.remedy()
                );
            }
        }
        match self {
            Engine::Firefox => tools::ensure_geckodriver(workspace),
            Engine::Chromium => {
                if !packages::is_ubuntu() && packages::ensure(SHELL).is_err() {
                    println!("the tests of the page will take longer without {SHELL}, which Debian has as a package");
                }
                Ok(Vec::new())
            }
            Engine::WebKit => Ok(Vec::new()),
        }
    }

    /// Returns what a person has to install before the page can be tested in this engine. Returns `None` if nothing is
    /// missing, or if [`Engine::ensure`] can install it.
    pub fn to_install(self) -> Option<String> {
        let is_available = self.is_installed() || packages::can_install();
        (!is_available).then(|| self.remedy())
    }

    fn is_installed(self) -> bool {
        let has_driver = match self {
            // Cargo builds geckodriver if it is missing.
            Engine::Firefox => true,
            Engine::Chromium => find(self.driver()).is_some(),
            Engine::WebKit => find(self.driver()).is_some() && find("Xvfb").is_some(),
        };
        has_driver && self.browser().is_some()
    }

    /// Returns the Debian packages with the browser and its driver.
    fn packages(self) -> &'static [&'static str] {
        match self {
            Engine::Chromium if packages::is_ubuntu() => &["chromium-browser", "chromium-chromedriver"],
            Engine::Firefox if packages::is_ubuntu() => &["firefox"],
            Engine::Chromium => &["chromium", "chromium-driver"],
            Engine::Firefox => &["firefox-esr"],
            Engine::WebKit => &["webkit2gtk-driver", "xvfb"],
        }
    }

    /// Returns what a person can do to install the browser and its driver, as the end of a message.
    fn remedy(self) -> String {
        if packages::is_debian() {
            return format!("run `sudo apt-get install {}`", self.packages().join(" "));
        }
        let remedy = match self {
            Engine::Chromium => {
                "install Chrome or Chromium, and put the chromedriver of the same version on the PATH: \
                 https://googlechromelabs.github.io/chrome-for-testing/ has it"
            }
            Engine::Firefox => "install Firefox",
            Engine::WebKit => "install WebKitGTK's WebDriver, its MiniBrowser, and Xvfb (only on Linux)",
        };
        remedy.to_owned()
    }
}
