//! *Copy link* and *Save as a page*: passes the shown episode on at once, says what that contains, and lets a person
//! widen it.

use leptos::html::Input;
use leptos::prelude::*;
use page_protocol::{LIVE, Query, Question};
use raft_core::Instant;
use share::messages::LinkToPassage;
use shell::browser::{self, clipboard};
use shell::episodes::Episodes;
use shell::lesson::learning;
use shell::sharing::link_to;
use shell::{replies, saved_page};
use story::requests::{Link, Passage};
use translation::link::{LENGTH_WITHOUT_WARNING, Target};
use translation::saved_page::BEING_SAVED;
use views::common::dialog;
use views::common::widgets::{self, Flag, act, flag, item, list, text};
use web_sys::Event;

const DIALOG: &str = "link-dialog";
const TOO_MUCH_FOR_A_LINK: &str = "This is too much for a link. Use “Save as a page”.";

/// How something is passed on.
#[derive(Clone, Copy, Default, PartialEq)]
pub enum Way {
    /// As a link on the clipboard.
    #[default]
    Link,
    /// As a saved page.
    Page,
}

/// What a saved page opens with.
#[derive(Clone, PartialEq)]
enum Inside {
    /// The ending of an address.
    Ending(String),
    /// The file of the shown run, which holds far more than an address.
    Run,
}

#[derive(Clone, Copy, Default)]
struct Sharing {
    way: RwSignal<Way>,
    /// Whether the next address is saved without a further click. Only the first one is.
    saves_at_once: RwSignal<bool>,
    is_saving: RwSignal<bool>,
    /// `None` until it is known.
    inside: RwSignal<Option<Inside>>,
    /// The sentences that are only about the link.
    of_link: RwSignal<Vec<String>>,
    /// The episodes to choose from. A what-if has none.
    episodes: RwSignal<Episodes>,
    first: RwSignal<usize>,
    last: RwSignal<usize>,
    address: RwSignal<String>,
    /// Sentences about what the link contains.
    contents: RwSignal<Vec<String>>,
    status: RwSignal<String>,
    field: NodeRef<Input>,
    /// Grows with each link, so that the answer for an earlier one is ignored.
    number: RwSignal<u32>,
}

thread_local! {
    static SHARING: Sharing = Sharing::default();
}

fn sharing() -> Sharing {
    SHARING.with(|sharing| *sharing)
}

/// Opens the dialog, and copies the link to the shown episode.
pub(crate) fn open() {
    open_as(Way::Link);
}

/// Opens the dialog, and saves a page with this ending of an address. `content` says what that opens.
pub(crate) fn save_with(ending: String, content: &str) {
    let sharing = sharing().opened(Way::Page);
    sharing.contents.set(vec![content.to_owned()]);
    sharing.inside.set(Some(Inside::Ending(ending)));
    browser::spawn(sharing.save());
}

/// Opens the dialog, and saves a page with nothing inside.
pub(crate) fn save_fresh() {
    save_with(String::new(), "It opens with a fresh cluster.");
}

/// Opens the dialog, and passes the shown episode on.
pub(crate) fn open_as(way: Way) {
    let sharing = sharing().opened(way);
    browser::spawn(async move {
        match Episodes::of_shown_run().await {
            Ok(episodes) => {
                // A lesson is about its whole run, and so is a verdict.
                let is_lesson = learning().lesson.read_untracked().is_some() && episodes.run != LIVE;
                let is_verdict = browser::find("#story > .change-verdict").is_some();
                let ends = if is_lesson || is_verdict {
                    (0, episodes.all.len() - 1)
                } else {
                    Passage::to_share(&episodes.all, episodes.shown)
                };
                sharing.episodes.set(episodes);
                sharing.choose(ends);
            }
            Err(why) => sharing.fail(why),
        }
    });
}

/// Opens the dialog, and passes a what-if on. The recorder answers `link` with its link.
pub fn open_for(way: Way, link: &impl Query<Answer = Option<Link>>, passage: &Passage, question: String) {
    let contents = vec!["It plays both runs side by side.".to_owned(), question];
    browser::spawn(sharing().opened(way).make(link.into(), passage.from, true, contents));
}

impl Sharing {
    fn opened(self, way: Way) -> Sharing {
        self.way.set(way);
        self.saves_at_once.set(way == Way::Page);
        self.reserve_clipboard();
        self.episodes.set(Episodes::default());
        self.clear();
        dialog::open(DIALOG);
        self
    }

    fn reserve_clipboard(self) {
        if self.way.get_untracked() == Way::Link {
            clipboard::reserve();
        }
    }

    fn fail(self, why: String) {
        clipboard::release();
        self.status.set(why);
    }

    fn clear(self) -> u32 {
        self.number.update(|number| *number += 1);
        self.address.set(String::new());
        self.contents.set(Vec::new());
        self.of_link.set(Vec::new());
        self.inside.set(None);
        self.status.set(match self.way.get_untracked() {
            Way::Link => "The link is being made…".to_owned(),
            Way::Page => String::new(),
        });
        self.number.get_untracked()
    }

    fn choose(self, (first, last): (usize, usize)) {
        self.first.set(first);
        self.last.set(last);
        let episodes = self.episodes.read_untracked();
        let Some(passage) = episodes.passage((first, last)) else {
            return;
        };
        let from = &episodes.all[first].title;
        let to = &episodes.all[last].title;
        let mut contents = vec![match last - first + 1 {
            1 => format!("It plays one episode with its story: {from}"),
            count => format!("It plays {count} episodes with their story: {from} … {to}"),
        }];
        if episodes.all[last].ended.is_none() {
            contents.push("The last episode has not ended yet, so it stops in the middle.".to_owned());
        }
        browser::spawn(self.link_to(passage, contents));
    }

    /// Also includes what follows the last episode, such as the calls of *Load*.
    fn choose_whole_run(self) {
        let episodes = self.episodes.read_untracked();
        let last = episodes.all.len().saturating_sub(1);
        let until = episodes.end;
        self.first.set(0);
        self.last.set(last);
        if let Some(passage) = episodes.passage((0, last)) {
            let contents = vec![format!(
                "It plays the run with its story, from {} to {}.",
                widgets::clock(passage.from),
                widgets::clock(until)
            )];
            browser::spawn(self.link_to(Passage { until, ..passage }, contents));
        }
    }

    async fn link_to(self, passage: Passage, contents: Vec<String>) {
        let from = passage.from;
        self.make(Question::from(&LinkToPassage(passage)), from, false, contents).await;
    }

    /// Asks the recorder for a link that should begin at the instant `wanted`, and passes it on.
    async fn make(self, question: Question, wanted: Instant, is_what_if: bool, mut contents: Vec<String>) {
        let number = self.clear();
        let made: Link = match replies::fetch(question).await {
            _ if self.number.get_untracked() != number => return,
            Ok(Some(made)) => made,
            Ok(None) => return self.offer_page(Inside::Run, run_instead(is_what_if)).await,
            Err(why) => return self.fail(why),
        };
        let link = link_to(Target::Passage(&made.fragment));
        if made.from > wanted {
            contents.push(format!(
                "It lacks everything before {}, because the recording of this run begins there.",
                widgets::clock(made.from)
            ));
        }
        let inside = Inside::Ending(link.ending().to_owned());
        if made.needs_page() {
            return self.offer_page(inside, contents).await;
        }
        let length = link.address.len();
        // The warning about a long link has its length.
        let size = (length <= LENGTH_WITHOUT_WARNING).then(|| format!("It has {length} characters."));
        self.inside.set(Some(inside));
        self.of_link.set(size.into_iter().chain(link.warnings).collect());
        self.contents.set(contents);
        self.address.set(link.address);
        match self.way.get_untracked() {
            Way::Link => self.copy().await,
            Way::Page => self.save_if_first().await,
        }
    }

    /// Passes on what is too much for a link.
    async fn offer_page(self, inside: Inside, contents: Vec<String>) {
        self.inside.set(Some(inside));
        self.contents.set(contents);
        match self.way.get_untracked() {
            Way::Link => self.fail(TOO_MUCH_FOR_A_LINK.to_owned()),
            Way::Page => self.save_if_first().await,
        }
    }

    async fn save_if_first(self) {
        if self.saves_at_once.get_untracked() {
            self.save().await;
        } else {
            self.status.set("This choice is not saved yet.".to_owned());
        }
    }

    async fn save(self) {
        let Some(inside) = self.inside.get_untracked() else {
            return;
        };
        let number = self.number.get_untracked();
        self.way.set(Way::Page);
        self.saves_at_once.set(false);
        self.is_saving.set(true);
        self.status.set(BEING_SAVED.to_owned());
        let outcome = match inside {
            Inside::Ending(ending) => saved_page::save(&ending).await,
            Inside::Run => saved_page::save_run().await,
        };
        self.is_saving.set(false);
        if self.number.get_untracked() == number {
            self.status.set(outcome);
        }
    }

    async fn copy(self) {
        if clipboard::copy(&self.address.get_untracked()).await {
            return self.status.set("The link is on the clipboard.".to_owned());
        }
        self.status.set("The browser does not let this page use the clipboard. Copy the link from here:".to_owned());
        // By then, the field has the link.
        browser::next_frame(move || self.select());
    }

    fn select(self) {
        if let Some(field) = self.field.get_untracked() {
            let _ = field.focus();
            field.select();
        }
    }
}

/// Returns the sentences about a page that has the file of the run in place of a passage, or of its what-if.
fn run_instead(is_what_if: bool) -> Vec<String> {
    let why = "This is too much to play, so a saved page opens the whole run instead.";
    let lack = is_what_if.then_some("The other side of the comparison is not in it.");
    [why].into_iter().chain(lack).map(str::to_owned).collect()
}

/// Returns the episodes as the options of a list. Their values are their positions.
pub fn episode_options(episodes: RwSignal<Episodes>, chosen: RwSignal<usize>) -> AnyView {
    list(Box::new(move || {
        let option = |(position, episode): (usize, &story::Episode)| {
            let name = format!("{} · {}", widgets::clock(episode.began), episode.title);
            item(format!("{position} {name}"), move || {
                let is_chosen: Flag = Box::new(move || chosen.get() == position);
                view! {
                    <option value=position.to_string() prop:selected=is_chosen>
                        {name}
                    </option>
                }
            })
        };
        episodes.read().all.iter().enumerate().map(option).collect()
    }))
}

/// The dialog. Mount it before any other use of this module, because its owner keeps the state.
#[component]
pub(crate) fn LinkDialog() -> impl IntoView {
    let sharing = sharing();
    let Sharing { episodes, first, last, address, .. } = sharing;
    let is_page = move || sharing.way.get() == Way::Page;
    // The buttons keep the focus while a file is made, so they are never disabled.
    let unless_saving = move |then: fn(Sharing)| {
        act(move || {
            if !sharing.is_saving.get_untracked() {
                then(sharing)
            }
        })
    };
    let position = |event: Event| event_target_value(&event).parse().unwrap_or(0_usize);
    let set_first = widgets::on(move |event: Event| {
        let first = position(event);
        sharing.reserve_clipboard();
        sharing.choose((first, last.get_untracked().max(first)));
    });
    let set_last = widgets::on(move |event: Event| {
        let last = position(event);
        sharing.reserve_clipboard();
        sharing.choose((first.get_untracked().min(last), last));
    });
    let whole = act(move || {
        sharing.reserve_clipboard();
        sharing.choose_whole_run();
    });
    let contents = list(Box::new(move || {
        let of_link = sharing.of_link.get().into_iter().filter(|_| !is_page());
        (sharing.contents.get().into_iter().chain(of_link))
            .map(|line| item(line.clone(), move || view! { <p>{line}</p> }))
            .collect()
    }));
    view! {
        <dialog id=DIALOG aria-labelledby="link-title">
            <h2 id="link-title" tabindex="-1" autofocus>
                {text(move |_| if is_page() { "Save as a page" } else { "Copy link" }.to_owned())}
            </h2>
            <p class="link-status" role="status">
                {text(move |_| sharing.status.get())}
            </p>
            <input
                node_ref=sharing.field
                readonly
                aria-label="Link"
                hidden=flag(move |_| is_page())
                prop:value=text(move |_| address.get())
                on:click=act(move || sharing.select())
            />
            <div class="link-contents" role="status">
                {contents}
            </div>
            <div class="link-ends" hidden=flag(move |_| episodes.read().all.is_empty())>
                <label>
                    <span>"First episode"</span>
                    <select on:change=set_first>{episode_options(episodes, first)}</select>
                </label>
                <label>
                    <span>"Last episode"</span>
                    <select on:change=set_last>{episode_options(episodes, last)}</select>
                </label>
                <button data-do="whole-run" on:click=whole>
                    "Whole run"
                </button>
            </div>
            <div class="dialog-buttons">
                <button
                    data-do="save-fresh"
                    hidden=flag(move |_| !is_page() || sharing.inside.get() == Some(Inside::Ending(String::new())))
                    data-next="[data-do=save-again]"
                    on:click=unless_saving(|_| save_fresh())
                >
                    "Save with nothing inside"
                </button>
                <button
                    data-do="save-again"
                    disabled=flag(move |_| sharing.inside.read().is_none())
                    on:click=unless_saving(|sharing| browser::spawn(sharing.save()))
                >
                    {text(move |_| if is_page() { "Save again" } else { "Save as a page" }.to_owned())}
                </button>
                <button
                    hidden=flag(move |_| is_page())
                    disabled=flag(move |_| address.read().is_empty())
                    on:click=act(move || browser::spawn(sharing.copy()))
                >
                    "Copy again"
                </button>
                <button on:click=act(|| dialog::close(DIALOG))>"Close"</button>
            </div>
        </dialog>
    }
}
