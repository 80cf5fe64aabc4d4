//! Takes the pictures of the manual from the fixed runs of lessons, and compares them with those in `docs/learn/pictures`.

use std::fs;
use std::path::{Path, PathBuf};

use tests::{Page, drive, wait_until};

use crate::geometry::{go_to_sentence, next, open_lesson, sentences};

/// The share of a picture that may differ. Browsers smooth letters in different ways.
const DIFFERENT_MAX: f64 = 0.002;

/// Carries out a line of `pictures.txt`, whose head explains them.
fn carry_out(page: &Page, command: &str, argument: &str) {
    match command {
        "window" => {
            let (width, height) = argument.split_once(' ').unwrap();
            page.resize(width.parse().unwrap(), height.parse().unwrap());
        }
        "open" => {
            page.eval("localStorage.clear()");
            open_lesson(page, argument);
            // Whether the machine is busy is no part of the run.
            page.eval("document.body.style.fontFamily = 'DejaVu Sans'; document.querySelector('.pill.busy').remove()");
        }
        "next" => (0..argument.parse().unwrap()).for_each(|_: u32| next(page)),
        "sentence" => {
            let all = sentences(page);
            let position = all.iter().rposition(|sentence| sentence.contains(argument));
            go_to_sentence(page, position.unwrap_or_else(|| panic!("“{argument}” is not in {all:#?}")));
        }
        "click" => {
            page.find(argument);
            // Where the timeline scrolls to depends on where it has stood.
            take(page, &tests::shared_path("before-click.png"));
            page.eval(&format!("document.querySelector({argument:?}).click()"));
        }
        "wait" => page.shows_within(30.0, "#page", argument),
        _ => panic!("there is no command {command}"),
    }
}

/// Takes a picture once the page stands still.
fn take(page: &Page, path: &Path) -> Vec<u8> {
    let mut last = Vec::new();
    wait_until(30.0, "two equal pictures", || {
        page.eval("document.activeElement.blur(); for (let frame = 0; frame < 20; frame++) await new Promise(requestAnimationFrame)");
        page.picture(path);
        std::mem::replace(&mut last, fs::read(path).unwrap()) == last
    });
    last
}

/// Returns the share in which two PNG files differ clearly, at a quarter of their size.
fn difference(page: &Page, files: [&[u8]; 2]) -> f64 {
    let share = page.eval(&format!(
        "const [one, other] = await Promise.all({files:?}.map(async (bytes) => {{
             const picture = await createImageBitmap(new Blob([new Uint8Array(bytes)]));
             const size = [picture.width >> 2, picture.height >> 2], small = new OffscreenCanvas(...size).getContext('2d');
             small.imageSmoothingQuality = 'high';
             small.drawImage(picture, 0, 0, ...size);
             return small.getImageData(0, 0, ...size).data;
         }}));
         return one.length === other.length ? one.filter((value, at) => Math.abs(value - other[at]) > 32).length / one.length : 1;"
    ));
    share.as_f64().unwrap()
}

#[test]
fn the_pictures_of_the_manual_show_the_page() {
    let kept = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/learn/pictures");
    let taken = std::env::var_os("FTQUEUE_SCREENSHOT").map_or_else(|| tests::shared_path("pictures"), PathBuf::from);
    fs::create_dir_all(&taken).unwrap();
    let (script, mut changed) = (fs::read_to_string(kept.join("pictures.txt")).unwrap(), Vec::new());
    drive("?nodes=1", |page| {
        for (command, argument) in script.lines().filter_map(|line| line.split_once(' ')) {
            match command {
                "#" => {}
                "take" => {
                    let new = take(page, &taken.join(argument));
                    let share = fs::read(kept.join(argument)).map_or(1.0, |old| difference(page, [&old, &new]));
                    changed.extend((share > DIFFERENT_MAX).then(|| format!("{argument}: {:.2} %", share * 100.0)));
                }
                _ => carry_out(page, command, argument),
            }
        }
    });
    assert!(
        changed.is_empty(),
        "{changed:?} differ. Look at {}; if they are right, add --keep-screenshot. The font DejaVu Sans must be installed.",
        taken.display()
    );
}
