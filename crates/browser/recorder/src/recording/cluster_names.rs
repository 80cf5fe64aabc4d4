//! The names of clusters that were started from opened runs: `beside-1-n7` is the first one, and has seven founders.

/// Starts the name of every such cluster.
pub const BESIDE_PREFIX: &str = "beside-";

/// The highest number of such a cluster.
#[cfg(any(test, target_arch = "wasm32"))]
pub const BESIDE_MAX: u32 = 99;

/// Returns the numbers that a new cluster can have, in the order in which to try them. `names` are the names of all clusters.
///
/// Numbers that were never used come first, because bookmarks may still name a deleted cluster.
#[cfg(any(test, target_arch = "wasm32"))]
pub fn free_numbers(names: &[String]) -> impl Iterator<Item = u32> {
    let number_of = |name: &String| name.strip_prefix(BESIDE_PREFIX)?.split('-').next()?.parse::<u32>().ok();
    let used: Vec<u32> = names.iter().filter_map(number_of).collect();
    let highest = used.iter().copied().max().unwrap_or(0).min(BESIDE_MAX);
    let numbers = (highest + 1..=BESIDE_MAX).chain(1..=highest);
    numbers.filter(move |number| !used.contains(number))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn free(used: impl IntoIterator<Item = u32>) -> Vec<u32> {
        let mut names: Vec<String> = used.into_iter().map(|number| format!("{BESIDE_PREFIX}{number}-n5")).collect();
        names.extend(["cluster-0-n3".to_owned(), "beside-".to_owned()]);
        free_numbers(&names).collect()
    }

    #[test]
    fn deleted_clusters_make_room_for_new_ones() {
        assert_eq!(free([])[..2], [1, 2]);
        assert_eq!(free([3, 1])[..3], [4, 5, 6]);
        assert_eq!(free([1, 99])[..2], [2, 3], "the highest number is in use, but most others are not");
        assert_eq!(free((1..=99).filter(|number| *number != 40)), [40]);
        assert!(free(1..=99).is_empty());
        assert_eq!(free([u32::MAX])[0], 1);
    }
}
