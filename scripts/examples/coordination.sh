#!/usr/bin/env bash
# Notification and coordination: five agents roll out a change, two at a time, and
# only when all are ready. docs/guides/coordination.md is its guide.
source "$(dirname "$0")/lib.sh"
need curl curl

# restart stands for the restart of a service.
cat >restart <<'END'
#!/bin/sh
echo "$1 down" >>restarts.log
sleep 1
echo "$1 up with $2" >>restarts.log
END

cat >deploy <<'END'
#!/bin/sh
agent=$1 version=$ETCD_WATCH_VALUE
set -e
witanctl barrier ready-$version 6 --name $agent --expect $EVERYONE --ttl 1m
witanctl lock restart --limit 2 --ttl 1m -- ./restart $agent $version
witanctl barrier done-$version 6 --name $agent --expect $EVERYONE --ttl 1m
END
chmod +x restart deploy

# rolled_out VERSION checks that each agent has restarted once, and no more than two together.
rolled_out() {
  local peak
  run 'cat restarts.log'
  peak=$(awk '/down/ && ++down > peak { peak = down } /up/ { down-- } END { print peak }' restarts.log)
  assert "all five run $1" "[ \$(grep -c 'up with $1' restarts.log) = 5 ]"
  assert "no more than two were down at once (the most was $peak)" "[ $peak -le 2 ]"
  : >restarts.log
}

step "Start witan, and five agents that run ./deploy for each change of /app/version"
start_witan 1
run 'cat deploy'
export EVERYONE=agent1,agent2,agent3,agent4,agent5,operator
show "export EVERYONE=$EVERYONE"
run 'curl -fsS $url/v2/keys/app/version -XPUT -d value=v1'
index=$(sed -E 's/.*"modifiedIndex":([0-9]+).*/\1/' <<<"$out")
for agent in agent1 agent2 agent3 agent4 agent5; do
  start $agent 'witanctl exec-watch /app/version --after-index $index --parallel 1 -- ./deploy $agent'
done

step "One write notifies all five; a long poll with curl sees it too"
next=$((index + 1))
start poll 'curl -fsS "$url/v2/keys/app/version?wait=true&waitIndex=$next"'
run 'witanctl set /app/version v2'
finish poll || fail "the long poll has failed"
run 'cat poll.log'
expect '"value":"v2"'

step "When all are ready they restart, two at a time"
version=v2
run 'witanctl barrier ready-$version 6 --name operator --expect $EVERYONE --wait 90s'
run 'witanctl barrier done-$version 6 --name operator --expect $EVERYONE --wait 90s'
rolled_out v2

step "agent4 hangs. The next change halts before anything restarts, and names it"
pause agent4
version=v3
run 'witanctl set /app/version v3'
await "four agents at the barrier" '[ $(witanctl ls /barriers/ready-v3 | wc -l) = 4 ]'
run_fails 'witanctl barrier ready-$version 6 --name operator --expect $EVERYONE --wait 3s'
expect 'here: agent1, agent2, agent3, agent5, operator; missing: agent4$'
assert "no agent has restarted" '[ ! -s restarts.log ]'
say "Who waits is in plain keys:"
run 'curl -fsS $url/v2/keys/barriers/ready-$version | grep -o "agent[0-9]"'
expect agent5
expect_not agent4

step "agent4 runs again and gets the change that it has missed; the rollout goes on"
resume agent4
run 'witanctl barrier ready-$version 6 --name operator --expect $EVERYONE --wait 90s'
run 'witanctl barrier done-$version 6 --name operator --expect $EVERYONE --wait 90s'
rolled_out v3
