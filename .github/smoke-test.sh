#!/usr/bin/env bash
# Runs the commands of the `ftq` on the PATH once, as a user of its system does. Most tests with server processes run only on Linux.
#
# Usage: .github/smoke-test.sh windows|unix
set -euo pipefail

system=$1
repository=$(cd "$(dirname "$0")/.." && pwd)
folder=$(mktemp -d)
server=
trap 'if [ -n "$server" ]; then kill "$server"; wait "$server" || true; fi; cd /; rm -rf "$folder" || true' EXIT
cd "$folder"
if [ "$system" = windows ]; then slash=\\; else slash=/; fi

fail() {
  cat out.txt
  echo "smoke test: $1" >&2
  exit 1
}

# Runs ftq. Its exit code must be the first argument, and its output must contain the second.
expect() {
  local code=$1 text=$2 ended=0
  shift 2
  echo "ftq $*"
  ftq "$@" > out.txt 2>&1 < /dev/null || ended=$?
  [ "$ended" = "$code" ] || fail "the exit code is $ended, not $code"
  grep -qF -- "$text" out.txt || fail "the output lacks: $text"
}

# Starts ftq as a server, and waits until its output contains the first argument.
start() {
  local text=$1
  shift
  echo "ftq $* &"
  ftq "$@" > server.txt 2>&1 < /dev/null &
  server=$!
  for _ in $(seq 60); do
    if grep -qF -- "$text" server.txt; then return; fi
    sleep 1
  done
  cp server.txt out.txt
  fail "the server has not printed: $text"
}

stop() {
  kill "$server"
  wait "$server" || true
  server=
}

mkdir "my runs"
run="my runs${slash}failure.ftq"
expect 0 trace_hash sim --seed 7 --seconds 5 --json
expect 1 "ftq replay" fuzz --seeds 0..2000 --ablate check_previous_entry --trace "$run"
# The printed command must work as it is.
repeat=$(grep -o 'ftq replay .*' out.txt | tail -n 1)
eval "expect 1 violat ${repeat#ftq }"
expect 0 "Node" explain "$run" role of node 1
expect 1 "" export "$run" --to raft-events --out "my runs${slash}events.jsonl"
expect 1 broken check "my runs${slash}events.jsonl"
expect 1 "ftq open" explore --ablate vote_once --trace "my runs${slash}search.ftq"

mkdir logs
for log in "$repository"/crates/own-raft/readers/tests/samples/etcd-json/*; do
  awk '{ printf "%s\r\n", $0 }' "$log" > "logs/$(basename "$log")"
done
expect 0 held check logs

start http:// open "$run" --no-browser --port 0
address=$(grep -o 'http://[0-9.:]*' server.txt)
curl -fsS "$address/" -o out.txt
grep -q '<html' out.txt || fail "the server has no page"
curl -fsS "$address/saved-run" | cmp - "my runs/failure.ftq"
stop

if [ "$system" = windows ]; then
  for command in cluster "configure 127.0.0.1" node "store check" controller "test -- node" "bench servers" evaluate; do
    # shellcheck disable=SC2086 # Each word is an argument.
    expect 2 WSL $command
  done
  if [ -e ftqueue-data ] || [ -e ftqueue-evaluation ] || [ -e cluster.toml ]; then fail "a refused command has left a file"; fi
else
  start "is the leader" cluster --nodes 3 --port 0
  expect 0 "" client create_queue 7
  expect 0 "" client push 1 42
  stop
  expect 0 "" store check
  start "is the leader" cluster --port 0
  expect 0 42 client pop 1
  stop
fi
echo "smoke test: passed"
