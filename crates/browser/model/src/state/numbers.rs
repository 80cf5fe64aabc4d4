//! Numbers as people type and read them.

/// Reports whether the point in a number may separate thousands, as in 1.000. Fields show a typed comma as a point.
pub fn may_group_thousands(typed: &str) -> bool {
    typed.split_once('.').is_some_and(|(head, tail)| {
        let are_digits = head.bytes().chain(tail.bytes()).all(|byte| byte.is_ascii_digit());
        are_digits && (1..=3).contains(&head.len()) && !head.starts_with('0') && tail.len() == 3
    })
}

/// Returns a number with a comma after its thousands and its millions.
pub fn grouped(number: u32) -> String {
    match number / 1_000 {
        0 => number.to_string(),
        thousands => format!("{},{:03}", grouped(thousands), number % 1_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_numbers_have_commas() {
        let texts = [0, 999, 1_000, 20_034, 1_002_003].map(grouped);
        assert_eq!(texts, ["0", "999", "1,000", "20,034", "1,002,003"]);
    }

    #[test]
    fn only_three_digits_after_a_short_number_are_ambiguous() {
        assert_eq!(["1.000", "60.000", "2.500"].map(may_group_thousands), [true; 3]);
        assert_eq!(["2.5", "0.125", "1000", "1000.125", "1.1250"].map(may_group_thousands), [false; 5]);
    }
}
