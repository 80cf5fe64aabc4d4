//! The places of a lab that call the tap. Each call is added to an existing line, so that all lines keep their numbers.

use regex::bytes::{Captures, Regex};

/// The name under which a hooked file imports the package with the tap.
pub(super) const PACKAGE: &str = "ftqtap";

/// A place in the code: its name for people, its expression, and its replacement.
pub(super) type Hook = (&'static str, &'static str, &'static str);

/// The hooks in `labrpc.go` of every year.
#[rustfmt::skip]
pub(super) const NETWORK: [Hook; 9] = [
    ("type reqMsg", r"^type reqMsg struct \{", "$0 ftqID int64;"),
    ("call of a handler", r"([\w.]+)\.Call\((\[\]reflect\.Value\{(\w+)\.rcvr,)", "ftqHandle($3, req.ftqID, $1, $2"),
    ("func MakeNetwork", r"^func MakeNetwork\(.*?\) \*Network \{", "$0 ftqNetwork();"),
    ("func AddServer", r"\*Network\) AddServer\((\w+) [^,]+, (\w+) \*Server\) \{", "$0 ftqAddServer($1, $2);"),
    // A reply that is recorded after the crash must not reach its caller.
    ("func DeleteServer", r"\*Network\) DeleteServer\((\w+) [^,)]+\) \{", "$0 defer ftqDeleteServer($1);"),
    ("func Enable", r"\*Network\) Enable\((\w+) [^,]+, (\w+) bool\) \{", "$0 ftqEnable($1, $2);"),
    ("func Reliable", r"\*Network\) Reliable\((\w+) bool\) \{", r#"$0 FtqSwitch("loss", !$1);"#),
    ("func LongReordering", r"\*Network\) LongReordering\((\w+) bool\) \{", r#"$0 FtqSwitch("reorder", $1);"#),
    ("func Cleanup", r"\*Network\) Cleanup\(\) \{", r#"$0 FtqSwitch("end", true);"#),
];
/// Further hooks in `labrpc.go` if all nodes share the tester's process.
#[rustfmt::skip]
pub(super) const CALLS_IN_ONE_PROCESS: [Hook; 2] = [
    ("encoding of a request", r"^\s*(\w+)\.args = \w+\.Bytes\(\)", "$0; $1.ftqID = ftqCall($1.endname, $1.svcMeth, $1.argsType, $1.args)"),
    ("wait for a reply", r"^\s*(\w+) := <-(\w+)\.replyCh", "$0; ftqReturn($2.endname, $2.ftqID, $1.ok)"),
];
/// Further hooks in `labrpc.go` if each node is a daemon.
#[rustfmt::skip]
pub(super) const CALLS_OF_DAEMONS: [Hook; 2] = [
    ("call of callf", r"(\w+\.callf)\(([^,]+, \w+, Marshall\((\w+)\))\)", "ftqForward($1, $3, $2)"),
    ("func dispatch of a Service", r"\*Service\) dispatch\((\w+) string, req reqMsg\) \w+ \{", "$0 $1, req.ftqID = ftqSplit($1);"),
];
pub(super) const DAEMON: Hook = (
    "func runDaemon",
    r"^func runDaemon\([^{]*?(\w+) int, (\w+) \[\]string\)(?s:.*?)(\w+) := exec\.Command\(.*\)",
    "$0; ftqtap.FtqDaemon($3, $1, $2)",
);
pub(super) const MAKE: Hook = (
    "func Make(peers, me, persister, applyCh)",
    r"^func Make\w*\(\s*(\w+) \[\]\*\w+\.ClientEnd,(?:\s|//.*)*(\w+) int,(?:\s|//.*)*(\w+) [^{]*?(\w+) chan[^{]*\{",
    "$0 ftqtap.FtqMake($1, $2, $3, $4);",
);
pub(super) const APPLY: Hook =
    ("loop over applyCh", r"for (\w+) := range applyCh \{", "$0 ftqtap.FtqApply(applyCh, $1);");
/// The hooks that not every year has.
#[rustfmt::skip]
pub(super) const WHERE_FOUND: [Hook; 4] = [
    // The crashes with which the tester tidies up are no part of the test.
    ("func Cleanup", r"^func \(\w+ \*(?:Config\) C|config\) c)leanup\(\) \{", r#"$0 ftqtap.FtqSwitch("end", true);"#),
    ("func Snapshot", r"^func \((\w+) \*Raft\) Snapshot\((\w+) int, [^{]*\{", "$0 defer ftqtap.FtqSnapshot($1, $2)();"),
    ("func Save", r"^func \((\w+) \*Persister\) Save\w*\((\w+)(?: \[\]byte)?, (\w+) \[\]byte\) \{", "$0 ftqtap.FtqSave($1, len($2), len($3));"),
    ("func SaveRaftState", r"^func \((\w+) \*Persister\) SaveRaftState\((\w+) \[\]byte\) \{", "$0 ftqtap.FtqSave($1, len($2), -1);"),
];

fn compiled(expression: &str) -> Regex {
    Regex::new(&format!("(?m-u){expression}")).expect("the expressions of the hooks are valid")
}

/// Inserts a hook wherever it fits. Reports whether it has.
pub(super) fn insert((_, expression, replacement): Hook, code: &mut Vec<u8>) -> bool {
    let expression = compiled(expression);
    // A parameter with the name `_` cannot be passed on.
    let is_named = |found: &Captures<'_>| found.iter().flatten().all(|part| part.as_bytes() != b"_");
    let fits = expression.captures(code).is_some_and(|found| is_named(&found));
    if fits {
        *code = expression.replace_all(code, replacement.as_bytes()).into_owned();
    }
    fits
}

/// Lets the student's code end its process only with a stack. Without one, a daemon would seem to hang.
pub(super) fn panic_at_exits(code: &mut Vec<u8>) {
    // These are matched only to be passed over: strings, runes, comments, and calls that are no statements of their own.
    let others =
        r#""(?:\\.|[^"\\\n])*"|`[^`]*`|'(?:\\.|[^'\\\n])*'|//.*|/\*(?s:.*?)\*/|(?:\b(?:defer|go)\s+|\.)os\.Exit"#;
    let parts = compiled(&format!(r"{others}|\b(os\.Exit\()|\blog\.Fatal((?:f|ln)?\()"));
    let hooked = parts.replace_all(code, |found: &Captures<'_>| match (found.get(1), found.get(2)) {
        // The call stays, or its import could be unused.
        (Some(call), _) => [br#"panic("your code calls os.Exit"); "#, call.as_bytes()].concat(),
        (_, Some(end)) => [b"log.Panic", end.as_bytes()].concat(),
        _ => found[0].to_vec(),
    });
    *code = hooked.into_owned();
}

/// Lets `Start` and `GetState` tell their results. For that, the results need names: `(int, bool)` becomes `(ftq0 int, ftq1 bool)`.
pub(super) fn insert_at_results(code: &mut Vec<u8>) {
    let method = compiled(r"^(func \((\w+) \*Raft\) (?:Start\((\w+) [^)\n]*\)|GetState\(\)) )\(([\w, ]*)\) \{");
    let hooked = method.replace_all(code, |found: &Captures<'_>| {
        let part = |number| found.get(number).map(|it| String::from_utf8_lossy(it.as_bytes()));
        let (head, raft, results) =
            (part(1).unwrap_or_default(), part(2).unwrap_or_default(), part(4).unwrap_or_default());
        let parts = Vec::from_iter(results.split(',').map(str::trim));
        let has_names = parts.iter().any(|part| part.contains(' '));
        let named = |(number, part): (usize, &&str)| match has_names {
            true if part.starts_with("_ ") || *part == "_" => part.replacen('_', &format!("ftq{number}"), 1),
            true => (*part).to_owned(),
            false => format!("ftq{number} {part}"),
        };
        let results = Vec::from_iter(parts.iter().enumerate().map(named));
        let pointers =
            String::from_iter(results.iter().map(|it| format!(", &{}", it.split(' ').next().unwrap_or_default())));
        let call = match part(3) {
            Some(command) if command == "_" => return found[0].to_vec(),
            Some(command) => format!("FtqStart({raft}, {command}{pointers})"),
            None => format!("FtqGetState({raft}{pointers})"),
        };
        format!("{head}({}) {{ defer {PACKAGE}.{call}();", results.join(", ")).into_bytes()
    });
    *code = hooked.into_owned();
}

/// Returns the path under which a file imports `labrpc`, with its quotation marks.
pub(super) fn import_of_network(code: &[u8]) -> Option<String> {
    let found = compiled(r#"^\s*(?:import\s+)?(?:\w+\s+)?("[^"\s]*labrpc")"#).captures(code)?;
    Some(String::from_utf8_lossy(&found[1]).into_owned())
}

/// Imports the tap in a file that calls it.
pub(super) fn add_import(code: &mut Vec<u8>, path: &str) {
    if compiled(&format!(r"{PACKAGE}\.Ftq")).is_match(code) {
        let import = format!("$0; import {PACKAGE} {path}");
        *code = compiled(r"^package \w+").replace(code, import.as_bytes()).into_owned();
    }
}

/// Moves the sockets of daemons into a folder, so that those of a killed test go with it.
pub(super) fn move_sockets(code: &mut Vec<u8>, folder: &str) {
    let moved = format!("{}{folder}/\"", "${1}\"");
    *code = compiled(r#"(func SockName\(.*\{\s*return )"/tmp/[^"]*""#).replace(code, moved.as_bytes()).into_owned();
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a line with `PANIC` for what the hook has put before a call.
    fn with_panics(line: &str) -> String {
        let mut code = line.as_bytes().to_vec();
        panic_at_exits(&mut code);
        (String::from_utf8(code).unwrap()).replace(r#"panic("your code calls os.Exit"); "#, "PANIC ")
    }

    #[test]
    fn an_exit_panics_first_unless_it_is_only_mentioned() {
        let calls = [
            ("os.Exit(1)", "PANIC os.Exit(1)"),
            ("os.Exit(int(code) + 1)", "PANIC os.Exit(int(code) + 1)"),
            ("log.Fatal(err)", "log.Panic(err)"),
            ("log.Fatalln(a, b)", "log.Panicln(a, b)"),
        ];
        let statements = [
            "\t\tCALL\r\n",
            "CALL // don't go on",
            "if !ok { CALL }",
            "case 1: CALL",
            r#"if c == '"' { CALL; println("") }"#,
            r#"println("http://a\\", `\`, "\""); CALL; println("")"#,
            "/* it's over */ CALL /* really */",
            "// a ` of its own\nCALL\n// `",
        ];
        let mentions = [
            "// if !ok { CALL }",
            "/*\nCALL\n*/",
            r#"println("{ CALL }")"#,
            r#"println("\"; CALL;")"#,
            "println(`\nCALL\n`)",
        ];
        for (call, hooked) in calls {
            for line in statements {
                assert_eq!(with_panics(&line.replace("CALL", call)), line.replace("CALL", hooked));
            }
            for line in mentions.map(|line| line.replace("CALL", call)) {
                assert_eq!(with_panics(&line), line);
            }
        }
        for line in ["defer os.Exit(1)", "go os.Exit(1)", "r.os.Exit(1)", "chaos.Exit(1)"] {
            assert_eq!(with_panics(line), line);
        }
    }

    #[test]
    fn results_get_names_however_they_are_written() {
        for (head, hooked) in [
            (
                "Start(c any) (int, int, bool)",
                "(ftq0 int, ftq1 int, ftq2 bool) { defer ftqtap.FtqStart(r, c, &ftq0, &ftq1, &ftq2)();",
            ),
            (
                "Start(c interface{}) (at, term int, ok bool)",
                "(at, term int, ok bool) { defer ftqtap.FtqStart(r, c, &at, &term, &ok)();",
            ),
            (
                "GetState() (_ int, leads bool)",
                "(ftq0 int, leads bool) { defer ftqtap.FtqGetState(r, &ftq0, &leads)();",
            ),
            ("Start(_ any) (int, int, bool)", "(int, int, bool) {"),
        ] {
            let mut code = format!("func (r *Raft) {head} {{").into_bytes();
            insert_at_results(&mut code);
            assert!(code.ends_with(hooked.as_bytes()), "{}", String::from_utf8_lossy(&code));
        }
    }
}
