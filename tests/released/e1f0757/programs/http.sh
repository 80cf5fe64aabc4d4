#!/bin/sh
# Calls the HTTP routes that release e1f0757 added, and checks statuses, fields and the types of problems. At the first
# difference, it ends with an error.
#
# Usage: http.sh URL HOST:PORT
#
# The cluster has the running voters 1, 2 and 3. The second argument is a free address of this machine.
set -eu
url=$1
host=${2%:*}
port=${2##*:}

fail() {
  echo "$*" >&2
  exit 1
}

# call STATUSES METHOD PATH [ARGUMENT OF CURL]…: sends a request and checks that the status is one of these. The answer is
# in $answer.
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
  echo "$expected" | grep -qw "$status" || fail "$method $path: status $status, not $expected: $answer"
}

# send STATUSES ROUTE JSON: sends a body to a route about the members.
send() {
  call "$1" POST "/v1/members/$2" --header 'Content-Type: application/json' --data "$3"
}

# says TEXT…: checks that the answer has these texts, without regard to spaces.
says() {
  for text; do
    echo "$answer" | tr -d ' \n' | grep -qF "$text" || fail "$method $path: $text is missing in $answer"
  done
}

call 200 GET /v1/members
for name in answered_by configuration_index founders highest_id is_changing last_index leader members term \
  id host port priority standing goal; do
  says "\"$name\":"
done

send 200 transfer '{"id": 2}'
says '"leader":2'
send 200 transfer '{}'

# The node never runs, so a change can still wait for it.
send '200 202' add "{\"nodes\": [{\"host\": \"$host\", \"port\": $port, \"id\": 9, \"priority\": 10}], \"learner\": true}"
says '"id":9' '"priority":10' '"goal":"learner"'
send 409 transfer '{"id": 9}'
says urn:ftqueue:not-a-voter
send '200 202' remove '{"ids": [9]}'
send 200 promote '{"ids": [3]}'
says '"is_changing":false'

send 404 remove '{"ids": [77]}'
says urn:ftqueue:no-such-member
send 409 remove '{"ids": [1, 2, 3]}'
says urn:ftqueue:last-voter
