//! The colours of terms differ from each other, and from the colours that have a meaning.

/// The smallest distance between two colours in the plane of chroma, on the scale of 0 to 255.
const APART_MIN: f64 = 25.0;

/// Returns the blue and the red difference (ITU-R BT.601) of a colour of the style sheet, in the light and in the dark
/// theme. Brightness is left out, because an entry's state changes it.
fn chroma(name: &str) -> [(f64, f64); 2] {
    let sheet = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../www/style.css")).unwrap();
    let (_, values) = sheet.split_once(&format!("{name}: light-dark(")).expect(name);
    let mut values = values.split('#').skip(1);
    [(); 2].map(|()| {
        let hex = values.next().unwrap();
        let [red, green, blue] = [0, 2, 4].map(|at| f64::from(u8::from_str_radix(&hex[at..at + 2], 16).unwrap()));
        let brightness = 0.299 * red + 0.587 * green + 0.114 * blue;
        (0.564 * (blue - brightness), 0.713 * (red - brightness))
    })
}

#[test]
fn no_term_looks_like_another_or_like_a_warning() {
    let names = ["--t0", "--t1", "--t2", "--t3", "--t4", "--warn", "--bad"];
    let mut alike = Vec::new();
    for (position, term) in names[..5].iter().enumerate() {
        for other in &names[position + 1..] {
            for (one, another) in chroma(term).into_iter().zip(chroma(other)) {
                let distance = (one.0 - another.0).hypot(one.1 - another.1);
                alike.extend((distance < APART_MIN).then(|| format!("{term} and {other}: {distance:.0}")));
            }
        }
    }
    assert!(alike.is_empty(), "{alike:?}");
}
