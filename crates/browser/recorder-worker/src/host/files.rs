//! Reads and writes the files of clusters for the recorder.

use std::rc::Rc;

use page_protocol::{Answer, FromRecorder};
use recorder::FileCommand;

use super::{Host, cluster_files};

impl Host {
    fn site(&self) -> String {
        self.site.borrow().clone()
    }

    /// Answers which clusters no tab has open.
    pub(super) fn find_unused(self: &Rc<Self>, number: u32, own: String) {
        self.spawn(async move |host| {
            let unused = cluster_files::unused(&host.site(), &own).await;
            let answer = Answer::Clusters(unused);
            host.send(FromRecorder::Answer { number, answer });
        });
    }

    pub(super) fn delete_unused(self: &Rc<Self>, own: String, names: Vec<String>) {
        self.spawn(async move |host| {
            let names: Vec<&str> = names.iter().map(String::as_str).collect();
            if let Err(why) = cluster_files::delete_unused(&host.site(), &own, &names).await {
                host.send(FromRecorder::Notice(format!("Some clusters were not deleted: {why}.")));
            }
            let others = cluster_files::beside(&host.site()).await;
            host.with(|recorder| recorder.recording.deleted(Ok(()), others));
        });
    }

    /// Loads the epoch record and the saved runs of the page's cluster, and the list of the other clusters.
    pub(super) fn load_files(self: &Rc<Self>, home: Option<String>) {
        self.spawn(async move |host| {
            // If the recorder has no files, the nodes have none either.
            let has_files = cluster_files::are_possible().await;
            let home = home.filter(|_| has_files);
            host.with(|recorder| recorder.recording.set_directory(home.clone()));
            let Some(home) = home else { return };
            let record = cluster_files::read_epoch_record(&home).await;
            let beside = cluster_files::beside(&host.site()).await;
            let earlier = cluster_files::kept_runs(&home).await;
            host.with(|recorder| {
                recorder.recording.set_epoch_record(record, beside);
                match earlier {
                    Ok(files) => recorder.restore_earlier_runs(files),
                    // Saving begins only after restoring, so nothing overwrites these files.
                    Err(why) => recorder.recording.notify(format!(
                        "The runs of your last visit were not restored: {why}. They stay saved, and new runs are not saved until you reload the page."
                    )),
                }
            });
            host.frame();
        });
    }

    /// Carries out the recorder's file commands, one after the other.
    pub(super) fn run_commands(self: &Rc<Self>, commands: Vec<FileCommand>) {
        self.commands.borrow_mut().extend(commands);
        if self.runs_commands.replace(true) {
            return;
        }
        self.spawn(async move |host| {
            while let Some(command) = host.next_command() {
                host.carry_out(command).await;
            }
            host.runs_commands.set(false);
            host.frame();
        });
    }

    fn next_command(&self) -> Option<FileCommand> {
        self.commands.borrow_mut().pop_front()
    }

    async fn carry_out(self: &Rc<Self>, command: FileCommand) {
        match command {
            FileCommand::Prepare { home, record, epoch, founders, logs } => {
                let outcome = cluster_files::prepare(&home, record, epoch, &founders, logs).await;
                self.with(|recorder| recorder.recording.prepared(outcome));
            }
            FileCommand::Commit { home, from, to } => {
                let outcome = cluster_files::commit(&home, from, to).await;
                self.with(|recorder| recorder.committed(outcome));
            }
            FileCommand::Begin { title, record, founders, logs } => {
                let outcome = cluster_files::begin(&self.site(), &title, record, founders, logs).await;
                self.with(|recorder| recorder.recording.begun(outcome));
            }
            FileCommand::Delete { cluster } => {
                let outcome = cluster_files::delete(&self.site(), &cluster).await;
                let beside = cluster_files::beside(&self.site()).await;
                self.with(|recorder| recorder.recording.deleted(outcome, beside));
            }
            FileCommand::Keep { home, number, bytes } => {
                let outcome = cluster_files::keep_runs(&home, number, &bytes).await;
                self.with(|recorder| recorder.kept(outcome));
            }
            FileCommand::Rewrite { home, record } => {
                if let Err(why) = cluster_files::write_epoch_record(&home, record).await {
                    self.send(FromRecorder::Notice(format!("A reload may lose the cluster: {why}.")));
                }
            }
            FileCommand::Tidy { home, record } => cluster_files::tidy(&home, record).await,
        }
    }
}
