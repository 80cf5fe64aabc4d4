//! Splits text that a person has typed or pasted into commands.

/// Stands between commands in the command line, which has room for one line only.
const NEXT_LINE: char = '⏎';

/// Returns the commands of a text, in order.
pub fn split(text: &str) -> Vec<String> {
    let lines = text.split(['\n', '\r', NEXT_LINE]).map(str::trim);
    lines.filter(|line| !line.is_empty()).map(str::to_owned).collect()
}

/// Returns pasted text as the command line shows it if the text has several commands.
pub fn joined(pasted: &str) -> Option<String> {
    let lines = split(pasted);
    (lines.len() > 1).then(|| lines.join(&format!(" {NEXT_LINE} ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_pasted_line_is_a_command() {
        let pasted = "create_queue 7\r\n\n  push 1 1\npush 1 2\n";
        let shown = joined(pasted).expect("three commands");
        assert_eq!(shown, "create_queue 7 ⏎ push 1 1 ⏎ push 1 2");
        assert_eq!(split(&shown), ["create_queue 7", "push 1 1", "push 1 2"]);
        assert_eq!(joined("push 1 1\n"), None, "the browser pastes one line by itself");
        assert_eq!(split(" \n "), Vec::<String>::new());
    }
}
