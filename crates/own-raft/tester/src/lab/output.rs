//! Follows the output of `go test -v`: which test runs, which networks it makes, and why it fails.

use super::go_reports::{GoReports, shortened};

/// A test, as far as the output has shown it.
#[derive(Debug, Default)]
pub(super) struct Printed {
    pub(super) name: String,
    /// The numbers of its recordings.
    pub(super) networks: Vec<u64>,
    pub(super) reports: GoReports,
    has_passed: Option<bool>,
    /// The first line that ends a test or its process, and whether the line of code is still to come.
    fatal: Option<(String, bool)>,
    /// The latest line that went through the package `testing`, and the latest of all.
    logged: Option<String>,
    latest: Option<String>,
}

impl Printed {
    /// Returns why the test is red.
    pub(super) fn failure(&self) -> Option<String> {
        let fatal = self.fatal.as_ref().map(|(line, _)| line);
        let reason = match self.has_passed {
            // A daemon can panic without the tester's notice.
            Some(true) => Some(fatal.filter(|it| it.starts_with("panic") || it.starts_with("fatal error"))?),
            Some(false) => self.logged.as_ref().filter(|_| fatal.is_none_or(|it| !it.starts_with("panic"))).or(fatal),
            // The tester of daemons can fail, and then exit while it tidies up.
            None => fatal.or(self.logged.as_ref()),
        };
        Some(reason.or(self.latest.as_ref()).map_or("go test gives no reason", String::as_str).to_owned())
    }

    fn add(&mut self, line: &str, folder: &str) {
        self.reports.add(line);
        let is_fatal = ["panic: ", "fatal error: ", "Fatal: "].iter().any(|start| line.starts_with(start));
        if let Some(start) = is_fatal.then_some(0).or_else(|| line.find("apply error: ")) {
            self.fatal.get_or_insert_with(|| (shortened(&line[start..]), is_fatal && !line.contains("test timed out")));
        } else if let Some((fatal, lacks_place @ true)) = &mut self.fatal
            && let Some(place) = line.trim_start().strip_prefix(folder).and_then(|it| it.split(' ').next())
            && (place.contains("_test.go") || !fatal.starts_with("Fatal"))
        {
            (*fatal, *lacks_place) = (format!("{fatal} ({})", shortened(place.trim_start_matches('/'))), false);
        } else if let Some((place, _)) = line.strip_prefix("    ").and_then(|it| it.trim_start().split_once(": "))
            && place.contains(".go:")
        {
            self.logged = Some(shortened(line));
        } else if line.starts_with("exit status ") {
            // Each red test ends with status 1, after its reason. `os.Exit` can give any status, and no other reason.
            if self.latest.is_none() || line != "exit status 1" {
                self.latest = Some(shortened(line));
            }
        } else if !line.trim().is_empty() && !line.starts_with("FAIL") {
            self.latest = Some(shortened(line));
        }
    }
}

/// The tests that have begun and are not handed out yet. The last one runs.
#[derive(Debug, Default)]
pub(super) struct Output {
    open: Vec<Printed>,
    has_failure: bool,
}

impl Output {
    /// Takes a line. Returns the tests about which no more can come. `folder` has the student's files.
    pub(super) fn add(&mut self, line: &str, folder: &str) -> Vec<Printed> {
        // A debug line without an end can stand before a mark. A subtest counts as a part of its test.
        let after = |mark: &str| line.split_once(mark)?.1.split_whitespace().next().filter(|it| !it.contains('/'));
        if let Some(name) = after("=== RUN ").or_else(|| after("=== CONT ")) {
            let ended = self.open.extract_if(.., |test| test.has_passed.is_some()).collect();
            let continued = self.open.extract_if(.., |test| test.name == name).next();
            self.open.push(continued.unwrap_or_else(|| Printed { name: name.to_owned(), ..Printed::default() }));
            return ended;
        }
        let failed = after("--- FAIL: ");
        if let Some(name) = failed.or_else(|| after("--- PASS: ")) {
            self.has_failure |= failed.is_some();
            for test in self.open.iter_mut().filter(|test| test.name == name) {
                test.has_passed = Some(failed.is_none());
            }
        } else if let Some(name) = after("=== PAUSE ").or_else(|| after("--- SKIP: ")) {
            self.open.retain(|test| test.name != name);
        } else if let Some(test) = self.open.last_mut() {
            match after("ftq lab records network ").and_then(|number| number.parse().ok()) {
                Some(network) => test.networks.push(network),
                None => test.add(line, folder),
            }
        }
        Vec::new()
    }

    /// Returns the test that runs, as if it had failed for this reason.
    pub(super) fn interrupt(mut self, why: &str) -> Option<Printed> {
        let mut test = self.open.pop().filter(|test| test.has_passed.is_none())?;
        test.fatal.get_or_insert((why.to_owned(), false));
        Some(test)
    }

    /// Returns the remaining tests, after `go test` has ended.
    pub(super) fn finish(mut self, has_succeeded: bool) -> Vec<Printed> {
        if has_succeeded {
            self.open.iter_mut().for_each(|test| test.has_passed = Some(true));
        } else if let Some(last) = self.open.last_mut().filter(|_| !self.has_failure) {
            // A goroutine can panic after its test has passed.
            last.has_passed = None;
        }
        self.open
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_red_test_has_its_reason() {
        for (lines, reason) in [
            ("    a_test.go:7: no leader\nnoise--- FAIL: B (1s)", "a_test.go:7: no leader"),
            (
                "Fatal: no leader\n        /lab/test.go:1\n/lab/a_test.go:3\n--- FAIL: B (1s)",
                "Fatal: no leader (a_test.go:3)",
            ),
            ("12:00:00 apply error: entry 3\nnoise", "apply error: entry 3"),
            ("--- PASS: B (1s)\npanic: oh\n\t/go/x.go:1 +0x1\n\t/lab/raft.go:9 +0x2", "panic: oh (raft.go:9)"),
            ("last words", "last words"),
            ("", "exit status 1"),
            ("noise\nexit status 3", "exit status 3"),
        ] {
            let text = format!("=== RUN   A\n--- PASS: A (1s)\n=== RUN   B\n{lines}\nexit status 1\nFAIL");
            let mut output = Output::default();
            let mut tests: Vec<Printed> = text.lines().flat_map(|line| output.add(line, "/lab")).collect();
            tests.extend(output.finish(false));
            let failures: Vec<_> = tests.iter().map(Printed::failure).collect();
            assert_eq!(failures, [None, Some(reason.to_owned())]);
        }
    }
}
