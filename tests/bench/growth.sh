#!/usr/bin/env bash
# Counts the instructions per event of whole runs, or compares those of a small
# and a large cluster.
#
#   growth.sh LIMIT WRINGER SCENARIO
#   growth.sh LIMIT WRINGER SMALL LARGE
#
# Each scenario is run under cachegrind at two lengths; the difference of the
# instructions is divided by that of the events, so that start-up drops out.
# The runs of the large one are shorter, because it has more events. Its final
# checks would outweigh so short a load, so a comparison stops before them. Exit: 0 if
# the figure or the ratio is at or under LIMIT, 1 above or without valgrind.
set -euo pipefail

limit=$1 wringer=$2 small=$3 large=${4:-}

command -v valgrind >/dev/null || {
  echo "valgrind is not installed: apt-get install valgrind"
  exit 1
}
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

# Sets `events` and `instructions` to those of a run of scenario $1 for $2.
count() {
  local code=0
  # Not callgrind: it can abort if the timer of the wall limit interrupts a fiber.
  valgrind --tool=cachegrind --cache-sim=no --cachegrind-out-file=/dev/null \
    "$wringer" run "$1" \
    --no-keep --json --set run.length="$2" --set run.limits.wall=1h ${large:+--until "$2"} \
    >"$folder/report" 2>"$folder/log" || code=$?
  events=$(sed -n 's/.*"events":\([0-9]*\).*/\1/p' "$folder/report")
  instructions=$(awk '/I +refs:/ {gsub(",", ""); print $4}' "$folder/log")
  if [[ $code != 0 || -z $events || -z $instructions ]]; then
    echo "$1 for $2 ended with exit code $code:"
    tail -n 20 "$folder/log"
    head -c 2000 "$folder/report"
    exit 1
  fi
}

# Sets `per_event` to the instructions per event of scenario $1 between the
# lengths $2 and $3.
compare_lengths() {
  count "$1" "$2"
  local few_events=$events few_instructions=$instructions
  count "$1" "$3"
  per_event=$(((instructions - few_instructions) / (events - few_events)))
}

if [[ -z $large ]]; then
  compare_lengths "$small" 1s 3s
  echo "$per_event instructions per event (gate $limit)"
  exit $((per_event > limit))
fi
compare_lengths "$small" 4s 12s
few_nodes=$per_event
compare_lengths "$large" 400ms 1200ms
awk -v a="$few_nodes" -v b="$per_event" -v limit="$limit" 'BEGIN {
  printf "%d and %d instructions per event: %.2f times (gate %s)\n",
         a, b, b / a, limit
  exit b / a > limit
}'
