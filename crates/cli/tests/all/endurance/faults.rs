//! Causes one fault after the other. Each waits for proof that it took effect, and then until all nodes have recovered.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write as _;
use std::time::{Duration, Instant, UNIX_EPOCH};
use std::{fmt, thread};

use raft_core::NodeId;
use rand::rngs::ChaCha8Rng;
use rand::seq::SliceRandom as _;
use rand::{Rng as _, SeedableRng as _};
use rusqlite::{Connection, OpenFlags};
use test_kit::process::{Run as _, command};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use super::deployment::{Deployment, Supervisor};
use super::guest::Guest;

/// The time between two faults. It is shorter if not all kinds would fit into the run.
const INTERVAL: Duration = Duration::from_secs(15);
/// The number of entries that the cluster must commit during a fault.
const ENTRIES: u64 = 400;
/// The most that the clock is wrong, in seconds.
const CLOCK_ERROR_MAX: u64 = 2 * 3_600;

#[derive(Clone, Copy, Debug)]
enum Fault {
    KillLeader,
    KillOneOrTwo,
    Terminate,
    Wipe,
    /// The next step of a further member.
    Guest,
    FullDisk,
    Clock,
    Reader,
    Certificate,
    Backup,
}

/// The faults that are repeated, each time in another order. Any node can be their victim.
const ROUND: [Fault; 8] = [
    Fault::KillOneOrTwo,
    Fault::Terminate,
    Fault::Wipe,
    Fault::FullDisk,
    Fault::Clock,
    Fault::Reader,
    Fault::Certificate,
    Fault::Backup,
];

/// The faults of a run.
pub(super) struct Faults<'a> {
    deployment: &'a Deployment,
    random: ChaCha8Rng,
    /// How many seconds the clock is ahead.
    clock_error: i64,
    guest: Option<Guest<'a>>,
    /// How often each effect was seen.
    effects: BTreeMap<&'static str, u32>,
}

impl Faults<'_> {
    pub(super) fn new(deployment: &Deployment, seed: u64) -> Faults<'_> {
        Faults {
            deployment,
            random: ChaCha8Rng::seed_from_u64(seed),
            clock_error: 0,
            guest: None,
            effects: BTreeMap::new(),
        }
    }

    /// Causes faults for this time, and at least one of each kind.
    pub(super) fn run(&mut self, supervisor: &Supervisor<'_>, length: Duration) {
        let mut first = [&ROUND[..], &[Fault::KillLeader]].concat();
        first[..ROUND.len()].shuffle(&mut self.random);
        self.repeat(supervisor, length, first, &ROUND);
    }

    /// Lets further members join, move and leave for this time, among the other faults.
    pub(super) fn run_with_guests(&mut self, supervisor: &Supervisor<'_>, length: Duration) {
        let visit = [Fault::Guest; 3];
        self.repeat(supervisor, length, visit.to_vec(), &[&ROUND[..], &visit, &visit].concat());
        while self.guest.is_some() {
            self.advance_guest(supervisor);
        }
    }

    /// Causes all of `next`, from the last on, and then the faults of `round` as long as the time lasts.
    fn repeat(&mut self, supervisor: &Supervisor<'_>, length: Duration, mut next: Vec<Fault>, round: &[Fault]) {
        let count = (next.len() as u32).max((length.as_secs() / INTERVAL.as_secs()) as u32);
        let started = Instant::now();
        for number in 1..=count {
            if next.is_empty() {
                next.extend(round);
                next.shuffle(&mut self.random);
            }
            let (fault, mut victims) = (next.pop().unwrap(), self.deployment.config.members());
            victims.shuffle(&mut self.random);
            println!("{:6} s  {fault:?}", started.elapsed().as_secs());
            self.cause(supervisor, fault, &victims);
            let committed = wait_for_commits(supervisor, 1);
            for id in victims {
                eventually(WITHIN, &format!("{id} catches up"), || {
                    supervisor.state(id).filter(|state| state.last_applied.0 >= committed && !state.is_rejoining)
                });
            }
            thread::sleep((length * number / count).saturating_sub(started.elapsed()));
        }
    }

    /// Replaces the folder `backup` by a new backup.
    pub(super) fn back_up(&mut self) {
        let _ = fs::remove_dir_all(self.deployment.path("backup"));
        self.deployment.store("backup", &["--to", "backup"]);
        self.deployment.store("check", &["--data", "backup"]);
        self.count("backups that passed the check");
    }

    fn cause(&mut self, supervisor: &Supervisor<'_>, fault: Fault, victims: &[NodeId]) {
        match fault {
            Fault::KillLeader => self.kill(supervisor, &[eventually(WITHIN, "a leader", || supervisor.leader()).id]),
            Fault::Terminate => self.terminate(supervisor, victims),
            Fault::Wipe => self.wipe(supervisor, victims[0]),
            Fault::Guest => self.advance_guest(supervisor),
            Fault::KillOneOrTwo => {
                let count = 1 + self.random.next_u32() as usize % 2;
                self.kill(supervisor, &victims[..count]);
            }
            Fault::FullDisk => self.fill_disk(supervisor, victims[0]),
            Fault::Clock => self.move_clock(supervisor, victims[0]),
            Fault::Reader => self.read(supervisor, victims[0]),
            Fault::Certificate => self.renew_certificate(),
            Fault::Backup => self.back_up(),
        }
    }

    fn kill(&mut self, supervisor: &Supervisor<'_>, victims: &[NodeId]) {
        for &id in victims {
            let is_leader = supervisor.leader().is_some_and(|leader| leader.id == id);
            supervisor.end(id, "KILL");
            self.count(if is_leader { "killed leaders" } else { "killed followers" });
        }
        wait_for_commits(supervisor, ENTRIES);
        victims.iter().for_each(|id| supervisor.restart(*id));
    }

    /// Stops a follower and then the leader with SIGTERM, unless that is the guest.
    fn terminate(&mut self, supervisor: &Supervisor<'_>, victims: &[NodeId]) {
        for (is_leader, effect) in [(false, "followers stopped with SIGTERM"), (true, "leaders stopped with SIGTERM")] {
            let leader = eventually(WITHIN, "a leader", || supervisor.leader()).id;
            if let Some(&id) = victims.iter().find(|id| (**id == leader) == is_leader) {
                supervisor.end(id, "TERM");
                wait_for_commits(supervisor, ENTRIES / 2);
                supervisor.restart(id);
                self.count(effect);
            }
        }
    }

    fn wipe(&mut self, supervisor: &Supervisor<'_>, id: NodeId) {
        supervisor.end(id, "KILL");
        for file in fs::read_dir(self.deployment.config.folder_of(id)).unwrap() {
            let path = file.unwrap().path();
            fs::remove_file(&path).or_else(|_| fs::remove_dir_all(&path)).unwrap();
        }
        supervisor.restart(id);
        wait_until(&format!("{id} is admitted"), || self.deployment.log(id).contains("has caught up, and may vote"));
        self.count("wiped nodes that a leader admitted");
    }

    fn advance_guest(&mut self, supervisor: &Supervisor<'_>) {
        if let Some(guest) = self.guest.take_if(|guest| guest.has_moved) {
            guest.remove(supervisor);
            self.count("leaders that were removed");
        } else if let Some(guest) = &mut self.guest {
            guest.relocate(supervisor);
            self.count("members whose new address was committed");
        } else {
            self.guest = Some(Guest::join(self.deployment, supervisor));
            self.count("nodes that joined as voters");
        }
    }

    fn fill_disk(&mut self, supervisor: &Supervisor<'_>, id: NodeId) {
        let before = self.deployment.log(id).len();
        let wait_for = |text: &str| {
            wait_until(&format!("{id} logs {text:?}"), || self.deployment.log(id)[before..].contains(text));
        };
        // Without a reader, SQLite reuses its write-ahead log, and may need no new space.
        let reader = self.reader(id);
        let ballast = self.deployment.config.folder_of(id).join("ballast");
        let (mut file, block) = (File::create(&ballast).unwrap(), vec![0; 1 << 16]);
        while file.write_all(&block).is_ok() {}
        wait_for("cannot write to its disk");
        wait_for_commits(supervisor, ENTRIES);
        drop((file, reader));
        fs::remove_file(ballast).unwrap();
        wait_for("can write to its disk again");
        self.count("full disks that a node reported");
    }

    /// Moves the clock forward and back in turn. A node takes its time from it when it starts, so one restarts and then disagrees with the others.
    fn move_clock(&mut self, supervisor: &Supervisor<'_>, id: NodeId) {
        let seconds = (CLOCK_ERROR_MAX - self.random.next_u64() % (CLOCK_ERROR_MAX / 2)) as i64;
        self.clock_error = if self.clock_error > 0 { -seconds } else { seconds };
        self.deployment.set_clock(self.clock_error);
        let real = || UNIX_EPOCH.elapsed().unwrap().as_secs() as i64;
        let before = real();
        self.kill(supervisor, &[id]);
        let log = self.deployment.log(id);
        let date = command("date").args(["+%s", "--date", log.split(' ').next().unwrap()]).succeed();
        let logged: i64 = date.trim().parse().expect(&log);
        assert!((before..=real()).contains(&(logged - self.clock_error)), "the clock of {id} was not moved: {log}");
        self.count("moved clocks that a node logged");
    }

    /// Holds a read transaction while the node writes, is killed, and starts again.
    fn read(&mut self, supervisor: &Supervisor<'_>, id: NodeId) {
        let reader = self.reader(id);
        let seen = last_committed(&reader).unwrap();
        self.kill(supervisor, &[id]);
        eventually(WITHIN, "the node writes beside the reader", || {
            last_committed(&self.reader(id)).ok().filter(|last| *last > seen)
        });
        assert_eq!(last_committed(&reader), Ok(seen), "the reader has lost its snapshot");
        self.count("readers that held a snapshot through a restart");
    }

    fn renew_certificate(&mut self) {
        let Deployment { config, authority } = self.deployment;
        let renewed = authority.certify(config);
        for id in config.members() {
            eventually(WITHIN, &format!("{id} shows the new certificate"), || {
                // Each handshake costs the node processor time.
                thread::sleep(Duration::from_millis(100));
                (authority.connect(config, id).ok()?.certificate() == Some(&renewed)).then_some(())
            });
        }
        self.count("renewed certificates that all nodes showed");
    }

    /// Opens the database of a node, and starts a read transaction.
    fn reader(&self, id: NodeId) -> Connection {
        let file = self.deployment.config.folder_of(id).join("node.db");
        eventually(WITHIN, "a read transaction", || {
            let reader = Connection::open_with_flags(&file, OpenFlags::SQLITE_OPEN_READ_ONLY).ok()?;
            reader.execute_batch("BEGIN").ok()?;
            last_committed(&reader).is_ok().then_some(reader)
        })
    }

    fn count(&mut self, effect: &'static str) {
        *self.effects.entry(effect).or_default() += 1;
    }
}

impl fmt::Display for Faults<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.effects.iter().try_for_each(|(effect, count)| write!(f, "\n{count:8} {effect}"))
    }
}

fn last_committed(reader: &Connection) -> rusqlite::Result<Option<i64>> {
    reader.query_row("SELECT max(log_index) FROM committed", [], |row| row.get(0))
}

/// Waits until so many more entries are committed. Returns the commit index.
fn wait_for_commits(supervisor: &Supervisor<'_>, entries: u64) -> u64 {
    let committed = || supervisor.leader().map(|leader| leader.commit_index.0);
    let wanted = eventually(WITHIN, "a leader", committed) + entries;
    eventually(WITHIN, "the cluster commits entries", || committed().filter(|index| *index >= wanted))
}
