//! The functions that `www/viewer-worker.js` calls.

use readers::{Files, Problem};
use wasm_bindgen::prelude::*;

use crate::protocol::Response;
use crate::session::Session;

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_name = postMessage)]
    fn post_message(text: &str);
}

fn post(response: &Response) {
    post_message(&serde_json::to_string(response).expect("a response is JSON"));
}

/// The state of the Worker. Call `add` for each file and then `read`; from then on, `handle` and `flush`.
#[wasm_bindgen]
#[derive(Default)]
#[allow(unreachable_pub, reason = "JavaScript calls it")]
pub struct Reader {
    files: Files,
    problem: Option<Problem>,
    session: Option<Session>,
}

#[wasm_bindgen]
#[allow(unreachable_pub, reason = "JavaScript calls it")]
impl Reader {
    /// Creates a reader without files.
    #[wasm_bindgen(constructor)]
    pub fn new() -> Reader {
        console_error_panic_hook::set_once();
        Reader::default()
    }

    /// Adds a file. Without bytes, the browser could not read it.
    pub fn add(&mut self, name: &str, bytes: Option<Vec<u8>>) {
        match bytes {
            Some(bytes) if self.problem.is_none() => self.problem = self.files.add(name, bytes).err(),
            Some(_) => {}
            None => self
                .files
                .notices
                .push(format!("The browser cannot read “{name}”. It may have changed since it was chosen.")),
        }
    }

    /// Reads and judges the files.
    pub fn read(&mut self, patterns: Option<String>) {
        let progress = |share| post(&Response::Progress(share));
        let open = || Session::open(std::mem::take(&mut self.files), patterns.as_deref(), progress);
        match self.problem.take().map_or_else(open, Err) {
            Ok(session) => self.session = Some(session),
            Err(problem) => post(&Response::Failed(problem.to_string())),
        }
    }

    /// Carries out a request in JSON.
    pub fn handle(&mut self, request: &str) {
        if let (Some(session), Ok(request)) = (&mut self.session, serde_json::from_str(request)) {
            session.handle(request);
        }
    }

    /// Shows one of our own runs beside the chosen one.
    pub fn show_ours(&mut self, bytes: Vec<u8>) {
        if let Some(session) = &mut self.session {
            session.show_ours(bytes);
        }
    }

    /// Posts what has changed.
    pub fn flush(&mut self) {
        self.session.iter_mut().flat_map(Session::take_responses).for_each(|response| post(&response));
    }
}
