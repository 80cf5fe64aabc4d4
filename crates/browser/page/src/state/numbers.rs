//! Numbers that people type in the manner of their language.

/// Reports whether the point in a number may separate thousands, as in 1.000. Fields show a typed comma as a point.
pub fn may_group_thousands(typed: &str) -> bool {
    typed.split_once('.').is_some_and(|(head, tail)| {
        let are_digits = head.bytes().chain(tail.bytes()).all(|byte| byte.is_ascii_digit());
        are_digits && (1..=3).contains(&head.len()) && !head.starts_with('0') && tail.len() == 3
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_three_digits_after_a_short_number_are_ambiguous() {
        assert_eq!(["1.000", "60.000", "2.500"].map(may_group_thousands), [true; 3]);
        assert_eq!(["2.5", "0.125", "1000", "1000.125", "1.1250"].map(may_group_thousands), [false; 5]);
    }
}
