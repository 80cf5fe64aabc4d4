//! Collects the events of servers, and finds out whose lines they are.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use observed::{Builder, Clock, Kind, Line, Node, Role, Run};

use super::clocks::{self, Shifts};
use super::implied;
use crate::problem::{Notice, Problem};
use crate::timestamp::Timestamp;

/// How the logs of one system are read.
pub(super) struct Reader {
    pub(super) name: &'static str,
    /// The phrases of the lines that it reads. The search ignores the case of letters.
    pub(super) phrases: &'static [&'static str],
    /// Reports whether a line with a phrase at this position can only be from this system.
    pub(super) is_its: fn(&str, usize) -> bool,
    /// Returns the group of a line with a phrase at this position.
    pub(super) group: fn(&str, usize) -> Group<'_>,
    /// Adds the events of a line. Returns `None` if it has none.
    pub(super) read: fn(&Sentence<'_>, &mut Cluster) -> Option<()>,
    /// Whether each start of a node has a line with its term.
    pub(super) shows_starts: bool,
    /// Whether people know the nodes by their ids. Otherwise they get the names of their files.
    pub(super) keeps_ids: bool,
}

/// One of the Raft groups of a system. Each has terms and leaders of its own.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Group<'a> {
    Only,
    Region(u64),
    Named(&'a str),
}

/// A line with a known phrase.
pub(super) struct Sentence<'a> {
    pub(super) line: Line,
    pub(super) at_us: i64,
    pub(super) text: &'a str,
    /// The phrase, as its reader lists it, and the parts of the line around it.
    pub(super) phrase: &'static str,
    pub(super) before: &'a str,
    pub(super) after: &'a str,
    /// Whether any line of the log is about a pre-vote, and whether any is a start of etcd's library.
    pub(super) has_pre_vote: bool,
    pub(super) has_starts: bool,
}

/// The lines of one file that have the same tag. Many lines do not name their node; they belong to the node that was named last.
#[derive(Default)]
pub(super) struct Stream {
    /// Of a rotated log, this is the newest part.
    pub(super) file: u32,
    tag: String,
    pub(super) node: Option<Node>,
    nodes: BTreeSet<Node>,
    /// The positions of the events that wait for a line with a name.
    waiting: Vec<usize>,
    /// The members that a waiting start has listed.
    roster: Vec<Node>,
    /// An election that the next new leader has won: its term, and the time and the line of the victory.
    pub(super) won: Option<(Option<u64>, i64, Line)>,
    /// The node that stands for a writer who never says its name, and the time of its last line.
    nameless: Option<(Node, i64)>,
    /// Whether the node has started, and has not announced itself to its peers yet.
    pub(super) is_starting: bool,
}

impl Stream {
    pub(super) fn is_of_one_node(&self) -> bool {
        self.nodes.len() == 1
    }
}

/// The events of one system and one group.
#[derive(Default)]
pub(super) struct Cluster {
    pub(super) builder: Builder,
    streams: Vec<Stream>,
    by_tag: HashMap<(u32, String), usize>,
    current: usize,
    is_coarse: bool,
    /// Pairs of a node and a member that it has listed.
    rosters: BTreeSet<(Node, Node)>,
    /// The term of each node's latest election or role, and its time.
    pub(super) elections: HashMap<Node, (u64, i64)>,
    /// The number of nameless nodes.
    nameless: usize,
    /// The nameless writer of each line of a new leader.
    pub(super) leader_lines: HashMap<String, Node>,
}

impl Cluster {
    pub(super) fn new(format: &'static str, group: Group<'_>) -> Cluster {
        let title = match group {
            Group::Only => String::new(),
            Group::Region(region) => format!("region {region}"),
            Group::Named(name) => name.to_owned(),
        };
        Cluster { builder: Builder::new(format, &title), ..Cluster::default() }
    }

    /// Selects the stream of the next line. Returns the position of its first event.
    pub(super) fn begin_line(&mut self, file: u32, tag: &str, time: Option<Timestamp>) -> usize {
        if self.streams.get(self.current).is_none_or(|it| (it.file, &*it.tag) != (file, tag)) {
            self.current = *self.by_tag.entry((file, tag.to_owned())).or_insert_with(|| {
                let tag = tag.to_owned();
                self.streams.push(Stream { file, tag, ..Stream::default() });
                self.streams.len() - 1
            });
        }
        if let Some(time) = time {
            self.is_coarse |= time.is_coarse;
            if self.builder.run.clock == Clock::Order {
                self.builder.run.clock = time.clock;
            }
        }
        self.builder.run.events.len()
    }

    pub(super) fn stream(&mut self) -> &mut Stream {
        &mut self.streams[self.current]
    }

    /// Notes that the line is from the node with this id.
    pub(super) fn speaker(&mut self, id: &str) -> Node {
        let node = self.builder.node(id);
        self.claim_waiting(self.current, node);
        node
    }

    /// Notes that the line is from a node that does not say its name. Where the time falls, the log of another node has been appended.
    pub(super) fn nameless_speaker(&mut self, at_us: i64) -> Node {
        const DISORDER_US_MAX: i64 = 1_000_000;
        let known = self.stream().nameless.filter(|(_, last_us)| last_us - at_us <= DISORDER_US_MAX);
        let node = known.map(|(node, _)| node).unwrap_or_else(|| {
            self.nameless += 1;
            self.builder.node(&format!("#{}", self.nameless))
        });
        self.stream().nameless = Some((node, at_us));
        self.claim_waiting(self.current, node);
        node
    }

    /// Notes that only a leader writes this line. See [`implied`].
    pub(super) fn push_as_leader(&mut self, sentence: &Sentence<'_>, term: Option<u64>) {
        self.push(sentence, term, Kind::Role(Role::Leader));
        self.builder.run.events.last_mut().into_iter().for_each(|event| event.is_inferred = true);
    }

    fn claim_waiting(&mut self, stream: usize, node: Node) {
        let stream = &mut self.streams[stream];
        stream.node = Some(node);
        stream.nodes.insert(node);
        for position in stream.waiting.drain(..) {
            self.builder.run.events.get_mut(position).into_iter().for_each(|event| event.node = Some(node));
        }
        self.rosters.extend(stream.roster.drain(..).map(|member| (node, member)));
    }

    /// Notes that the speaker lists this node as a member of its cluster.
    pub(super) fn add_member(&mut self, member: Node) {
        match self.stream().node {
            Some(node) => drop(self.rosters.insert((node, member))),
            None => self.stream().roster.push(member),
        }
    }

    /// Adds an event of the speaker.
    pub(super) fn push(&mut self, sentence: &Sentence<'_>, term: Option<u64>, kind: Kind) {
        let stream = &mut self.streams[self.current];
        if stream.node.is_none() {
            stream.waiting.push(self.builder.run.events.len());
        }
        self.builder.push(sentence.at_us, sentence.line, stream.node, term, kind);
    }

    /// Notes that the process of a stream has ended, if the stream has one node.
    pub(super) fn stop(&mut self, file: u32, tag: &str, at_us: i64, line: Line) {
        let stream = self.by_tag.get(&(file, tag.to_owned())).map(|position| &self.streams[*position]);
        if let Some(node) = stream.filter(|it| it.is_of_one_node()).and_then(|it| it.node) {
            self.builder.push(at_us, line, Some(node), None, Kind::Stop);
        }
    }

    /// Adds the leader of each stream of one node that ends between a victory and the line of the new role.
    pub(super) fn add_last_winners(&mut self) {
        for stream in self.streams.iter().filter(|it| it.is_of_one_node()) {
            // The line may be cut within its term.
            if let Some((_, at_us, line)) = stream.won {
                self.builder.push(at_us, line, stream.node, None, Kind::Role(Role::Leader));
            }
        }
    }

    /// Returns the files that have lines of this cluster.
    pub(super) fn files(&self) -> Vec<u32> {
        Vec::from_iter(BTreeSet::from_iter(self.streams.iter().map(|stream| stream.file)))
    }

    /// Names each node after its tag or its file, if these have no other node.
    pub(super) fn name_nodes(&mut self, file_names: &BTreeMap<u32, String>) {
        let mut names: BTreeMap<Node, String> = BTreeMap::new();
        let is_alone = self.streams.len() == 1;
        let mut streams_of_files: HashMap<u32, usize> = HashMap::new();
        self.streams.iter().for_each(|it| {
            *streams_of_files.entry(it.file).or_default() += usize::from(it.node.is_some() || !it.waiting.is_empty())
        });
        for position in 0..self.streams.len() {
            let stream = &self.streams[position];
            let is_tagged = (is_alone || streams_of_files[&stream.file] > 1) && !stream.tag.is_empty();
            let name = match &*file_names[&stream.file] {
                _ if is_tagged => stream.tag.clone(),
                "-" => "this node".to_owned(),
                name => name.to_owned(),
            };
            let lacks_id = stream.nameless.is_some_and(|(node, _)| self.builder.resolve(node) == node);
            if stream.nodes.is_empty() && !stream.waiting.is_empty() {
                let node = self.leader_named_in(position).unwrap_or_else(|| self.builder.node(&name));
                self.claim_waiting(position, node);
            } else if stream.nodes.len() == 1 && (lacks_id || !is_alone) && !names.values().any(|taken| *taken == name)
            {
                names.extend(stream.node.filter(|node| !names.contains_key(node)).map(|node| (node, name)));
            }
        }
        for (node, name) in names {
            // Other lines may know the node only by this name.
            let is_mere_name = |it: &Node| {
                self.builder.resolve(*it) == *it && self.streams.iter().all(|stream| !stream.nodes.contains(it))
            };
            if let Some(alias) = self.builder.find(&name).filter(is_mere_name).filter(|_| name.parse::<u64>().is_err())
            {
                self.builder.merge(alias, node);
            }
            let node = self.builder.resolve(node);
            self.builder.run.nodes[node.index()].name = name;
        }
    }

    /// Returns the leader that a stream without a name has named, right before a line that only a leader writes. That is its writer.
    fn leader_named_in(&self, stream: usize) -> Option<Node> {
        const BETWEEN_US_MAX: i64 = 2_000_000;
        let events = self.streams[stream].waiting.iter().filter_map(|position| self.builder.run.events.get(*position));
        events.clone().zip(events.skip(1)).find_map(|(one, next)| match (&one.kind, &next.kind) {
            (Kind::Names(leader, _), Kind::Role(Role::Leader)) if next.at_us - one.at_us <= BETWEEN_US_MAX => {
                Some(*leader)
            }
            _ => None,
        })
    }

    /// Returns a run for each cluster among the nodes, and how far its lines were moved.
    pub(super) fn finish(mut self) -> Result<Vec<(Run, Shifts)>, Problem> {
        let groups = self.groups();
        let mut runs = Vec::new();
        for (number, group) in (1..).zip(&groups) {
            let mut builder = match groups.len() {
                1 => std::mem::take(&mut self.builder),
                _ => self.builder.clone(),
            };
            if groups.len() > 1 {
                let is_inside = |node: Node| group.contains(&self.builder.resolve(node));
                builder.run.events.retain(|event| event.node.is_some_and(is_inside));
                builder.run.title = format!("{} cluster {number}", builder.run.title).trim_start().to_owned();
            }
            let mut run = builder.finish()?;
            let speakers: BTreeSet<Node> = run.events.iter().filter_map(|event| event.node).collect();
            if speakers.len() < run.nodes.len() {
                run.notices.push(Notice::MissingLogs(run.nodes.len() - speakers.len(), run.nodes.len()).text());
            }
            let shifts = if speakers.len() > 1 { clocks::align(&mut run, self.is_coarse) } else { Shifts::new() };
            implied::complete(&mut run);
            runs.push((run, shifts));
        }
        Ok(runs)
    }

    /// Returns the nodes of each cluster. Two nodes are in different clusters only if their lists of members have nothing in common.
    fn groups(&self) -> Vec<BTreeSet<Node>> {
        let mut groups: Vec<BTreeSet<Node>> = Vec::new();
        for (node, member) in &self.rosters {
            let pair = [*node, *member].map(|node| self.builder.resolve(node));
            let touched: Vec<_> = groups.extract_if(.., |group| pair.iter().any(|node| group.contains(node))).collect();
            groups.push(touched.into_iter().flatten().chain(pair).collect());
        }
        groups.sort();
        let all = (0..self.builder.run.nodes.len() as u32).map(|node| self.builder.resolve(Node(node)));
        let unlisted: Vec<Node> = all.filter(|node| !groups.iter().any(|group| group.contains(node))).collect();
        groups.resize_with(groups.len().max(1), BTreeSet::new);
        groups[0].extend(unlisted);
        groups
    }
}
