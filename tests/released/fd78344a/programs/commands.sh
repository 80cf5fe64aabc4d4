#!/bin/sh
# Calls the commands and flags that release fd78344a added to `ftq`, and checks exit codes and the keys of `--json`. At the
# first difference, it ends with an error.
#
# Usage: commands.sh HOST:PORT
#
# The argument is a free address of this machine, for one node. `ftq` must be on the PATH. The script writes into the current
# folder, which may be deleted afterwards.
set -eu
programs=$(dirname "$0")
stored=$programs/..

started=
trap 'test -z "$started" || kill $started 2>/dev/null || true' EXIT
trap 'exit 1' HUP INT TERM

fail() {
  echo "$*" >&2
  exit 1
}

# expect CODE ARGUMENT…: runs `ftq` and checks its exit code. Its output is in the file `output`.
expect() {
  expected=$1
  shift
  code=0
  ftq "$@" >output 2>errors </dev/null || code=$?
  test "$code" -eq "$expected" || fail "ftq $*: exit code $code, not $expected: $(cat output errors)"
}

# accept ARGUMENT…: checks that `ftq` knows these arguments, without running the command.
accept() {
  expect 0 "$@" --help
}

# has KEY…: checks the keys of the last JSON object.
has() {
  for key; do
    grep -q "\"$key\":" output || fail "the key $key is missing in $(cat output)"
  done
}

# says TEXT: checks that the last output has this text, without regard to spaces.
says() {
  tr -d ' \n' <output | grep -qF "$(echo "$1" | tr -d ' ')" || fail "$1 is missing in $(cat output)"
}

# judges VERDICT GUARANTEE…: checks the verdicts in the last JSON object.
judges() {
  verdict=$1
  shift
  for name; do
    tr -d '\n' <output | tr '{' '\n' | grep -F "\"$name\"" | grep -qF "\"$verdict\"" ||
      fail "$name is not $verdict in $(cat output)"
  done
}

# eventually COMMAND…: repeats a command until it succeeds.
eventually() {
  tries=0
  until "$@" >/dev/null 2>&1; do
    tries=$((tries + 1))
    test "$tries" -lt 1500 || fail "never succeeds: $*"
    sleep 0.02
  done
}

stop() {
  kill $started
  for process in $started; do
    wait "$process" || true
  done
  started=
}

# The simulator.
expect 0 sim --seed 1 --nodes 3 --seconds 3 --rate 10 --faults none --features none --trace run.ftq --json
has commit_ms wrong_step
for part in 0 1; do
  expect 0 fuzz --seeds 0..2 --part $part/2 --seconds 3 --faults none --jobs 1 --json
  has median_commit_ms p99_commit_ms runs_by_commit_ms
  mv output part-$part.json
done
expect 0 merge part-0.json part-1.json --json
has median_commit_ms p99_commit_ms runs_by_commit_ms
expect 0 export run.ftq --to tla --out run.tla
expect 0 export run.ftq --to raft-events --out run.jsonl

# Searches.
expect 0 explore basic --nodes 3 --spares 0 --features none --snapshot-after 9 --terms 1 --commands 0 --messages 2 --writes 0 \
  --crashes 0 --wipes 0 --changes 0 --transfers 0 --no-symmetry --jobs 1 --memory 1 --minutes 5 --json
says '"complete": true'
has stopped_by violation nodes founders features snapshot_after ablated bounds states represented_states transitions depth \
  node_states real_steps collision_chance seen not_seen warnings left_out memory_bytes wall_seconds interrupted
expect 1 explore --ablate vote_once --trace found.ftq --json
says '"property": "One Vote a Term"'
has detail steps simulator file not_saved
expect 1 replay found.ftq
expect 0 explore --from run.ftq --at 2 --terms 0 --commands 0
expect 3 explore --terms 9 --minutes 0.001 --json
says '"stopped_by": "time"'
accept explore --wipes 1 --guess

# Questions.
expect 0 explain run.ftq entry 1 is committed on node 2 --at 2 --json
says '"at_us": 2000000'
has question answer run causes text message from to kind label sent_us arrives_us previous_change_us next_change_us further
expect 0 explain run.ftq slowest call --json
has parts key name us
for question in 'role of node 2' 'node 2 leads' 'term of node 2' 'vote of node 2' 'timer of node 2' 'commit index of node 2' \
  'entry 7 on node 2' 'nextIndex of node 1 for node 2' 'item 42 in queue 1 on node 2' 'last call'; do
  expect 0 explain run.ftq "$question"
done
expect 0 explain "$stored/search.ftq"
expect 2 explain run.ftq role of node 9 --json
has error

# A run of FTQueue, and raft-events.
expect 0 check run.ftq
expect 0 check run.jsonl
expect 0 check "$programs/every-kind.jsonl" --json
judges held 'Election Safety' 'One Vote a Term' 'No Vote for a Worse Log' 'Leader Append-Only' 'Log Matching' \
  'Leader Completeness' 'State Machine Safety' Monotonic Linearizable
expect 2 check missing.log --json
has error
accept check tikv.log --region 3

# Patterns. Those that are only guessed prove no violation.
expect 0 check "$programs/every-name.log" "$programs/every-name.patterns" --json
judges held 'Election Safety' 'One Vote a Term' 'Leader Append-Only' 'Log Matching' 'State Machine Safety'
echo 'guessed: yes' | cat "$stored/own.patterns" - >guessed.patterns
expect 0 check "$stored/own.log" --patterns guessed.patterns --json
says '"guessed": true'
judges unknown 'Election Safety'
printf '000100 LEAD S0 became leader in T2\n000200 LEAD S1 became leader in T3\n' >other.log
expect 0 check other.log --save-patterns saved.patterns
grep -q '^guessed: yes' saved.patterns || fail "the patterns are not marked as guessed: $(cat saved.patterns)"

mkdir site
echo '<!doctype html><title>A built page</title>' >site/index.html
ftq check run.jsonl --open --no-browser --port 0 --site site >open.txt &
started=$!
eventually grep -q http://127.0.0.1: open.txt
stop

# A program of Maelstrom's protocol.
echo '{"term": "t", "prev_log_index": "after"}' >fields.json
expect 0 test --nodes 1 --faults none --rounds 1 --rate 50 --patience 60 --fields fields.json --out tested.jsonl --json \
  -- sh "$programs/registers.sh"
has leaders guarantees runs notices
judges held Linearizable
expect 0 check tested.jsonl
expect 2 test --nodes 1 -- false
accept test --faults split-vote,lag,cut,pause,loss,delay,reorder,kill --open --no-browser --port 0 --site site

# One node. Clients and a front end find it without cluster.toml.
mkdir servers recovered
expect 0 configure --config servers/cluster.toml "$1"
printf '\n[extensions]\nfast_failover = false\n' >>servers/cluster.toml
ftq node --config servers/cluster.toml --data data --id 1 --new 2>node.log &
started=$!
expect 0 client --config servers/cluster.toml --data data --patience 60 --timeout 60 create_queue 7
sed -n 's/^secret = "\(.*\)"$/\1/p' servers/cluster.toml >secret
expect 0 client --node "$1" --secret-file secret --patience 60 get_qid 7
expect 0 client members --node "$1" --secret-file secret --patience 60 --json
has history is_uncommitted
ftq front --node "$1" --secret-file secret --data data --listen 127.0.0.1:0 >front.txt 2>&1 &
started="$started $!"
eventually grep -q http://127.0.0.1: front.txt
stop

# A recovery from copies, and one in place. Without a terminal, the command needs --yes.
expect 0 store recover --config servers/cluster.toml --data recovered --from data --id 1 --yes
accept store recover --from data --id 2 --epoch 1
expect 0 store recover --config servers/cluster.toml --data data --dry-run
expect 2 store recover --config servers/cluster.toml --data data
expect 0 store recover --config servers/cluster.toml --data data --yes
ftq node --config servers/cluster.toml --data data --id 1 2>node.log &
started=$!
expect 0 client --config servers/cluster.toml --patience 60 get_qid 7
stop
