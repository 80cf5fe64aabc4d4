//! Programs that were written for earlier releases compile and run.

mod e68f273 {
    // The program stays as it was written: with a `main` of its own, and without a line for this test.
    include!("../../../../tests/released/e68f273/programs/raft_core.rs");

    #[test]
    fn the_program_for_release_e68f273_runs() {
        main().unwrap();
    }
}

mod e1f0757 {
    include!("../../../../tests/released/e1f0757/programs/raft_core.rs");

    #[test]
    fn the_program_for_release_e1f0757_runs() {
        main().unwrap();
    }
}

mod fd78344a {
    include!("../../../../tests/released/fd78344a/programs/raft_core.rs");

    #[test]
    fn the_program_for_release_fd78344a_runs() {
        main().unwrap();
    }
}
