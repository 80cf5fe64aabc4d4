//! The words about a link that may not arrive or not open.

use super::{LENGTH_WITHOUT_WARNING, Reach, Target};

/// Returns the sentences for a link with so many characters. An ordinary link has none.
pub(super) fn of(target: Target<'_>, length: usize, reach: Reach) -> Vec<String> {
    let mut warnings = Vec::new();
    // The code of a frame goes into a page, not into a chat.
    let is_frame = matches!(target, Target::Frame(..) | Target::LessonFrame(_));
    if length > LENGTH_WITHOUT_WARNING && !is_frame {
        warnings.push(format!("It has {length} characters, and some chat apps cut it off."));
    }
    let place = match reach {
        Reach::Computer => Some("Other people cannot open it, because its address works only on this computer."),
        Reach::Network => Some("People elsewhere cannot open it, because its address works only in your network."),
        Reach::Anywhere => None,
    };
    warnings.extend(place.map(str::to_owned));
    let advice = match target {
        _ if warnings.is_empty() => None,
        Target::Passage(_) | Target::Run(_) | Target::Lesson(_) | Target::RaftLogs(_) | Target::TypedLogs(_) => {
            Some("“Save as a page” makes a file that you can send instead.")
        }
        Target::LessonFrame(_) | Target::Frame(..) | Target::WholePage => None,
    };
    warnings.extend(advice.map(str::to_owned));
    warnings
}
