//! Cuts several links at once: by choosing a partition, or by drawing a line around nodes.

use serde_json::json;
use tests::{Page, eventually, wait_until};

/// Returns the links that are cut both ways, by the numbers of their nodes.
fn cut(page: &Page) -> Vec<(u8, u8)> {
    let names = page.names(".link.cut");
    let cut = names.iter().map(|name| {
        let numbers: Vec<u8> =
            name.split(|letter: char| !letter.is_ascii_digit()).filter_map(|part| part.parse().ok()).collect();
        assert!(name.ends_with(", cut") && numbers.len() == 2, "{name}");
        (numbers[0], numbers[1])
    });
    cut.collect()
}

/// Draws a line around these nodes.
fn draw_around(page: &Page, nodes: &[u8]) {
    page.eval(&format!(
        "const stage = document.querySelector('.ring-stage');
         const middles = {nodes:?}.map(id => document.querySelector(`.node[data-node='${{id}}']`).getBoundingClientRect())
           .map(box => [box.left + box.width / 2, box.top + box.height / 2]);
         const middle = [0, 1].map(axis => middles.reduce((sum, at) => sum + at[axis], 0) / middles.length);
         const reach = Math.max(...middles.map(at => Math.hypot(at[0] - middle[0], at[1] - middle[1]))) + 40;
         const say = (name, turn) => stage.querySelector('canvas').dispatchEvent(new PointerEvent(name, {{
           clientX: middle[0] + reach * Math.cos(turn), clientY: middle[1] + reach * Math.sin(turn),
           bubbles: true, isPrimary: true, pointerId: 1, button: 0,
         }}));
         say('pointerdown', 0);
         for (let turn = 0.2; turn < 6.2; turn += 0.2) say('pointermove', turn);
         say('pointerup', 6.2);"
    ));
}

/// Needs five running nodes.
pub(crate) fn a_partition_is_chosen_by_its_name_or_drawn(page: &Page) {
    let leader = page.leader_within(10.0);
    let choose = |name: &str| {
        page.click("details.partitions summary");
        page.click_text("details.partitions button", name);
    };
    choose("Split 3–2, leader in the smaller part");
    let split = eventually(5.0, "six links are cut", || Some(cut(page)).filter(|cut| cut.len() == 6));
    // The leader reaches one other node.
    let others = split.iter().filter(|(one, other)| *one == leader || *other == leader);
    assert_eq!(others.count(), 3, "{split:?}, led by Node {leader}");
    page.other_leader_within(20.0, leader);
    choose("All reach all");
    wait_until(5.0, "no link is cut", || cut(page).is_empty());
    choose("Chain");
    wait_until(5.0, "a chain", || cut(page) == [(1, 3), (1, 4), (1, 5), (2, 4), (2, 5), (3, 5)]);
    choose("All reach all");
    wait_until(5.0, "no link is cut", || cut(page).is_empty());

    draw_around(page, &[2, 3]);
    let around = [(1, 2), (1, 3), (2, 4), (2, 5), (3, 4), (3, 5)];
    wait_until(5.0, "the crossed links are cut", || cut(page) == around);
    assert_eq!(page.status().up().count(), 5, "the line ends on no button");
    draw_around(page, &[2, 3]);
    wait_until(5.0, "and mended", || cut(page).is_empty());
    assert_eq!(page.eval("return document.querySelector('.lasso polygon').getAttribute('points')"), json!(""));
}
