#!/usr/bin/env bash
# race.sh COMMAND... runs go test -race, and once more if the detector itself has crashed and nothing else has failed.
#
# In Go 1.26 all timers of a synctest bubble share one context of the detector, although several threads can fire
# them at once. On rare occasions the detector ends such a test binary without a verdict (https://go.dev/issue/78156).
set -uo pipefail
log=$(mktemp) || exit
trap 'rm "$log"' EXIT

"$@" 2>&1 | tee "$log" && exit
crashes=$(grep -ac '^ThreadSanitizer: CHECK failed' "$log")
if ((crashes == 0 || crashes != $(grep -ac $'^FAIL\t' "$log"))) || grep -aqE -e '--- FAIL|DATA RACE' "$log"; then
  exit 1
fi
echo "The race detector has crashed, so those packages run again." >&2
"$@"
