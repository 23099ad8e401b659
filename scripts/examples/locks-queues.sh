#!/usr/bin/env bash
# Locks and queues: three workers share jobs, of which one loses its worker and one always
# fails; then a lock holder is paused. docs/guides/locks-queues.md is its guide.
source "$(dirname "$0")/lib.sh"
need curl curl

# The job "slow" takes until the file "hurry" exists, and "poison" always fails.
cat >work <<'END'
#!/bin/sh
job=$(cat)
echo "$1 takes $job, try $WITAN_JOB_TRY" >>jobs.log
case $job in
  slow) until [ -e hurry ]; do sleep 0.2; done ;;
  poison) [ -e fixed ] || exit 1 ;;
esac
echo "$1 has done $job" >>jobs.log
END

cat >worker <<'END'
#!/bin/sh
while true; do witanctl queue pop mail --ttl 10 --max-tries 3 -- ./work $1 || sleep 1; done
END

# bill VALUE writes only if the key of its holder still exists.
cat >bill <<'END'
#!/bin/sh
witanctl batch <<JSON
{"ops": [{"op": "check", "key": "$WITAN_LEASE_KEY", "prevExist": true},
         {"op": "set", "key": "/billing/total", "value": "$1"}]}
JSON
END

# slow-holder stands for a program that has checked its lock, and is paused before it writes.
# A command of "witanctl lock" would be stopped first, so it runs beside the lock.
cat >slow-holder <<'END'
#!/bin/sh
witanctl lock /billing/lock --ttl 10 -o json | {
  read -r lease && echo "$lease"
  export WITAN_LEASE_KEY=$(echo "$lease" | cut -d '"' -f 4)
  until [ -e computed ]; do sleep 0.2; done
  ./bill stale
}
END
chmod +x work worker bill slow-holder

step "Start witan and three workers"
start_witan 1
run 'tail -n 1 worker'
for name in worker1 worker2 worker3; do start $name './worker $name'; done

step "Each job goes to one worker"
run 'witanctl queue push mail one'
run 'witanctl queue push mail two'
run 'curl -fsS $url/v2/keys/queues/mail/jobs -XPOST -d value=three'
for job in one two three; do await_log jobs "has done $job"; done
run 'grep done jobs.log'

step "A worker is killed in the middle of a job; within the TTL of 10 s the job comes back"
run 'witanctl queue push mail slow'
await_log jobs 'takes slow'
victim=${out%% *}
crash "$victim"
touch hurry
await_log jobs 'has done slow'
run 'grep slow jobs.log'
expect 'takes slow, try [23]'
expect_not "$victim has done"

step "A job that always fails is set aside after three tries, and the next one is done"
run 'witanctl queue push mail poison'
run 'witanctl queue push mail four'
await "the job to be set aside" 'witanctl queue failed mail | grep poison'
await_log jobs 'has done four'
run 'grep -e poison -e four jobs.log'
expect 'takes poison, try 3'
expect_not 'try 4|has done poison'
run 'witanctl queue failed mail'
run 'curl -fsS $url/v2/keys/queues/mail/failed'
expect '"value":"poison"'
say "Once its cause is fixed, it is put back:"
touch fixed
run 'witanctl queue retry mail --all'
await_log jobs 'has done poison'
say "  $out"
await "an empty queue" 'jobs=$(witanctl ls /queues/mail/jobs) && [ -z "$jobs" ]'

step "A holder of a lock is paused for longer than its TTL, and another takes over"
run 'tail -n 4 bill'
start holder ./slow-holder
await_log holder '"token"'
say "  $out"
key=$(cut -d '"' -f 4 <<<"$out")
pause holder
run 'witanctl lock /billing/lock --ttl 1m --wait 90s -- ./bill fresh'

step "The first holder wakes up and writes; witan refuses"
touch computed
resume holder
! finish holder || fail "the late write has succeeded"
run 'tail -n +2 holder.log'
expect "Key not found \($key\)"
say "The same write with curl:"
sed -n "s,\$WITAN_LEASE_KEY,$key,; s,\$1,stale,; /\"op\"/p" bill >late.json
run 'cat late.json'
run_fails 'curl -sS --fail-with-body $url/v2/batch --json @late.json'
expect '"errorCode":100.*"op":0'
run 'witanctl get /billing/total'
expect '^fresh$'
