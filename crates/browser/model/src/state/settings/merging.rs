//! Combines the settings of two tabs that store them under one key, as tabs without files do.

/// Returns the fields to store when this tab's have changed from `before` to `now`. The other fields stay as they are
/// stored. All texts have the form `name=value&…`.
pub fn merged(before: &str, now: &str, stored: &str) -> String {
    fn find<'a>(fields: &'a str, field: &str) -> Option<&'a str> {
        let name = field.split('=').next();
        fields.split('&').find(|other| other.split('=').next() == name)
    }
    let own = now.split('&').map(|field| {
        let is_unchanged = find(before, field) == Some(field);
        find(stored, field).filter(|_| is_unchanged).unwrap_or(field)
    });
    let others = stored.split('&').filter(|field| !field.is_empty() && find(now, field).is_none());
    own.chain(others).collect::<Vec<_>>().join("&")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tab_stores_only_its_own_changes() {
        let before = "delay=8&loss=0";
        assert_eq!(merged(before, "delay=8&loss=5", "delay=40&loss=1"), "delay=40&loss=5");
        assert_eq!(merged(before, "delay=8&loss=5", ""), "delay=8&loss=5");
        assert_eq!(merged("", "nodes=3", "delay=40&nodes=5"), "nodes=3&delay=40");
    }
}
