//! The site's security policy, as response headers and as an element of the document.
//!
//! `index.html`, the file `_headers`, and the servers of `cargo xtask serve` and of the tests all get the policy from
//! here.

use std::fmt::Write as _;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest, Sha256};

/// Returns the Content Security Policy.
///
/// Everything must come from the site itself. The browser runs no inline script and no code from text. Text can become
/// the address of a script only through the Trusted Types policy `ftqueue`, which `www/glue.js` creates. Other sites
/// may embed the page in a frame, for example in a lesson.
pub fn content_security_policy() -> String {
    [
        "default-src 'none'",
        "script-src 'self' 'wasm-unsafe-eval'",
        "worker-src 'self'",
        "style-src 'self'",
        "img-src 'self'",
        "connect-src 'self'",
        "manifest-src 'self'",
        "base-uri 'none'",
        "form-action 'none'",
        "require-trusted-types-for 'script'",
        "trusted-types ftqueue",
    ]
    .join("; ")
}

/// Returns the headers that a server adds to every response, as names and values.
pub fn headers() -> [(&'static str, String); 2] {
    [("content-security-policy", content_security_policy()), ("x-content-type-options", "nosniff".to_owned())]
}

/// Returns the text of the file `_headers`, from which many static hosts read their response headers.
///
/// The file also tells browsers that the files in the folder `pieces` never change. `pieces` is the folder of one
/// build.
pub fn headers_file(pieces: &str) -> String {
    let mut text = String::new();
    // The site as one file has a policy of its own, and would not start under this one.
    for path in ["/", "/index.html", "/sw.js", &format!("/{pieces}/*")] {
        let _ = writeln!(text, "{path}");
        for (name, value) in headers() {
            let _ = writeln!(text, "  {name}: {value}");
        }
    }
    text + "  cache-control: public, max-age=31536000, immutable\n"
}

/// Returns the `meta` element with the policy. In the document, it applies on hosts that cannot send headers, too.
pub fn meta() -> String {
    meta_of(&content_security_policy())
}

/// Returns the `meta` element with the policy of a saved page, which has this one script and this one style sheet in its document.
///
/// It allows no request at all. Other scripts and styles can only be blobs, which nothing but that script can make.
/// WebKit's Workers need their scripts as `data:` addresses. In other browsers, that script forbids these before it loads anything.
pub(crate) fn meta_of_saved_page(script: &str, style: &str) -> String {
    let [script, style] = [script, style].map(|text| STANDARD.encode(Sha256::digest(text)));
    meta_of(&format!(
        "default-src 'none'; script-src 'sha256-{script}' blob: data: 'wasm-unsafe-eval'; worker-src blob:; \
         style-src 'sha256-{style}' blob:; img-src data:; base-uri 'none'; form-action 'none'; \
         require-trusted-types-for 'script'; trusted-types ftqueue saved"
    ))
}

fn meta_of(policy: &str) -> String {
    format!("<meta http-equiv=\"Content-Security-Policy\" content=\"{policy}\">")
}
