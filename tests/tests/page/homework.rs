//! The dialog *Picture*.

use tests::{Page, drive, eventually, wait_until};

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
    assert_eq!(page.eval(&format!("return (await createImageBitmap(copied)).width === {canvas}.width")), true);
    close_dialog(page);
}

#[test]
fn the_picture_of_figure_8_gets_its_later_stages_with_one_click() {
    drive("?nodes=1", |page| {
        crate::geometry::open_lesson(page, "view=simple&learn=figure-8");
        says(page, ".lesson", "Stage (a)");
        for _ in 0..2 {
            crate::geometry::next(page);
        }
        says(page, ".lesson", "Stage (c)");
        page.click("#files summary");
        page.click("[data-do=picture]");
        let chosen = || page.eval("return document.querySelectorAll('.picture-choices :checked').length");
        wait_until(30.0, "three stages", || chosen() == 3);
        page.click("[data-do=later-steps]");
        wait_until(30.0, "five stages", || chosen() == 5);
        assert_eq!(page.eval("return document.querySelector('.picture-rest').hidden"), true);
    });
}
