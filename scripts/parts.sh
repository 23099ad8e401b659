#!/usr/bin/env bash
# parts.sh TARGET... makes each target in turn, also after a failure, and ends with one line for each: passed, failed
# or skipped, and its time. It fails if a target has failed.
#
# A target that cannot run a check on this machine prints SKIPPED and the reason. If $CI is set, that is a failure.
# The lines are also appended to the file $PARTS_SUMMARY, and an excerpt of a failed target's output to the file
# $PARTS_FAILURES, if those are set.
set -uo pipefail
log=$(mktemp) || exit
summary=()
trap 'rm "$log"; echo; printf "%s\n" "${summary[@]}"' EXIT
trap 'exit 130' INT TERM

# excerpt prints the first failed tests with what they logged, and the end of the output.
excerpt() {
  echo "== $1 failed"
  { grep -aE -m 3 -B 10 -A 5 '^ *--- FAIL|^panic: ' "$log"; tail -n 40 "$log"; } | cut -c 1-300
}

status=0
for target; do
  echo "== make $target"
  SECONDS=0 result=passed reason=
  if ! env -u PARTS_SUMMARY -u PARTS_FAILURES make --no-print-directory "$target" </dev/null 2>&1 | tee "$log"; then
    result=failed
  elif reason=$(grep -aoE -m 1 'SKIPPED[:,].*' "$log"); then
    if [ -n "${CI-}" ]; then result=failed; else result=skipped; fi
  fi
  if [ $result = failed ]; then
    status=1
    excerpt "$target" >>"${PARTS_FAILURES:-/dev/null}"
  fi
  printf -v line '%-29s %-7s %3d:%02d%s' "$target" $result $((SECONDS / 60)) $((SECONDS % 60)) "${reason:+  ${reason#*: }}"
  summary+=("$line")
  echo "$line" >>"${PARTS_SUMMARY:-/dev/null}"
done
exit $status
