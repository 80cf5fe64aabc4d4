//! The network of a run that comes from a scenario.

use netem::LinkSettings;

use super::Run;

impl Run {
    /// Returns the settings of the simulated network, if the run is a scenario. The nodes themselves do not know them.
    pub fn links(&self) -> Option<LinkSettings> {
        let settings = &self.scenario.as_ref()?.settings;
        Some(LinkSettings { delay_us: settings.delay_us, jitter_us: settings.jitter_us, ..LinkSettings::PERFECT })
    }
}
