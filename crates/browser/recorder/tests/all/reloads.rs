//! What the page has accepted survives a reload. At a limit, it restores what fits, and deletes nothing.

use std::collections::BTreeSet;

use node::epoch_record::EpochRecord;
use page_protocol::{
    Bookmark, ConfirmableAction, ExportKind, LIVE, LearnRequest, LessonFile, Request, RunId, RunSummary, ToRecorder,
};
use raft_core::NodeId;
use recorder::FileCommand;
use test_kit::page::{Page, notices, seeded_run, shown};
use test_kit::part;
use trace::UserAction;

use crate::released::saved;
use crate::rollback::{HOME, goes_back};

/// A browser's two files of the saved visit, and the page that has them open.
struct Browser {
    page: Page,
    files: [Vec<u8>; 2],
    /// The notices since the last reload.
    notices: Vec<String>,
    /// The link in the address.
    link: Option<String>,
    bytes_max: usize,
    visits: u64,
    /// How many names and notes were given, so that each is another.
    texts: u64,
}

impl Browser {
    fn new() -> Browser {
        let mut browser = Browser {
            page: Page::new(3, 1),
            files: Default::default(),
            notices: Vec::new(),
            link: None,
            bytes_max: usize::MAX,
            visits: 0,
            texts: 0,
        };
        browser.load();
        browser
    }

    fn load(&mut self) {
        self.visits += 1;
        self.notices.clear();
        self.page = Page::new(3, 1);
        self.page.post(seeded_run(3, self.visits, 10, &[]).concat());
        self.page.files.limit_saved_runs(self.bytes_max);
        if let Some(link) = &self.link {
            self.page.open_link(link);
        }
        self.page.recording.set_directory(Some(HOME.to_owned()));
        self.page.recording.set_epoch_record(Ok(EpochRecord::default()), Vec::new());
        self.page.restore_earlier_runs(self.files.to_vec());
        self.finish();
    }

    fn finish(&mut self) {
        while self.page.work(1 << 16) {}
        let said = self.page.frame();
        self.notices.extend(notices(&said).into_iter().map(str::to_owned));
    }

    /// Lets the page save. After a failure, the file that it has written is empty.
    fn save_with(&mut self, outcome: &Result<(), String>) {
        self.page.judge();
        self.finish();
        for command in self.page.recording.take_file_commands() {
            if let FileCommand::Keep { number, bytes, .. } = command {
                self.files[number as usize % 2] = if outcome.is_ok() { bytes } else { Vec::new() };
                self.page.kept(outcome.clone());
            }
        }
        self.finish();
    }

    fn save(&mut self) {
        self.save_with(&Ok(()));
    }

    fn reload(&mut self) {
        self.save();
        self.load();
    }

    fn send(&mut self, message: ToRecorder) {
        self.page.receive(message);
        self.finish();
    }

    fn wants(&mut self, request: Request) {
        self.send(ToRecorder::Do(request));
    }

    fn runs(&self) -> Vec<RunSummary> {
        part!(self.page, Runs)
    }

    fn text(&mut self) -> String {
        self.texts += 1;
        format!("text {}", self.texts)
    }

    /// Returns all names and notes that a person has given.
    fn texts(&self) -> BTreeSet<String> {
        let of_run = |run: RunSummary| run.notes.into_iter().map(|(_, note)| note).chain([run.name]);
        let texts = self.runs().into_iter().flat_map(of_run);
        texts.filter(|text| text.starts_with("text ")).collect()
    }

    fn look(&mut self, run: RunId) {
        self.page.look_in(run.0, 500_000 + self.texts);
    }

    fn rename(&mut self, run: RunId) {
        self.wants(Request::Show(run));
        let name = self.text();
        self.wants(Request::Rename(name));
    }

    fn note(&mut self, run: RunId) {
        self.look(run);
        let note = self.text();
        self.wants(Request::Note(note));
    }

    /// Acts in the past of a run, and names the branch. Returns it, unless the page refuses.
    fn branch(&mut self, run: RunId) -> Option<RunId> {
        self.look(run);
        let count = self.runs().len();
        self.send(ToRecorder::Act(UserAction::Crash(NodeId(2))));
        let branch = self.runs().into_iter().find(|run| run.is_shown)?.id;
        self.texts += 1;
        if self.runs().len() == count {
            return None;
        }
        self.rename(branch);
        Some(branch)
    }

    fn fill(&mut self) {
        while self.branch(LIVE).is_some() {}
    }

    fn is_saved(&self) -> bool {
        self.page.panel_text().contains("is_saved: true")
    }

    #[track_caller]
    fn assert_reload_keeps_all(&mut self) {
        let texts = self.texts();
        self.reload();
        assert_eq!(self.texts(), texts, "visit {}", self.visits);
        assert_eq!(self.notices, [""; 0]);
    }
}

/// Returns a link to a run with a branch.
fn link() -> String {
    let mut sender = Page::after(1);
    sender.look(400_000);
    sender.act(UserAction::Crash(NodeId(1)));
    sender.make_text(ExportKind::Link)
}

#[test]
fn a_full_page_comes_back_and_says_how_many_runs_must_go() {
    let mut browser = Browser::new();
    browser.fill();
    assert_eq!(browser.texts().len(), 31);
    let [near, full] = &browser.notices[..] else { panic!("{:?}", browser.notices) };
    assert!(near.contains("close to the maximum of 32"));
    assert!(full.contains("There are 32 runs") && full.contains("Delete 1 "), "{full}");
    for _ in 0..sweep::size(2, 10) {
        browser.assert_reload_keeps_all();
        assert_eq!(browser.branch(LIVE), None);
        let full = &browser.notices[0];
        assert!(full.contains("There are 33 runs") && full.contains("Delete 2 "), "{full}");
        for _ in 0..2 {
            assert_eq!(browser.branch(LIVE), None);
            let branch = browser.runs().into_iter().find(|run| run.name.starts_with("text "));
            let delete = Request::Delete(branch.unwrap().id);
            let before = browser.texts();
            browser.wants(delete.clone());
            browser.wants(Request::Undelete);
            assert_eq!(browser.texts(), before, "a deletion can be undone");
            browser.wants(delete);
        }
        assert!(browser.branch(LIVE).is_some());
    }
    browser.assert_reload_keeps_all();
}

#[test]
fn whatever_a_person_has_added_comes_back_after_each_reload() {
    let file = Page::after(1).make(ExportKind::File);
    for seed in 0..sweep::size(2_u64, 40) {
        let mut state = seed;
        let mut below = |count: usize| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            (state >> 33) as usize % count
        };
        let mut browser = Browser::new();
        browser.link = (seed % 2 == 1).then(link);
        browser.load();
        for _ in 0..sweep::size(4, 10) {
            for _ in 0..below(12) {
                let runs = browser.runs();
                let run = runs[below(runs.len())].id;
                match below(10) {
                    0..=2 => drop(browser.branch(LIVE)),
                    3 => drop(browser.branch(run)),
                    4 | 5 => browser.note(run),
                    6 => browser.rename(run),
                    7 if run != LIVE => browser.wants(Request::Delete(run)),
                    8 => browser.send(ToRecorder::OpenFile { name: "run.ftqr".to_owned(), bytes: file.clone() }),
                    _ => browser.save(),
                }
            }
            browser.assert_reload_keeps_all();
        }
    }
}

#[test]
fn a_live_run_with_only_a_name_comes_back() {
    let mut browser = Browser::new();
    browser.rename(LIVE);
    browser.assert_reload_keeps_all();
    assert_eq!(browser.texts().len(), 1);
}

#[test]
fn the_runs_of_the_link_in_the_address_keep_their_names_and_notes() {
    let mut browser = Browser::new();
    browser.link = Some(link());
    browser.load();
    for run in [RunId(1), RunId(2)] {
        browser.note(run);
        browser.rename(run);
    }
    for _ in 0..3 {
        browser.assert_reload_keeps_all();
        assert_eq!(browser.runs().len(), 3);
        browser.note(RunId(1));
    }
}

#[test]
fn a_note_in_a_lesson_on_a_full_page_comes_back() {
    let mut browser = Browser::new();
    browser.fill();
    let text = include_str!("../../../../../www/texts/en/lessons/101-five-copies.txt").to_owned();
    let file = LessonFile { name: "five-copies".to_owned(), text, ..LessonFile::default() };
    let open = LearnRequest::Open(file, Bookmark::default());
    browser.send(ToRecorder::Learn(open));
    let note = browser.text();
    browser.wants(Request::Note(note));
    assert_eq!(browser.texts().len(), 32);
    browser.assert_reload_keeps_all();
}

#[test]
fn a_branch_that_leads_to_the_live_run_comes_back_without_its_parent() {
    let mut browser = Browser::new();
    let branch = browser.branch(LIVE).unwrap();
    browser.note(branch);
    browser.branch(branch).unwrap();
    browser.save();
    browser.wants(Request::Show(branch));
    goes_back(&mut browser.page, 900_000);
    browser.page.post([]);
    (0..3).for_each(|_| browser.save());
    let before = browser.runs().into_iter().find(|run| run.name == "Live, before");
    browser.wants(Request::Delete(before.unwrap().id));
    let hash = browser.page.look_in(branch.0, 800_000).hash;
    assert_eq!(browser.texts().len(), 3);
    browser.assert_reload_keeps_all();
    assert_eq!(browser.page.look_in(1, 800_000).hash, hash);
}

/// A link opens before the earlier runs are restored, and a note needs no room. So each visit can add runs.
#[test]
fn runs_that_do_not_fit_stay_saved_and_return_when_there_is_room() {
    let mut browser = Browser::new();
    let mut all = BTreeSet::new();
    for _ in 0..2 {
        let mut sender = Browser::new();
        sender.visits = 100 + browser.visits;
        sender.texts = 1_000 * browser.visits;
        sender.load();
        let mut last = LIVE;
        for _ in 0..30 {
            last = sender.branch(last).unwrap();
        }
        browser.link = Some(sender.page.make_text(ExportKind::Link));
        browser.reload();
        browser.link = None;
    }
    for _ in 0..3 {
        browser.note(LIVE);
        all.append(&mut browser.texts());
        let newest = format!("text {}", browser.texts);
        browser.reload();
        assert!(browser.texts().contains(&newest));
    }
    assert_eq!(all.len(), 63);
    let [notice] = &browser.notices[..] else { panic!("{:?}", browser.notices) };
    assert!(notice.contains("stay saved") && !notice.contains("Delete"), "{notice}");
    let restored = browser.texts();
    assert!(restored.len() < all.len());
    for run in browser.runs().into_iter().skip(1) {
        browser.wants(Request::Delete(run.id));
    }
    browser.reload();
    assert_eq!(browser.texts(), &all - &restored);
    assert_eq!(browser.notices, [""; 0]);
}

fn change_first_version(file: &mut [u8], change: fn(u8) -> u8) {
    /// The length of magic number, version, number and checksum.
    const HEAD_BYTES: usize = 17;
    let Some(magic) = file.windows(4).position(|bytes| bytes == b"FTQR") else {
        return;
    };
    file[magic + 4] = change(file[magic + 4]);
    let checksum = crc32fast::hash(&file[HEAD_BYTES..]).to_le_bytes();
    file[HEAD_BYTES - 4..HEAD_BYTES].copy_from_slice(&checksum);
}

#[test]
fn a_person_can_delete_a_run_that_cannot_be_read_and_the_others_stay() {
    let mut browser = Browser::new();
    browser.branch(LIVE).unwrap();
    browser.save();
    for file in &mut browser.files {
        change_first_version(file, |version| version + 1);
    }
    browser.load();
    assert!(browser.page.panel_text().contains("DeleteUnreadableRuns"));
    browser.branch(LIVE).unwrap();
    let texts = browser.texts();
    browser.reload();
    browser.wants(Request::Confirm(ConfirmableAction::DeleteUnreadableRuns));
    browser.reload();
    assert_eq!((browser.texts(), browser.notices), (texts, Vec::new()));
}

#[test]
fn a_run_of_a_newer_build_stays_saved() {
    let mut browser = Browser::new();
    browser.branch(LIVE).unwrap();
    let mut all = browser.texts();
    browser.save();
    for file in &mut browser.files {
        change_first_version(file, |version| version + 1);
    }
    browser.load();
    for _ in 0..3 {
        assert!(browser.notices[0].contains("cannot be restored"), "{:?}", browser.notices);
        browser.branch(LIVE).unwrap();
        all.append(&mut browser.texts());
        browser.reload();
    }
    for file in &mut browser.files {
        change_first_version(file, |version| version - 1);
    }
    browser.load();
    assert_eq!((browser.texts(), browser.notices), (all, Vec::new()));
}

#[test]
fn at_the_limit_of_bytes_the_saved_runs_stay_and_the_page_says_that_new_ones_are_not_saved() {
    let mut browser = Browser::new();
    browser.branch(LIVE).unwrap();
    browser.save();
    browser.bytes_max = browser.files.iter().map(Vec::len).max().unwrap() * 5 / 2;
    let mut saved = browser.texts();
    let mut refusals = 0;
    for _ in 0..5 {
        browser.load();
        assert_eq!(browser.texts(), saved);
        for _ in 0..2 {
            browser.branch(LIVE).unwrap();
            browser.save();
            if browser.is_saved() {
                saved = browser.texts();
            }
        }
        let told = browser.notices.iter().filter(|text| text.contains("are not saved"));
        assert_eq!(told.count(), usize::from(!browser.is_saved()));
        refusals += usize::from(!browser.is_saved());
    }
    assert!((1..5).contains(&refusals), "{refusals}");
    let oldest = browser.runs()[1].id;
    browser.wants(Request::Delete(oldest));
    browser.assert_reload_keeps_all();
}

#[test]
fn an_early_and_a_late_branch_are_saved_although_the_time_between_them_does_not_fit() {
    let run = seeded_run(3, 1, 400, &[]).concat();
    let with_limit = |bytes_max: usize, seconds: &[u64]| {
        let mut browser = Browser::new();
        browser.page = Page::new(3, 40);
        browser.page.post(run.clone());
        browser.page.files.limit_saved_runs(bytes_max);
        browser.page.recording.set_directory(Some(HOME.to_owned()));
        browser.page.restore_earlier_runs(Vec::new());
        for second in seconds {
            browser.page.look_in(LIVE.0, second * 1_000_000);
            let branch = browser.page.act(UserAction::Crash(NodeId(2))).run;
            browser.rename(branch);
            browser.save();
            assert!(browser.is_saved());
        }
        browser
    };
    // In the second list, two files have the instant of the second branch.
    for seconds in [&[1, 37][..], &[1, 30, 25, 37]] {
        let whole = with_limit(usize::MAX, seconds).files.iter().map(Vec::len).max().unwrap();
        let mut browser = with_limit(whole * 3 / 4, seconds);
        browser.assert_reload_keeps_all();
        let branches = browser.runs().into_iter().filter(|run| run.name.starts_with("text"));
        assert_eq!(branches.count(), seconds.len());
    }
}

#[test]
fn failed_writes_leave_the_last_good_file_alone() {
    let mut browser = Browser::new();
    browser.branch(LIVE).unwrap();
    browser.save();
    let saved = browser.texts();
    for _ in 0..3 {
        browser.branch(LIVE).unwrap();
        browser.save_with(&Err("the disk is full".to_owned()));
        assert!(!browser.is_saved());
    }
    browser.load();
    assert_eq!(browser.texts(), saved);
}

/// The search of all states made this branch. It has many actions at few instants.
#[test]
fn a_stored_branch_with_prescribed_messages_survives_a_reload() {
    let mut browser = Browser::new();
    browser.page.open("future.ftqr", saved("c037cc4c/future-of-all-states.ftqr"));
    let branch = shown(&browser.page.frame()).unwrap();
    browser.reload();
    assert_eq!(browser.notices, [""; 0]);
    let restored = browser.runs().into_iter().find(|run| run.name == branch.name).unwrap();
    assert_eq!(browser.page.look_in(restored.id.0, branch.at.0).hash, branch.hash);
}
