#!/bin/sh
# A cluster of one node for `ftq test`. It speaks Maelstrom's protocol, and stores each register in a file of the current folder.
set -eu
ends=',}'

# field NAME: prints the JSON of a field of the request.
field() {
  rest=${request#*\""$1"\":}
  echo "${rest%%["$ends"]*}"
}

while read -r line; do
  request=$(echo "$line" | tr -d ' ')
  type=$(field type | tr -d '"')
  register=register-$(field key)
  answer="\"type\": \"${type}_ok\""
  if test "$type" = init; then
    rm -f register-*
  elif test "$type" = write; then
    field value >"$register"
  elif ! test -f "$register"; then
    answer='"type": "error", "code": 20'
  elif test "$type" = read; then
    answer="$answer, \"value\": $(cat "$register")"
  elif test "$(cat "$register")" = "$(field from)"; then
    field to >"$register"
  else
    answer='"type": "error", "code": 22'
  fi
  echo "{\"src\": $(field dest), \"dest\": $(field src), \"body\": {$answer, \"in_reply_to\": $(field msg_id)}}"
done
