//! The English text about new settings.

use crate::journal::Setting;

pub(super) fn new_values(setting: Setting) -> String {
    match setting {
        Setting::Rules { off: 0 } => "The nodes follow all rules of Raft again.".to_owned(),
        Setting::Rules { off: 1 } => "The nodes now do without one rule of Raft.".to_owned(),
        Setting::Rules { off } => format!("The nodes now do without {off} rules of Raft."),
        Setting::Extensions => "The nodes use the new setting at once.".to_owned(),
        Setting::Network { delay_ms: (least, most), loss_percent } => {
            let delay = if least == most {
                format!("Messages now take {least} ms.")
            } else {
                format!("Messages now take {least} to {most} ms.")
            };
            if loss_percent == 0 {
                return delay;
            }
            let loss = format!("About {loss_percent} % of them get lost.");
            format!("{delay} {loss}")
        }
        Setting::Link { from, to, delay_ms, loss_percent: 0 } => {
            format!("Messages from {from} to {to} now take {delay_ms} ms.")
        }
        Setting::Link { from, to, delay_ms, loss_percent } => {
            format!("Messages from {from} to {to} now take {delay_ms} ms, and {loss_percent} % get lost.")
        }
        Setting::Timers { timeout_ms: (least, most), heartbeat_ms } => {
            format!("The timeout is now {least} to {most} ms. Heartbeats leave every {heartbeat_ms} ms.")
        }
    }
}
