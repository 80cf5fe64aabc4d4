//! The dialog *Copy picture*.

use tests::{Page, eventually};

use crate::learning::says;
use crate::tidying::{close_dialog, new_queue};
use crate::time::recorded_leader;

pub(crate) fn a_picture_is_shown_before_it_is_copied(page: &Page) {
    recorded_leader(page);
    new_queue(page);
    page.eval("navigator.clipboard.write = async ([item]) => { window.copied = await item.getType('image/png'); }");
    page.click("#files summary");
    page.click("[data-do=picture]");
    let width = || {
        eventually(20.0, "the picture", || {
            page.eval("return document.querySelector('.picture-frame canvas:not([hidden])')?.width")
                .as_u64()
        })
    };
    let of_election = width();
    page.click_text("#picture-dialog option", "The logs");
    let of_logs = eventually(20.0, "the logs", || Some(width()).filter(|width| *width != of_election));
    page.click("[data-do=copy-png]");
    says(page, "#picture-dialog", "The picture is on the clipboard.");
    assert_eq!(page.eval("return (await createImageBitmap(copied)).width"), of_logs);
    close_dialog(page);
}
