//! The site under test, served on this machine.

use std::collections::BTreeSet;
use std::fs;
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use site_release::weight;
use xtask::server::{Hosted, SiteServer};

use crate::slow_line::{self, Pace};

/// A name for this machine that browsers trust as little as any other host. They learn it when they start.
pub(crate) const UNTRUSTED_HOST: &str = "ftqueue.test";

/// All ports that sites have used. A new port is a new address, for which a shared browser has stored nothing.
static PORTS: Mutex<BTreeSet<u16>> = Mutex::new(BTreeSet::new());

/// The built site, at a path of its own server.
#[derive(Debug)]
pub struct Site {
    folder: PathBuf,
    host: &'static str,
    path: &'static str,
    server: std::cell::RefCell<Option<SiteServer>>,
    port: std::cell::Cell<u16>,
    is_copy: bool,
}

impl Site {
    /// Serves the built site at the root.
    pub fn built() -> Site {
        Site::under("/")
    }

    /// Serves the built site under a path.
    pub fn under(path: &'static str) -> Site {
        Site::serve(built_folder(), path, false)
    }

    /// Serves the built site as from another machine without https: no secure context.
    pub fn over_plain_http() -> Site {
        let mut site = Site::built();
        site.host = UNTRUSTED_HOST;
        site
    }

    /// Serves a copy in which every node's Worker also runs this script.
    pub fn with_worker_script(name: &str, script: &str) -> Site {
        Site::with_script("worker.js", name, script)
    }

    /// Serves a copy in which the recorder's Worker also runs this script.
    pub fn with_recorder_script(name: &str, script: &str) -> Site {
        Site::with_script("recorder-worker.js", name, script)
    }

    /// Serves a copy with additional files: pairs of a name and a text.
    pub fn with_files(name: &str, files: &[(&str, &str)]) -> Site {
        Site::changed(name, |folder| {
            for (file, text) in files {
                let path = folder.join(file);
                fs::create_dir_all(path.parent().expect("it is in the folder")).expect("a copy can be written");
                fs::write(path, text).expect("a copy can be written");
            }
        })
    }

    fn with_script(file: &str, name: &str, script: &str) -> Site {
        Site::with_scripts(name, &[(file, script)])
    }

    /// Serves a copy in which scripts of the site have something added at their ends.
    pub fn with_scripts(name: &str, scripts: &[(&str, &str)]) -> Site {
        Site::changed(name, |folder| {
            for (file, script) in scripts {
                let file = found(folder, file);
                let own = fs::read_to_string(&file).expect("the site has the script");
                fs::write(&file, format!("{own}\n{script}\n")).expect("a copy can be written");
            }
        })
    }

    /// Serves a copy without a file.
    pub fn without(name: &str, file: &str) -> Site {
        Site::changed(name, |folder| {
            fs::remove_file(found(folder, file)).expect("a copy can be changed");
        })
    }

    /// Serves a copy with a compressed version of each file, as hosts have them.
    pub fn compressed(name: &str) -> Site {
        Site::changed(name, |folder| {
            for path in site::files::list(folder).expect("the site can be read") {
                if path.ends_with(site::saved::FILE) {
                    continue;
                }
                let path = folder.join(path);
                let bytes = fs::read(&path).expect("the site has the file");
                let compressed = weight::brotli(&bytes).expect("bytes can be compressed");
                let mut name = path.into_os_string();
                name.push(".br");
                fs::write(name, compressed).expect("a copy can be written");
            }
        })
    }

    /// Serves the same files at a new address, through a slow connection.
    pub fn far_away(&self, pace: Pace) -> Site {
        let server = SiteServer::start(0).expect("a port is free");
        server.serve(Hosted { is_immutable: true, ..Hosted::at_root(self.folder.clone()) });
        let port = server.port();
        Site {
            folder: self.folder.clone(),
            host: self.host,
            path: "/",
            server: Some(server).into(),
            port: slow_line::lay(port, pace).expect("a port is free").into(),
            is_copy: false,
        }
    }

    /// Serves the site at the root, and a second time in this folder.
    pub fn with_second_copy(folder: &str) -> Site {
        Site::changed(folder, |root| copy(&built_folder(), &root.join(folder)))
    }

    /// Returns the address of the built page as a file on this machine.
    pub fn file_address() -> String {
        format!("file://{}", built_folder().join("index.html").display())
    }

    /// Returns the address of the built site as one file on this machine.
    pub fn one_file_address() -> String {
        format!("file://{}", built_folder().join(site::saved::FILE).display())
    }

    /// Serves a copy that the test may change.
    pub fn copied(name: &str) -> Site {
        Site::changed(name, |_| {})
    }

    /// Replaces the build with another one, as a deployment does: the old build's files are gone. Returns the new
    /// build's name.
    pub fn deploy(&self) -> String {
        assert!(self.is_copy, "what was built is not to be changed");
        let folders = fs::read_dir(&self.folder).expect("the site can be read").flatten();
        let mut names =
            folders.filter_map(|entry| Some(entry.file_name().to_str()?.strip_prefix("build-")?.to_owned()));
        let old = names.next().expect("a site for hosts has its pieces in a folder");
        let new: String = old.chars().rev().collect();
        let path = |build: &str| self.folder.join(format!("build-{build}"));
        fs::rename(path(&old), path(&new)).expect("a folder can be renamed");
        let page = self.folder.join("index.html");
        let text = fs::read_to_string(&page).expect("the site has it");
        fs::write(&page, text.replace(&old, &new)).expect("a copy can be written");
        new
    }

    /// Takes a file off the host.
    pub fn remove(&self, name: &str) {
        assert!(self.is_copy, "what was built is not to be changed");
        fs::remove_file(self.folder.join(name)).expect("the site has it");
    }

    /// Ends the server. The returned listener then accepts connections at its address, but never answers.
    pub fn hang(&self) -> TcpListener {
        self.go_offline();
        TcpListener::bind((Ipv4Addr::LOCALHOST, self.port.get())).expect("the port is still free")
    }

    /// Serves only this text as the page from now on, like a network that wants its terms accepted. All other files are
    /// gone.
    pub fn gives_only(&self, page: &str) {
        assert!(self.is_copy, "what was built is not to be changed");
        fs::remove_dir_all(&self.folder).expect("a copy can be removed");
        fs::create_dir_all(&self.folder).expect("a folder can be made");
        if !page.is_empty() {
            fs::write(self.folder.join("index.html"), page).expect("a copy can be written");
        }
    }

    fn changed(name: &str, change: impl FnOnce(&Path)) -> Site {
        let folder = std::env::temp_dir().join(format!("ftqueue-site-{name}-{}", std::process::id()));
        copy(&built_folder(), &folder);
        change(&folder);
        Site::serve(folder, "/", true)
    }

    /// Returns the address of the page.
    pub fn address(&self) -> String {
        format!("http://{}:{}{}", self.host, self.port.get(), self.path)
    }

    /// Ends the server, as if the network were down.
    pub fn go_offline(&self) {
        self.server.borrow_mut().take();
    }

    fn serve(folder: PathBuf, path: &'static str, is_copy: bool) -> Site {
        let (port, server) = loop {
            let server = SiteServer::start(0).expect("a port is free");
            let port = server.port();
            if PORTS.lock().unwrap_or_else(PoisonError::into_inner).insert(port) {
                break (port, server);
            }
        };
        server.serve(Hosted { path: path.to_owned(), ..Hosted::at_root(folder.clone()) });
        Site { folder, host: "127.0.0.1", path, server: Some(server).into(), port: port.into(), is_copy }
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        if self.is_copy {
            let _ = fs::remove_dir_all(&self.folder);
        }
    }
}

fn built_folder() -> PathBuf {
    let folder = std::env::var_os("FTQUEUE_SITE").expect(
        "run `cargo xtask test --only browser`, or set FTQUEUE_SITE to a folder that `cargo xtask dist` has written",
    );
    PathBuf::from(folder)
}

/// Returns the path of a file. Most files are in a folder with the name of the build.
fn found(folder: &Path, file: &str) -> PathBuf {
    let paths = site::files::list(folder).expect("the site can be read");
    let path = paths.iter().find(|path| path.ends_with(file));
    folder.join(path.unwrap_or_else(|| panic!("the site has a file {file}")))
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a folder for temporary files");
    for entry in fs::read_dir(from).expect("the built site").flatten() {
        let target = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy(&entry.path(), &target);
        } else {
            fs::copy(entry.path(), target).expect("a copy can be written");
        }
    }
}
