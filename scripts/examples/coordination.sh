#!/usr/bin/env bash
# Notification and coordination: five agents roll out a change, two at a time, and
# only when all are ready. docs/coordination.md explains it.
source "$(dirname "$0")/lib.sh"
need curl curl jq jq

# restart stands for the restart of a service.
program restart <<'END'
echo "$1 down" >>restarts.log
sleep 1
echo "$1 up with $2" >>restarts.log
END

program deploy <<'END'
agent=$1 version=$ETCD_WATCH_VALUE run=$1-$(date +%s)
send() { curl -sS -m 2 --retry 10 --retry-delay 1 --retry-max-time 10 --retry-all-errors "$@"; }
await() { until curl -fsS -m 40 -X POST "$@"; do sleep 1; done; }
await "$url/v2/barriers/ready-$version?count=6&name=$agent&timeout=30" -H "Idempotency-Key: $run"
until lock=$url/v2/locks/restart/$(await "$url/v2/locks/restart?limit=2&ttl=20&wait=true&timeout=30" | jq -r .id) &&
  send -X PUT $lock | grep -q '"token"'; do sleep 1; done
./restart $agent $version & work=$!
while sleep 2 && kill -0 $work 2>/dev/null; do send -X PUT $lock | grep -q '"token"' || kill $work; done &
wait $work || exit
send -X DELETE $lock
await "$url/v2/barriers/done-$version?count=6&name=$agent&timeout=30" -H "Idempotency-Key: $run"
END

program deploy-witanctl <<'END'
agent=$1 version=$ETCD_WATCH_VALUE
set -e
witanctl barrier ready-$version 6 --name $agent --ttl 1m
witanctl lock restart --limit 2 --ttl 1m -- ./restart $agent $version
witanctl barrier done-$version 6 --name $agent --ttl 1m
END

program operate <<'END'
for step in ready done; do
  curl -sS --fail-with-body -m 40 --retry 300 --retry-delay 1 --retry-max-time 300 --retry-all-errors -X POST \
    "$url/v2/barriers/$step-$version?count=6&name=operator&timeout=30" -H "Idempotency-Key: operator-$(date +%s)" || exit
done
END

# rolled_out VERSION checks that each agent has restarted once, and no more than two together.
rolled_out() {
  local peak
  run 'cat restarts.log'
  peak=$(awk '/down/ && ++down > peak { peak = down } /up/ { down-- } END { print peak }' restarts.log)
  assert "all five run $1" "[ \$(grep -c 'up with $1' restarts.log) = 5 ]"
  assert "no more than two were down at once (the most was $peak)" "[ $peak -le 2 ]"
  : >restarts.log
}

step "Start witan, and five agents that deploy each change of /app/version: four with curl, one with witanctl"
start_witan 1
run 'tail -n +2 deploy deploy-witanctl operate'
run 'curl -fsS $url/v2/keys/app/version -X PUT -d value=v1'
index=$(jq .node.modifiedIndex <<<"$out")
for agent in agent1 agent2 agent3 agent4; do
  start $agent 'witanctl exec-watch /app/version --after-index $index --parallel 1 -- ./deploy $agent'
done
start agent5 'witanctl exec-watch /app/version --after-index $index --parallel 1 -- ./deploy-witanctl agent5'

step "One write notifies all five; a long poll with curl sees it too"
run 'curl -fsS $url/v2/settings/app'
view=$(jq -r .view <<<"$out")
start poll 'curl -fsS "$url/v2/settings/app?wait=true&view=$view&timeout=30"'
run 'curl -fsS $url/v2/keys/app/version -X PUT -d value=v2'
finish poll || fail "the long poll has failed"
run 'cat poll.log'
expect '"version":"v2"'

step "When all are ready they restart, two at a time"
run 'version=v2 ./operate'
rolled_out v2

step "agent4 hangs. The next change halts before anything restarts, and the operator sees who is there"
pause agent4
version=v3
run 'witanctl set /app/version v3'
await "four agents at the barrier" '[ $(witanctl ls /barriers/ready-v3 | wc -l) = 4 ]'
run_fails 'curl -sS --fail-with-body -X POST "$url/v2/barriers/ready-$version?count=6&name=operator&timeout=1s"'
expect '"present":\["agent1","agent2","agent3","agent5","operator"\]'
say "Given the names that are expected, it says who is missing:"
run_fails 'witanctl barrier ready-$version 6 --name operator --expect agent1,agent2,agent3,agent4,agent5,operator --wait 2s'
expect 'here: agent1, agent2, agent3, agent5, operator; missing: agent4$'
assert "no agent has restarted" '[ ! -s restarts.log ]'

step "agent4 runs again and gets the change that it has missed; the rollout goes on"
resume agent4
run 'version=v3 ./operate'
rolled_out v3
