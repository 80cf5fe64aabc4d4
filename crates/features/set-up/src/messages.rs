//! What the page asks the recorder about typed logs.

use page_protocol::{LogsReport, LogsRun, Query};
use serde::{Deserialize, Serialize};

/// Asks whether the logs in this text can occur, which entries are safe, and who can be elected.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct JudgeLogs(pub String);

impl Query for JudgeLogs {
    type Answer = LogsReport;
    const NAME: &str = "judge-logs";
}

/// Shows a run for the logs in this text.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RunLogs(pub String, pub LogsRun);

impl Query for RunLogs {
    type Answer = ();
    const NAME: &str = "run-logs";
}
