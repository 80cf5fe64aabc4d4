//! Chooses the sides of the button *Cut*.

/// Returns for each voter in the ring whether it is on the leader's side. `works` says which voters run.
///
/// That side is a row of neighbours with at most half of the voters. The far side keeps a running majority wherever that is possible. For
/// example, with one of five nodes down, the leader gets that node or stays alone.
pub fn near_side(works: &[bool], leader: usize) -> Vec<bool> {
    let count = works.len();
    let row = |length: usize, before: usize| {
        Vec::from_iter((0..count).map(|seat| (seat + count + before - leader) % count < length))
    };
    // *You* need the room to the left of the first node, so the wall avoids that gap.
    let usual = row(
        count / 2,
        usize::from(count > 3 && (leader == 0 || leader + count / 2 == count)),
    );
    let others = (1..=count / 2)
        .rev()
        .flat_map(|length| (0..length).map(move |before| row(length, before)));
    let leaves_majority = |near: &Vec<bool>| 2 * (0..count).filter(|seat| works[*seat] && !near[*seat]).count() > count;
    [usual.clone()]
        .into_iter()
        .chain(others)
        .find(leaves_majority)
        .unwrap_or(usual)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_far_side_has_a_running_majority_whenever_the_others_are_one() {
        for count in 2..=9 {
            for (bits, leader) in (0..1_u32 << count).flat_map(|bits| (0..count).map(move |leader| (bits, leader))) {
                let works = Vec::from_iter((0..count).map(|seat| bits >> seat & 1 == 1));
                let near = near_side(&works, leader);
                let is_majority = |has: &dyn Fn(usize) -> bool| {
                    2 * (0..count).filter(|seat| works[*seat] && has(*seat)).count() > count
                };
                assert!(near[leader] && !is_majority(&|seat| near[seat]));
                assert_eq!(
                    is_majority(&|seat| !near[seat]),
                    is_majority(&|seat| seat != leader),
                    "{works:?}, {leader}"
                );
            }
        }
    }
}
