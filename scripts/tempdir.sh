#!/bin/sh
# Prints the directory for the temporary files of tests: $TMPDIR if it is set, else /dev/shm if that has
# 6 GiB free and lets programs run, else /tmp.
if [ -z "${TMPDIR:-}" ] && [ -w /dev/shm ] &&
  [ "$(df -Pk /dev/shm | awk 'NR == 2 { print $4 }')" -ge $((6 << 20)) ] &&
  ! grep -qs '^[^ ]* /dev/shm [^ ]* [^ ]*noexec' /proc/mounts; then
  echo /dev/shm
else
  echo "${TMPDIR:-/tmp}"
fi
