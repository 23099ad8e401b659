#!/usr/bin/env bash
# parts.sh TARGET... makes each target in turn, also after a failure, and ends with one line for each: passed, failed
# or skipped, and its time. It fails if a target has failed.
#
# A target that cannot run a check on this machine prints SKIPPED and the reason. If $CI is set, that is a failure.
# The lines are also appended to the file $PARTS_SUMMARY, if that is set.
set -uo pipefail
log=$(mktemp) || exit
summary=()
trap 'rm "$log"; echo; printf "%s\n" "${summary[@]}"' EXIT
trap 'exit 130' INT TERM

status=0
for target; do
  echo "== make $target"
  SECONDS=0 result=passed reason=
  if ! env -u PARTS_SUMMARY make --no-print-directory "$target" </dev/null 2>&1 | tee "$log"; then
    result=failed
  elif reason=$(grep -aoE -m 1 'SKIPPED[:,].*' "$log"); then
    if [ -n "${CI-}" ]; then result=failed; else result=skipped; fi
  fi
  [ $result != failed ] || status=1
  printf -v line '%-29s %-7s %3d:%02d%s' "$target" $result $((SECONDS / 60)) $((SECONDS % 60)) "${reason:+  ${reason#*: }}"
  summary+=("$line")
  echo "$line" >>"${PARTS_SUMMARY:-/dev/null}"
done
exit $status
