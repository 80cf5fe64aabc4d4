#!/bin/sh
# Calls the commands and flags that release 253b8432 added to `ftq`. At the first difference, it ends with an error.
#
# Usage: commands.sh HOST:PORT
#
# The argument is a free address of this machine, for one node. `ftq` must be on the PATH. The script writes into the current
# folder, which may be deleted afterwards.
set -eu
programs=$(dirname "$0")

node=
trap 'test -z "$node" || kill $node 2>/dev/null || true' EXIT
trap 'exit 1' HUP INT TERM

# The lab needs Go, so this only checks that `ftq` knows the flags.
ftq lab --rounds 2 --fields fields.json --out runs --json --help >/dev/null
ftq lab --open --no-browser --port 0 --site site --help >/dev/null

# The flags of Maelstrom.
cp "$programs/../../fd78344a/programs/registers.sh" .
chmod +x registers.sh
ftq test --workload lin-kv --bin ./registers.sh --node-count 1 --time-limit 1 --rate 50 --concurrency 2n --latency 1 \
  --test-count 1 --log-stderr --faults none --patience 60 --json >tested.json
grep -q '"guarantees":' tested.json
ftq test --nemesis partition --nemesis-interval 5 --help >/dev/null

# A backup through a pipe, for a node that never founds a cluster.
ftq configure "$1"
ftq node --id 1 --new &
node=$!
ftq client --patience 60 create_queue 7
ftq client --patience 60 push 1 42
ftq store backup --to - >backup.tar
kill $node
wait $node || true
ftq store restore --from - --data restored <backup.tar
ftq node --id 1 --data restored --never-found &
node=$!
test "$(ftq client --patience 60 pop 1)" = 42
