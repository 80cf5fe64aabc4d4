//! Compares the checker of registers with porcupine-rs, on random histories.

use observed::{Builder, Call, Guarantee, Line, Moment, Operation, Outcome, Verdict};
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

#[derive(Clone)]
struct Register;

impl porcupine_rs::Model for Register {
    type State = Option<u8>;
    /// The value that the operation needs, the value that it leaves, and whether its outcome is unknown.
    type Op = (Option<Option<u8>>, Option<u8>, bool);
    type Metadata = ();

    fn init() -> Option<u8> {
        None
    }

    fn step(state: &Option<u8>, (needs, leaves, is_unknown): &Self::Op) -> (bool, Option<u8>) {
        match needs.is_none_or(|needs| needs == *state) {
            true => (true, leaves.or(*state)),
            false => (*is_unknown, *state),
        }
    }
}

#[test]
fn both_checkers_agree() {
    let mut counts = [0; 2];
    for seed in 0..3_000 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let (mut builder, mut operations) = (Builder::new("test", ""), Vec::new());
        for number in 0..random.random_range(2..14_u32) {
            let (began, is_unknown) = (number * 100, number > 0 && random.random_ratio(1, 4));
            let ended = began + random.random_range(0..4) * 100 + number + 1;
            let [old, new] = [(); 2].map(|()| random.random_range(0..3_u8));
            let old = random.random_ratio(9, 10).then_some(old);
            let text = |value: Option<u8>| value.map(|value| value.to_string().into());
            let (operation, needs, leaves) = match random.random_range(0..5) {
                0 => (Operation::Read(text(old)), Some(old), None),
                1 => (Operation::Cas(text(old), text(Some(new))), Some(old), Some(new)),
                _ => (Operation::Write(text(Some(new))), None, Some(new)),
            };
            let moment = |order: u32| Moment { at_us: order.into(), line: Line::default(), order };
            builder.run.calls.push(Call {
                client: "c".into(),
                server: None,
                key: None,
                operation,
                outcome: if is_unknown { Outcome::Unknown } else { Outcome::Ok },
                began: moment(began),
                ended: Some(moment(ended)),
            });
            operations.push(porcupine_rs::Operation::<Register> {
                client_id: None,
                call_time: began.into(),
                return_time: if is_unknown { 1_000_000 } else { ended.into() },
                op: (needs, leaves, is_unknown),
                metadata: None,
            });
        }
        let is_linearizable = porcupine_rs::check_operations(&operations);
        let judgements = observed::judge(&builder.finish().unwrap());
        let ours = judgements.iter().find(|it| it.guarantee == Guarantee::Linearizable).unwrap();
        assert_eq!(ours.verdict, if is_linearizable { Verdict::Held } else { Verdict::Broken }, "seed {seed}");
        counts[usize::from(is_linearizable)] += 1;
    }
    assert!(counts.iter().all(|count| *count > 500), "{counts:?}");
}
