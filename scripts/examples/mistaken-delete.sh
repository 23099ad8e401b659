#!/usr/bin/env bash
# A mistaken delete: a directory comes back from the history, and then from the archive. Other writes stay.
# shellcheck disable=SC2016 # commands are expanded when they run
# shellcheck source=lib.sh
source "$(dirname "$0")/lib.sh"
[ -z "${EXAMPLE_ENV-}" ] || fail "this example needs a member of its own; unset EXAMPLE_ENV"

step "Start a member with --backup-dir backups --backup-continuous, and store some settings."
start_witan 1 --backup-dir backups --backup-continuous
await "the archive to begin" 'witan verify backups'
run 'witanctl set /app/db postgres://db1'
run 'witanctl set /app/workers 8'

step "Somebody deletes /app. Other work goes on."
run 'witanctl rm --recursive /app'
run 'witanctl set /orders/1 paid'
run_fails 'witanctl get /app/db'

all_is_there() {
  assert "/app is back" '[ "$(witanctl get /app/db) $(witanctl get /app/workers)" = "postgres://db1 8" ]'
  assert "the later order is still there" '[ "$(witanctl get /orders/1)" = paid ]'
}

step "For 30 days the cluster itself has the directory."
run 'witanctl changes /app'
index=$(witanctl changes /app | awk 'NR == 1 { print $1 }')
run "witanctl undo /app $index --dry-run"
run "witanctl undo /app $index"
all_is_there

step "Later only the archive would have it. Delete it again, and find the first delete there."
run 'witanctl rm --recursive /app'
await "the archive to have the delete" 'witan changes --from backups /app | grep delete'
run 'witan changes --from backups /app'

step "Make a backup of the moment before it, and restore only /app."
moment=$(witan changes --from backups /app | awk '/delete/ && !seen++ { print $1 }')
run "witan replay --from backups --before $moment --to then.wbk"
run 'witanctl restore then.wbk /app'
all_is_there

step "Check the archive before the next bad day."
run 'witan verify backups'
run 'witanctl status'
expect 'witan1 has an archive that is'
