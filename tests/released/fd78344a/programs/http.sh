#!/bin/sh
# Uses what release fd78344a added to HTTP: keys in quotes, and two fields of the members. At the first difference, it ends with
# an error.
#
# Usage: http.sh URL
#
# The cluster has a leader, and no queue with the label 78.
set -eu
url=$1

fail() {
  echo "$*" >&2
  exit 1
}

# call STATUS METHOD PATH [ARGUMENT OF CURL]…: sends a request and checks the status. The answer is in $answer.
call() {
  expected=$1
  method=$2
  path=$3
  shift 3
  answer=$(curl --silent --show-error --max-time 30 --request "$method" --write-out '\n%{http_code}' "$@" "$url$path")
  status=${answer##*
}
  answer=${answer%
*}
  test "$status" = "$expected" || fail "$method $path: status $status, not $expected: $answer"
}

# send STATUS PATH KEY JSON: sends a write with a key.
send() {
  call "$1" POST "$2" --header "Idempotency-Key: $3" --header 'Content-Type: application/json' --data "$4"
}

# says TEXT…: checks that the answer has these texts, without regard to spaces.
says() {
  for text; do
    echo "$answer" | tr -d ' \n' | grep -qF "$text" || fail "$method $path: $text is missing in $answer"
  done
}

send 201 /v1/queues '"create 78"' '{"label": 78}'
queue=/v1/queues/$(echo "$answer" | sed -n 's/.*"qid": *\([0-9]*\).*/\1/p')

call 409 POST "$queue/pop" --header 'Idempotency-Key: "early"'
for _ in once again; do
  send 201 "$queue/items" '"order 17"' '{"items": [44]}'
done
send 422 "$queue/items" '"order 17"' '{"items": [45]}'
says urn:ftqueue:key-reused

# The refusal is final, although the queue has an item now. The bare key is another key.
call 409 POST "$queue/pop" --header 'Idempotency-Key: "early"'
says urn:ftqueue:queue-empty
call 200 POST "$queue/pop" --header 'Idempotency-Key: early'
says '"item":44'
call 200 GET "$queue/size"
says '"size":0'

call 200 GET /v1/members
says '"history":' '"is_uncommitted":'
