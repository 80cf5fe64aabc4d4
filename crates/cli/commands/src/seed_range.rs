//! Ranges of seeds, and their parts for several machines.

use std::fmt;
use std::ops::RangeInclusive;
use std::str::FromStr;

/// A range of seeds. It is never empty.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SeedRange {
    pub(crate) first: u64,
    /// The last seed, which belongs to the range.
    pub(crate) last: u64,
}

impl SeedRange {
    /// Returns all seeds, in rising order.
    pub(crate) fn iter(self) -> RangeInclusive<u64> {
        self.first..=self.last
    }

    /// Returns the number of seeds. The range of all seeds has more than 64 bits can count.
    pub(crate) fn count(self) -> u128 {
        u128::from(self.last - self.first) + 1
    }

    /// Returns one part of the range. The sizes of the parts differ by at most one seed.
    ///
    /// # Errors
    /// The range has fewer seeds than parts.
    pub(crate) fn part(self, part: RangePart) -> Result<SeedRange, String> {
        let start = |number: u32| u128::from(self.first) + self.count() * u128::from(number) / u128::from(part.of);
        let (first, until) = (start(part.number), start(part.number + 1));
        if first == until {
            return Err(format!("{self} has fewer seeds than parts"));
        }
        // Both lie within the range, so they fit.
        Ok(SeedRange { first: first as u64, last: (until - 1) as u64 })
    }
}

impl FromStr for SeedRange {
    type Err = String;

    fn from_str(text: &str) -> Result<SeedRange, String> {
        let wrong = || format!("{text:?} is not a range of seeds: write it like 0..1000, or 0..=999");
        let number = |text: &str| text.parse::<u64>().map_err(|_| wrong());
        let (first, until) = text.split_once("..").ok_or_else(wrong)?;
        let first = number(first)?;
        if let Some(last) = until.strip_prefix('=') {
            let last = number(last)?;
            return (first <= last)
                .then_some(SeedRange { first, last })
                .ok_or_else(|| format!("{text:?} has no seeds: the first must not be greater than the last"));
        }
        let until = number(until)?;
        let last = until.checked_sub(1).filter(|last| first <= *last);
        last.map(|last| SeedRange { first, last })
            .ok_or_else(|| format!("{text:?} has no seeds: the first must be less than the end"))
    }
}

/// Writes the range so that it can be parsed again.
impl fmt::Display for SeedRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.last.checked_add(1) {
            Some(until) => write!(f, "{}..{until}", self.first),
            None => write!(f, "{}..={}", self.first, self.last),
        }
    }
}

/// One of several parts of a range, such as `0/8`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RangePart {
    /// The number of the part, from 0.
    number: u32,
    /// The number of parts.
    of: u32,
}

impl FromStr for RangePart {
    type Err = String;

    fn from_str(text: &str) -> Result<RangePart, String> {
        let numbers = text.split_once('/').and_then(|(number, of)| Some((number.parse().ok()?, of.parse().ok()?)));
        let part = numbers.filter(|(number, of)| number < of).map(|(number, of)| RangePart { number, of });
        part.ok_or_else(|| format!("{text:?} is not a part: write 0/8 for the first of eight, and 7/8 for the last"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_parts_together_are_the_range() {
        for text in ["0..1000", "5..12", "0..=18446744073709551615"] {
            let all: SeedRange = text.parse().unwrap();
            let parts = (0..7).map(|number| all.part(RangePart { number, of: 7 }).unwrap());
            let parts: Vec<SeedRange> = parts.collect();
            assert_eq!((parts[0].first, parts[6].last), (all.first, all.last));
            assert!(parts.windows(2).all(|pair| pair[0].last + 1 == pair[1].first));
        }
        assert!("0..3".parse::<SeedRange>().unwrap().part("0/8".parse().unwrap()).is_err());
        for wrong in ["", "8/8", "1", "a/2", "1/0"] {
            assert!(wrong.parse::<RangePart>().is_err(), "{wrong:?}");
        }
    }

    #[test]
    fn a_range_is_written_as_it_is_parsed() {
        let read = |text: &str| text.parse::<SeedRange>();
        assert_eq!(read("3..7"), Ok(SeedRange { first: 3, last: 6 }));
        assert_eq!(read("3..=7"), Ok(SeedRange { first: 3, last: 7 }));
        assert_eq!(read("7..=7").map(SeedRange::count), Ok(1));
        for text in ["0..1", "7..9", "18446744073709551615..=18446744073709551615"] {
            assert_eq!(read(text).unwrap().to_string(), text);
        }
        assert_eq!(read("0..=18446744073709551615").map(SeedRange::count), Ok(1 << 64));
        for wrong in ["", "7", "3..3", "0..0", "4..=3", "0..==3", "..", "..=3", "0..18446744073709551616"] {
            assert!(read(wrong).is_err(), "{wrong:?}");
        }
    }
}
