//! The search of all states in words: its progress and its bounds.

use page_protocol::SearchBounds;

/// Returns a number with a comma after its thousands and its millions.
pub fn grouped(number: u32) -> String {
    match number / 1_000 {
        0 => number.to_string(),
        thousands => format!("{},{:03}", grouped(thousands), number % 1_000),
    }
}

/// Returns how far a Worker has come.
pub fn effort(states: u32) -> String {
    format!("Searching all states: {} so far", grouped(states))
}

/// Returns each bound with its name.
pub fn named_bounds(bounds: &SearchBounds) -> [(&'static str, u8); 9] {
    [
        ("Nodes", bounds.nodes),
        ("New terms", bounds.terms),
        ("Commands", bounds.commands),
        ("New entries in a log", bounds.entries),
        ("Crashes", bounds.crashes),
        ("Messages in flight at once", bounds.messages),
        ("Unfinished writes of a node", bounds.writes),
        ("Wiped disks", bounds.wipes),
        ("Changes of the members", bounds.changes),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_numbers_have_commas() {
        let texts = [0, 999, 1_000, 20_034, 1_002_003].map(grouped);
        assert_eq!(texts, ["0", "999", "1,000", "20,034", "1,002,003"]);
    }
}
