#!/usr/bin/env bash
# Locks and queues: two workers share jobs, of which one loses its worker and one always
# fails; then a lock's holder writes too late. docs/queues.md and docs/coordination.md explain it.
source "$(dirname "$0")/lib.sh"
need curl curl jq jq

# The job "slow" takes until the file "hurry" exists, and "poison" always fails.
program work <<'END'
job=$(cat)
echo "$WORKER takes $job" >>jobs.log
case $job in
  slow) until [ -e hurry ]; do sleep 0.2; done ;;
  poison) [ -e fixed ] || exit 1 ;;
esac
echo "$WORKER has done $job" >>jobs.log
END

program worker <<'END'
send() { curl -sS -m 2 --retry 10 --retry-delay 1 --retry-max-time 10 --retry-all-errors "$@"; }
key= job=$(mktemp) || exit
trap 'kill $(jobs -p) 2>/dev/null; rm "$job"' EXIT
while true; do
  key=${key:-$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')}
  reply=$(curl -fsS -m 13 -D - -o "$job" -w '%{http_code}' -H "Idempotency-Key: $key" -X POST \
    "$url/v2/queues/mail/claims?raw=true&ttl=20&maxTries=3&wait=true&timeout=10") || [[ $reply == *410 ]] || { sleep 1; continue; }
  key= id=$(awk -F '[ \r]' 'tolower($1) == "x-witan-claim:" {print $2}' <<<"$reply")
  claim=$url/v2/queues/mail/claims/$id
  [ "$id" ] && send -X PUT $claim | grep -q '"token"' || continue   # no job came, or its claim has expired
  ./work <"$job" & work=$!
  while sleep 2 && kill -0 $work 2>/dev/null; do send -X PUT $claim | grep -q '"token"' || kill $work; done &
  if wait $work; then send -X DELETE $claim; else send -X DELETE "$claim?retry=1s"; fi
done
END

# report fails if another report is running.
program report <<'END'
mkdir running && sleep 0.5 && rmdir running && echo reported
END

program nightly <<'END'
send() { curl -sS -m 2 --retry 10 --retry-delay 1 --retry-max-time 10 --retry-all-errors "$@"; }
until held=$(curl -fsS -m 40 -X POST "$url/v2/locks/nightly?ttl=20&wait=true&timeout=30") &&
  lock=$url/v2/locks/nightly/$(jq -r .id <<<"$held") && send -X PUT $lock | grep -q '"token"'; do sleep 1; done
./report & work=$!
trap 'kill $work 2>/dev/null; wait $work; send -X DELETE $lock' EXIT
while sleep 2 && kill -0 $work 2>/dev/null; do send -X PUT $lock | grep -q '"token"' || kill $work; done &
wait $work
END

program bill <<'END'
jq -n --arg lock "$WITAN_LEASE_KEY" --arg total "$1" \
  '{ops: [{op: "check", key: $lock, prevExist: true}, {op: "set", key: "/billing/total", value: $total}]}' |
  curl -sS --fail-with-body $url/v2/batch --json @-
END

step "Start witan. Three reports start at once, two under curl and one under witanctl, and take turns"
start_witan 1 --groups 3 # as in make demo
run 'tail -n +2 nightly'
start report1 ./nightly
start report2 ./nightly
start report3 'witanctl lock nightly -- ./report'
for name in report1 report2 report3; do finish $name || fail "$name has failed"; done
run 'grep reported report?.log'
assert "each has run alone" '[ "$(cat report?.log | grep -cx reported)" = 3 ]'
run 'curl -fsS $url/v2/locks/nightly'
expect '"holders":\[\],"waiters":\[\]'

step "curl adds a job, and witanctl does it"
run 'curl -fsS $url/v2/queues/mail/jobs -d one'
expect '^\{"id":"[0-9]{20}"\}$'
WORKER=witanctl run 'witanctl queue pop mail --ttl 20 --max-tries 3 -- ./work'
assert "the job is done" 'grep "witanctl has done one" jobs.log'

step "Two workers use curl. Each job goes to one of them, and a delayed job waits for its time"
run 'tail -n +2 worker'
for name in worker1 worker2; do WORKER=$name start $name ./worker; done
run 'curl -fsS "$url/v2/queues/mail/jobs?delay=1h" -d reminder'
run 'witanctl queue push mail two'
run 'curl -fsS $url/v2/queues/mail/jobs -d three'
echo greetings >letter
run 'curl -fsS $url/v2/queues/mail/jobs --data-binary @letter -H "Idempotency-Key: letter-17" -m 5 --retry 60 --retry-delay 1 --retry-all-errors'
for job in two three greetings; do await_log jobs "has done $job"; done
run 'grep done jobs.log'

step "A worker is killed in the middle of a job; within the TTL of 20 s the job comes back"
run 'curl -fsS $url/v2/queues/mail/jobs -d slow'
await_log jobs 'takes slow'
victim=${out%% *}
crash "$victim"
touch hurry
await_log jobs 'has done slow'
run 'grep slow jobs.log'
expect_not "$victim has done"

step "A job that always fails is set aside after three tries, and the next one is done"
run 'curl -fsS $url/v2/queues/mail/jobs -d poison'
job=$(jq -r .id <<<"$out")
run 'curl -fsS $url/v2/queues/mail/jobs -d four'
await "the job to be set aside" 'curl -fsS $url/v2/queues/mail/failed | grep poison'
await_log jobs 'has done four'
run 'grep -e poison -e four jobs.log'
assert "it was tried three times" '[ "$(grep -c poison jobs.log)" = 3 ]'
run 'curl -fsS $url/v2/queues/mail/failed'
expect "\"id\":\"$job\",\"value\":\"poison\""
say "Once its cause is fixed, it is put back:"
touch fixed
run 'curl -fsS -X POST $url/v2/queues/mail/failed/$job/retry'
await_log jobs 'has done poison'
say "  $out"
await "only the delayed job to be left" 'curl -fsS $url/v2/queues/mail | grep "\"ready\":0,\"claimed\":0"'
run 'curl -fsS $url/v2/queues/mail'
expect '"delayed":1,"failed":0'

step "A lock passes from one holder to another, who writes"
run 'tail -n +2 bill'
run 'witanctl lock /billing/lock -- printenv WITAN_LEASE_KEY >first.key'
run 'witanctl lock /billing/lock -- ./bill fresh'

step "The first holder writes too late; witan refuses"
run_fails 'WITAN_LEASE_KEY=$(cat first.key) ./bill stale'
expect "\"errorCode\":100.*$(cat first.key).*\"op\":0"
run 'witanctl get /billing/total'
expect '^fresh$'
