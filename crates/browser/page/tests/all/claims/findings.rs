//! Collects which kinds of claims were made, and the false ones.

use std::any::type_name;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs;
use std::hash::{Hash, Hasher};
use std::mem::discriminant;

use raft_core::Instant;
use translation::{Catalogue, Translator};

#[derive(Default)]
pub(crate) struct Findings {
    /// The run, the screen and the instant that are being judged.
    pub(crate) place: (String, &'static str, Instant),
    /// For each variant of each type of claim: its name and its first sentence.
    kinds: Vec<(String, String)>,
    /// For the address of each type's name, a bit for each variant in `kinds`. A map would take most of the test's time.
    seen: Vec<(usize, u64)>,
    judged: u64,
    /// For each kind of false claim: how often it was made, and its first example.
    wrong: BTreeMap<String, (u64, String)>,
}

/// Takes the number of a variant from its discriminant.
struct Variant(u64);

impl Hasher for Variant {
    fn write(&mut self, bytes: &[u8]) {
        self.0 = bytes.iter().fold(0, |number, byte| number | u64::from(*byte));
    }

    fn write_isize(&mut self, number: isize) {
        self.0 = number as u64;
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

fn name_of(claim: &dyn Debug) -> String {
    format!("{claim:?}").chars().take_while(char::is_ascii_alphabetic).collect()
}

impl Findings {
    /// Notes a claim with its sentence, and whether it is true.
    pub(super) fn judge<T: Debug>(&mut self, claim: &T, sentence: &dyn ToString, is_true: bool) {
        let (mut variant, address, mut place) = (Variant(0), type_name::<T>().as_ptr().addr(), 0);
        discriminant(claim).hash(&mut variant);
        while place < self.seen.len() && self.seen[place].0 != address {
            place += 1;
        }
        if place == self.seen.len() {
            self.seen.push((address, 0));
        }
        let (seen, bit) = (&mut self.seen[place].1, 1 << variant.finish());
        if *seen & bit == 0 {
            *seen |= bit;
            self.kinds.push((name_of(claim), sentence.to_string()));
        }
        self.require(is_true, type_name::<T>(), &|| format!("{claim:?}: {}", sentence.to_string()));
    }

    /// Notes whether a statement is true. `example` begins with its kind.
    pub(crate) fn require(&mut self, is_true: bool, subject: &str, example: &dyn Fn() -> String) {
        self.judged += 1;
        if !is_true {
            let (example, (run, screen, at)) = (example(), &self.place);
            let kind: String = example.chars().take_while(char::is_ascii_alphabetic).collect();
            let known = self.wrong.entry(format!("{} {kind}, {screen}", subject.rsplit("::").next().unwrap()));
            known.or_insert_with(|| (0, format!("{run} at {at}: {example}"))).0 += 1;
        }
    }

    /// Like [`Findings::conclude`], but expects these kinds of claims only if the sweep has tried all its inputs.
    pub(super) fn conclude_sweep(self, expected: &[&str]) {
        self.conclude(sweep::size(&[], expected));
    }

    /// Fails if a claim was false, if one of these kinds was never made, or if a sentence has no German.
    pub(crate) fn conclude(self, expected: &[&str]) {
        println!("{} claims of {} kinds", self.judged, self.kinds.len());
        let mut faults: Vec<String> =
            (self.wrong.iter()).map(|(kind, (count, example))| format!("{count} × {kind}: {example}")).collect();
        let is_missing = |kind: &&&str| self.kinds.iter().all(|(name, _)| name != **kind);
        faults.extend(expected.iter().filter(is_missing).map(|kind| format!("never claimed: {kind}")));
        let german = fs::read_to_string(super::texts().join("de/page.txt")).unwrap();
        let translator = Translator::new(Catalogue::parse(&german).unwrap());
        let english = self.kinds.iter().filter(|(_, text)| !translator.translate(text).is_complete);
        faults.extend(english.map(|(_, text)| format!("no German: {text}")));
        assert!(faults.is_empty(), "\n{}", faults.join("\n"));
    }
}
