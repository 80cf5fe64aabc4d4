#!/bin/sh
# Calls the commands and flags that release e1f0757 added to `ftq`, and checks exit codes and the keys of `--json`. At the
# first difference, it ends with an error.
#
# Usage: commands.sh HOST:PORT HOST:PORT HOST:PORT
#
# The arguments are free addresses of this machine, for two founders and a node that joins. The first is at 127.0.0.1, where
# `ftq health` asks. `ftq` must be on the PATH. The current folder must contain sim.ftq of that release, and may be deleted
# afterwards.
set -eu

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
  tr -d ' \n' <output | grep -qF "$1" || fail "$1 is missing in $(cat output)"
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

# members CODE ARGUMENT…: runs `ftq client members`.
members() {
  code=$1
  shift
  expect "$code" client members "$@" --config servers/cluster.toml --patience 60 --timeout 60 --json
}

has_member() {
  ftq client members list --config servers/cluster.toml --json | tr -d ' \n' | grep -qF "\"id\":$1"
}

stop() {
  kill $started
  for process in $started; do
    wait "$process" || true
  done
  started=
}

for shell in bash zsh fish; do
  expect 0 completions $shell
  says ftq
done
expect 0 man
says .TH

expect 0 sim --seed 7 --nodes 3 --seconds 1 --faults none --features all,-pre_vote --priorities 1:90,3:0 --json
has seed violations trace_hash
expect 0 fuzz --seeds 0..1 --seconds 1 --faults none --jobs 1 --features none --priorities none --json
has seeds violations

# These need a table of this very version, or another program.
accept ablations --known table.md
accept bench core --peers

mkdir servers site
echo '<!doctype html><title>A built page</title>' >site/index.html
ftq open sim.ftq --no-browser --port 0 --site site >open.txt &
started=$!
eventually grep -q http://127.0.0.1: open.txt
stop

# Two founders, and a node that joins, is promoted, leads and is removed.
expect 0 configure --config servers/cluster.toml "$1" "$2"
for id in 1 2; do
  ftq node --config servers/cluster.toml --data data --id $id --new 2>node-$id.log &
  started="$started $!"
done
expect 0 client --config servers/cluster.toml --patience 60 --timeout 60 create_queue 7
eventually ftq health --config servers/cluster.toml --data data --id 1 --ready
expect 0 store backup --config servers/cluster.toml --data data --to copies
members 0
has answered_by configuration_index founders highest_id is_changing last_index leader members term
members 0 list
has id host port priority standing goal

sed -n 's/^secret = "\(.*\)"$/\1/p' servers/cluster.toml >secret
mkdir third
ftq node --config third/cluster.toml --join "$1" --advertise "$3" --listen "${3%:*}" --secret-file secret --learner \
  --priority 70 2>node-3.log &
started="$started $!"
eventually has_member 3
members 0 add 3 --learner --priority 60
says '"standing":"learner"'
members 1 transfer 3
members 0 promote 3
members 0 transfer 3
says '"leader":3'
members 0 remove 3
expect 0 client --config servers/cluster.toml --patience 60 create_queue 8
stop

# The backup has only the first queue.
expect 0 store restore --config servers/cluster.toml --data data --from copies
accept store restore --from copies --id 2 --epoch 1
for id in 1 2; do
  ftq node --config servers/cluster.toml --data data --id $id 2>node-$id.log &
  started="$started $!"
done
expect 0 client --config servers/cluster.toml --patience 60 get_qid 7
expect 1 client --config servers/cluster.toml --patience 60 get_qid 8
stop
