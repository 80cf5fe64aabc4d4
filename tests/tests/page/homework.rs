//! The dialog *Picture*.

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
    let canvas = "document.querySelector('.picture-frame canvas:not([hidden])')";
    let drawn = || page.eval(&format!("return {canvas}?.toDataURL().length")).as_u64();
    let with_items = eventually(20.0, "the picture", drawn);
    page.click(".picture-options input");
    eventually(20.0, "the terms", || drawn().filter(|length| *length != with_items));
    page.click("[data-do=copy-png]");
    says(page, "#picture-dialog", "The picture is on the clipboard.");
    assert_eq!(
        page.eval(&format!(
            "return (await createImageBitmap(copied)).width === {canvas}.width"
        )),
        true
    );
    close_dialog(page);
}
