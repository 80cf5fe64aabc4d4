//! Draws the table of the logs into a figure, with the marks of the stage.

use model::state::stage::log_table::{Cell, Content, Detail, log_table_showing};
use raft_core::{LogIndex, NodeId, Role};
use story::cluster::{Cluster, Node};

use super::{Colour, Figure, LETTER_WIDTH, Translate};

/// The height of a row and of the line above the rows, and the widths of a node's number and of its state. In sizes of
/// the font.
const ROW: f64 = 1.8;
const HEAD: f64 = 1.4;
const NUMBER: f64 = 2.1;
const STATE: f64 = 5.6;
/// The most letters that are drawn of a given name.
const NAME_LETTERS_MAX: usize = 8;

/// The table of one instant.
pub struct Logs<'a> {
    /// The instant.
    pub cluster: &'a Cluster,
    /// The names that a person has given the first nodes.
    pub names: &'a [String],
    /// The node that the sentence is about.
    pub lit: Option<NodeId>,
    /// The index that it is about, and the nodes whose entries there get a frame.
    pub marked: Option<(LogIndex, [NodeId; 2])>,
    /// What the entries show.
    pub detail: Detail,
    /// The size of the font, in pixels.
    pub em: f64,
}

/// Returns the colour of a node, whether it is filled, and the colour of a text on it.
fn look_of(node: &Node) -> (Colour, bool, Colour) {
    match (node.role(), Colour::Term(node.term())) {
        (None, _) => (Colour::Line, true, Colour::Dim),
        (Some(Role::Leader), colour) => (colour, true, Colour::Panel),
        (_, colour) => (colour, false, colour),
    }
}

/// Returns the term of a node, or why it does not work.
fn state_of(node: &Node) -> String {
    match node.role() {
        // It may not have started yet.
        None if node.term().0 == 0 => "not running".to_owned(),
        None => "crashed".to_owned(),
        Some(_) if node.paused => "paused".to_owned(),
        Some(_) => node.term().to_string(),
    }
}

impl Logs<'_> {
    /// Returns its height in pixels.
    pub fn height(&self) -> f64 {
        (HEAD + ROW * self.cluster.nodes().filter(|node| !node.is_removed()).count() as f64) * self.em
    }

    /// Returns the name of a node, unless it has none or only repeats its number.
    fn name_of(&self, id: NodeId) -> Option<String> {
        let name = self.names.get(usize::from(id.0) - 1)?;
        (*name != id.0.to_string()).then(|| name.chars().take(NAME_LETTERS_MAX).collect())
    }

    /// Returns the width of the given names, in sizes of the font.
    fn names_width(&self) -> f64 {
        let names = self.cluster.nodes().filter_map(|node| self.name_of(node.id));
        let longest = names.map(|name| name.chars().count()).max();
        longest.map_or(0.0, |letters| (letters + 1) as f64 * LETTER_WIDTH)
    }

    /// Adds it to a figure, with its upper left corner at a place.
    pub fn draw(&self, figure: &mut Figure, (left, top): (f64, f64), width: f64, translate: Translate) {
        let em = self.em;
        let state_left = left + em * (NUMBER + self.names_width());
        let names = state_left - left + em * STATE;
        let table = log_table_showing(
            self.cluster,
            ((width - names) / em * 10.0) as u32,
            self.detail,
            self.marked.map(|(index, _)| index),
        );
        let pixels = |tenths: u32| f64::from(tenths) * em / 10.0;
        let first = left + names + pixels(table.fold_width);
        let mut x = first;
        let head = top + HEAD * em / 2.0;
        for (index, width) in &table.indexes {
            figure.add_mark((x + pixels(*width - 3) / 2.0, head), em, Colour::Dim, index.to_string());
            x += pixels(*width);
        }
        for (term, width) in table.terms.iter().filter(|_| table.indexes.is_empty()) {
            if let Some(term) = *term {
                let text = if *width >= 45 { translate(&term.to_string()) } else { term.0.to_string() };
                figure.add_text((x, head), em, Colour::Term(term), text);
            }
            x += pixels(*width);
        }
        for (position, row) in table.rows.iter().enumerate() {
            let Some(node) = self.cluster.node(row.id) else {
                continue;
            };
            let y = top + (HEAD + ROW * (position as f64 + 0.5)) * em;
            if self.lit == Some(row.id) {
                figure.add_box([left, y - 0.85 * em, width, 1.7 * em], 0.5 * em, Colour::Lit, true);
            }
            let (colour, is_filled, ink) = look_of(node);
            figure.add_circle((left + em, y), 0.7 * em, colour, is_filled);
            figure.add_mark((left + em, y), em, ink, row.id.0.to_string());

            let star = if node.role() == Some(Role::Leader) { " ★" } else { "" };
            if let Some(name) = self.name_of(row.id) {
                figure.add_text((left + NUMBER * em, y), em, Colour::Ink, name);
            }
            figure.add_text(
                (state_left, y),
                em,
                if node.runs() { colour } else { ink },
                translate(&state_of(node)) + star,
            );
            if row.folded > 0 {
                figure.add_text((left + names, y), em, Colour::Dim, format!("+{}", row.folded));
            }
            row.cells.iter().fold(first, |x, cell| {
                if self.marked.is_some_and(|(index, nodes)| index == cell.index && nodes.contains(&row.id)) {
                    let area = [x - 0.14 * em, y - 0.82 * em, pixels(cell.width - 3) + 0.28 * em, 1.64 * em];
                    figure.add_box(area, 0.4 * em, Colour::Ink, false);
                }
                self.draw_cell(figure, cell, (x, y), pixels(cell.width - 3));
                x + pixels(cell.width)
            });
        }
    }

    fn draw_cell(&self, figure: &mut Figure, cell: &Cell, (x, y): (f64, f64), width: f64) {
        let em = self.em;
        let colour = cell.term.map_or(Colour::Dim, Colour::Term);
        figure.add_box([x, y - 0.68 * em, width, 1.36 * em], 0.3 * em, colour, cell.is_committed);
        let sign = match &cell.content {
            Content::InSnapshot => return,
            Content::SetUp => "•".to_owned(),
            Content::NoOp => "★".to_owned(),
            Content::Members | Content::NewDisk => "±".to_owned(),
            Content::Write(sign) | Content::Word(sign) => sign.clone(),
            Content::Repeat(sign) => format!("↻{sign}"),
            Content::Term(term) => term.0.to_string(),
        };
        let (ink, ground) = if cell.is_committed { (Colour::Panel, colour) } else { (colour, Colour::Panel) };
        let mut room = width;
        if let Some(term) = cell.term.filter(|_| cell.shows_term).map(|term| term.0.to_string()) {
            let badge = (0.55 + 0.6 * term.len() as f64) * em;
            room -= badge + 0.1 * em;
            figure.add_box([x + room, y - 0.56 * em, badge, 1.12 * em], 0.56 * em, ink, true);
            figure.add_mark((x + room + badge / 2.0, y), em, ground, term);
        }
        figure.add_mark((x + room / 2.0, y), em, ink, sign);
    }
}
