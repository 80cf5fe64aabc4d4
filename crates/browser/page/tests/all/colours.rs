//! The colours of terms can be read, and differ from each other and from the colours that have a meaning. Type has one scale.

type Colour = [f64; 3];

const TERMS: [&str; 5] = ["--t0", "--t1", "--t2", "--t3", "--t4"];
/// The smallest distance between two colours in the plane of chroma, on the scale of 0 to 255.
const APART_MIN: f64 = 25.0;
/// The smallest distance between two terms with deuteranopia, in Oklab. People just notice 0.02.
const APART_WITH_DEUTERANOPIA_MIN: f64 = 0.1;
/// The smallest contrast of text at level AA of WCAG.
const CONTRAST_MIN: f64 = 4.5;

fn style_sheet() -> String {
    std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/style.css")).unwrap()
}

/// Returns the red, green and blue of three or six hexadecimal digits, from 0 to 255.
fn parse(text: &str) -> Colour {
    let width = text.chars().take_while(char::is_ascii_hexdigit).count() / 3;
    [0, 1, 2].map(|at| f64::from(u8::from_str_radix(&text[at * width..][..width].repeat(2 / width), 16).unwrap()))
}

/// Returns a colour of the style sheet in the light and in the dark theme.
fn themed(name: &str) -> [Colour; 2] {
    let sheet = style_sheet();
    let (_, values) = sheet.split_once(&format!("{name}: light-dark(")).expect(name);
    let mut values = values.split('#').skip(1);
    [(); 2].map(|()| parse(values.next().unwrap()))
}

fn weighted(weights: [f64; 3], colour: Colour) -> f64 {
    weights.iter().zip(colour).map(|(weight, part)| weight * part).sum()
}

fn linear(colour: Colour) -> Colour {
    colour.map(|part| match part / 255.0 {
        dark @ ..=0.04045 => dark / 12.92,
        part => ((part + 0.055) / 1.055).powf(2.4),
    })
}

/// Returns the blue and the red difference (ITU-R BT.601). Brightness is left out, because an entry's state changes it.
fn chroma(colour: Colour) -> Colour {
    let brightness = weighted([0.299, 0.587, 0.114], colour);
    [0.0, 0.564 * (colour[2] - brightness), 0.713 * (colour[0] - brightness)]
}

/// Returns what a person with deuteranopia sees (Machado, Oliveira and Fernandes, 2009), in Oklab.
fn with_deuteranopia(colour: Colour) -> Colour {
    const SEEN: [[f64; 3]; 3] = [[0.3673, 0.8606, -0.2280], [0.2801, 0.6725, 0.0474], [-0.0118, 0.0429, 0.9689]];
    const CONES: [[f64; 3]; 3] = [[0.4122, 0.5363, 0.0514], [0.2119, 0.6807, 0.1074], [0.0883, 0.2817, 0.6300]];
    const OKLAB: [[f64; 3]; 3] = [[0.2105, 0.7936, -0.0041], [1.9780, -2.4286, 0.4506], [0.0259, 0.7828, -0.8087]];
    let seen = SEEN.map(|row| weighted(row, linear(colour)).clamp(0.0, 1.0));
    let cones = CONES.map(|row| weighted(row, seen).cbrt());
    OKLAB.map(|row| weighted(row, cones))
}

/// Lists the pairs of a term and a later term or another colour that are closer than `apart_min`, as `see` sees them.
fn alike(others: &[(&str, [Colour; 2])], see: fn(Colour) -> Colour, apart_min: f64) -> Vec<String> {
    let terms = TERMS.map(|name| (name, themed(name)));
    let mut alike = Vec::new();
    for (position, (term, colours)) in terms.iter().enumerate() {
        for (other, other_colours) in terms[position + 1..].iter().chain(others) {
            for (one, another) in colours.map(see).into_iter().zip(other_colours.map(see)) {
                let distance = (one[0] - another[0]).hypot(one[1] - another[1]).hypot(one[2] - another[2]);
                alike.extend((distance < apart_min).then(|| format!("{term} and {other}: {distance:.3}")));
            }
        }
    }
    alike
}

#[test]
fn no_term_looks_like_another_or_like_a_colour_with_a_meaning() {
    let mut others = Vec::from(["--ok", "--warn", "--bad"].map(|name| (name, themed(name))));
    others.push(("a cut", themed("--wall")));
    assert_eq!(alike(&others, chroma, APART_MIN), [""; 0]);
}

#[test]
fn terms_differ_with_deuteranopia() {
    assert_eq!(alike(&[], with_deuteranopia, APART_WITH_DEUTERANOPIA_MIN), [""; 0]);
}

#[test]
fn a_term_is_readable_on_each_background() {
    let light = |colour| weighted([0.2126, 0.7152, 0.0722], linear(colour)) + 0.05;
    for term in TERMS {
        for background in ["--panel", "--bg", "--lit"] {
            for (text, ground) in themed(term).map(light).into_iter().zip(themed(background).map(light)) {
                let contrast = text.max(ground) / text.min(ground);
                assert!(contrast >= CONTRAST_MIN, "{term} on {background}: {contrast:.2}");
            }
        }
    }
}

#[test]
fn no_style_sheet_has_a_font_size_in_pixels_of_its_own() {
    let www = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../www");
    let files = [www.join("../crates/features"), www].into_iter().flat_map(|folder| {
        let names = site::files::list(&folder).unwrap();
        names.into_iter().map(move |name| folder.join(name))
    });
    let sheets = files.filter(|path| path.extension() == Some("css".as_ref()));
    let mut sizes = 0;
    for path in sheets {
        for after in std::fs::read_to_string(&path).unwrap().split("font-size: ").skip(1) {
            let size = after.split([';', '}']).next().unwrap().trim();
            assert!(!size.ends_with("px"), "{}: {size} is not on the scale", path.display());
            sizes += 1;
        }
    }
    assert!(sizes > 50);
}
