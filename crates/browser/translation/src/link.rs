//! Makes every link that a person passes on, with the warnings that belong to it.
//!
//! The page and the viewer of other Rafts' logs both use this module, so their links and their words cannot differ.

mod warnings;

use std::net::IpAddr;

/// The longest link without a warning. Discord takes no longer message.
pub const LENGTH_WITHOUT_WARNING: usize = 2_000;

/// What a link opens.
#[derive(Clone, Copy, Debug)]
pub enum Target<'a> {
    /// Episodes or a what-if, with the whole part of the address after `#`.
    Passage(&'a str),
    /// An instant of the run with these Base64 characters.
    Run(&'a str),
    /// The lesson with these Base64 characters.
    Lesson(&'a str),
    /// The same lesson alone, in a frame.
    LessonFrame(&'a str),
    /// The logs that a person has typed, one node in each line.
    TypedLogs(&'a str),
    /// The files of another Raft, with these Base64 characters.
    RaftLogs(&'a str),
    /// A frame, with these settings and those in the sender's address. A lesson or an edit among them replaces the run in that address.
    Frame(&'a [(&'a str, &'a str)]),
    /// The whole page of which a frame shows a part.
    WholePage,
}

/// An address to pass on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Link {
    /// The whole address.
    pub address: String,
    /// English sentences about why it may not arrive or not open, and about what helps. They call the link "it".
    pub warnings: Vec<String>,
}

impl Link {
    /// Returns the link to a target. `page` is the address of the sender's page, as the browser writes it.
    pub fn new(page: &str, target: Target<'_>) -> Link {
        let (page, own_fragment) = page.split_once('#').unwrap_or((page, ""));
        let (site, own_query) = page.split_once('?').unwrap_or((page, ""));
        // The sender's settings, such as the language, are not the reader's. Only the author of a frame chooses them.
        let (query, fragment) = match target {
            Target::Passage(fragment) => (String::new(), fragment.to_owned()),
            Target::Run(base64) => (String::new(), ["run=", base64].concat()),
            Target::Lesson(base64) => (String::new(), ["lesson=", base64].concat()),
            Target::LessonFrame(base64) => ("embed=lesson".to_owned(), ["lesson=", base64].concat()),
            Target::TypedLogs(text) => {
                let logs = encoded(&text.trim_end().replace(": ", ":"));
                (String::new(), ["logs=", &logs].concat())
            }
            Target::RaftLogs(base64) => (String::new(), ["raft-logs=", base64].concat()),
            Target::Frame(fields) => {
                let keeps_run = fields.iter().all(|(name, _)| !matches!(*name, "learn" | "edit"));
                (settings(own_query, fields), if keeps_run { own_fragment } else { "" }.to_owned())
            }
            Target::WholePage => (settings(own_query, &[]), own_fragment.to_owned()),
        };
        let mut address = site.to_owned();
        for (sign, part) in [('?', query), ('#', fragment)] {
            if !part.is_empty() {
                address.push(sign);
                address.push_str(&part);
            }
        }
        let warnings = warnings::of(target, address.len(), Reach::of(site));
        Link { address, warnings }
    }

    /// Returns the end of the address, from its `?` or `#` on.
    pub fn ending(&self) -> &str {
        &self.address[self.address.find(['?', '#']).unwrap_or(self.address.len())..]
    }

    /// Returns the HTML of a frame that shows this link, and is so many pixels high.
    pub fn frame_code(&self, height: u32) -> String {
        // The browser has encoded quotation marks and angle brackets in the address.
        let address = self.address.replace('&', "&amp;");
        format!(r#"<iframe src="{address}" title="FTQueue" width="100%" height="{height}"></iframe>"#)
    }

    /// Returns a message about this link, followed by the warnings.
    pub fn with_warnings(&self, message: &str) -> String {
        let mut text = message.to_owned();
        for warning in &self.warnings {
            if !text.is_empty() {
                text.push(' ');
            }
            text.push_str(warning);
        }
        text
    }
}

/// Reports whether links to the page with this address work only on its computer or in its network.
pub fn is_local(page: &str) -> bool {
    Reach::of(page.split(['?', '#']).next().unwrap_or_default()) != Reach::Anywhere
}

/// Returns the fields of a query that also apply in other browsers, followed by new ones.
fn settings(query: &str, added: &[(&str, &str)]) -> String {
    let is_kept = |field: &&str| {
        let name = field.split('=').next().unwrap_or_default();
        // Other browsers do not have the clusters of this one.
        let unfolds_calm_page = name == "view" && added.contains(&("embed", "page"));
        !matches!(name, "" | "embed" | "cluster" | "down")
            && !unfolds_calm_page
            && added.iter().all(|(new, _)| *new != name)
    };
    let mut fields: Vec<String> = query.split('&').filter(is_kept).map(str::to_owned).collect();
    fields.extend(added.iter().map(|(name, value)| format!("{name}={}", encoded(value))));
    fields.join("&")
}

/// Encodes a text as the value of a form's field. Colons stay, and lines end with `;`, so that people can read typed logs.
fn encoded(text: &str) -> String {
    let mut value = String::new();
    for byte in text.bytes() {
        match byte {
            b' ' => value.push('+'),
            b'\n' => value.push(';'),
            _ if byte.is_ascii_alphanumeric() || b"*-._:".contains(&byte) => value.push(char::from(byte)),
            _ => value.push_str(&format!("%{byte:02X}")),
        }
    }
    value
}

/// From where an address can be opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reach {
    Computer,
    Network,
    Anywhere,
}

impl Reach {
    /// Judges an address by its host. A public name counts as reachable, whatever it resolves to.
    fn of(site: &str) -> Reach {
        let Some(rest) = site.strip_prefix("https://").or(site.strip_prefix("http://")) else {
            return Reach::Computer;
        };
        let authority = rest.split('/').next().unwrap_or_default();
        let with_port = authority.rsplit('@').next().unwrap_or_default();
        let host = match with_port.strip_prefix('[') {
            Some(bracketed) => bracketed.split(']').next(),
            None => with_port.split(':').next(),
        };
        let host = host.unwrap_or_default().trim_end_matches('.');
        match host.parse::<IpAddr>().map(|ip| ip.to_canonical()) {
            Ok(ip) if ip.is_loopback() || ip.is_unspecified() => Reach::Computer,
            Ok(IpAddr::V4(ip)) if ip.is_private() || ip.is_link_local() => Reach::Network,
            // Providers and VPNs share 100.64.0.0/10.
            Ok(IpAddr::V4(ip)) if matches!(ip.octets(), [100, 64..=127, _, _]) => Reach::Network,
            Ok(IpAddr::V6(ip)) if ip.is_unique_local() || ip.is_unicast_link_local() => Reach::Network,
            Ok(_) => Reach::Anywhere,
            Err(_) => match host.rsplit('.').next().unwrap_or_default() {
                "localhost" => Reach::Computer,
                "local" | "lan" | "home" | "internal" | "localdomain" | "arpa" => Reach::Network,
                _ if !host.contains('.') => Reach::Network,
                _ => Reach::Anywhere,
            },
        }
    }
}
