#!/usr/bin/env bash
# Publish and subscribe: one of two subscribers is killed, and misses nothing.
# shellcheck disable=SC2016 # commands are expanded when they run
# shellcheck source=lib.sh
source "$(dirname "$0")/lib.sh"
need curl curl jq jq

program bill <<'END'
echo "$(cat)" >>billed
END

program billing <<'END'
set -eo pipefail
topic=$url/v2/topics/orders
until curl -fsS -m 5 -X PUT $topic/subscribers/billing; do sleep 1; done
while true; do
  until page=$(curl -fsS -m 40 "$topic/messages?subscriber=billing&wait=true&timeout=30"); do sleep 1; done
  jq -r 'select(.missed > 0) | "missed \(.missed) messages"' <<<"$page" >&2
  jq -r '.messages[] | .valueBase64 // (.value | @base64)' <<<"$page" |
    while read -r message; do base64 -d <<<"$message" | ./bill; done
  until curl -fsS -m 5 -X PUT "$topic/subscribers/billing?position=$(jq -r .position <<<"$page")"; do sleep 1; done
done
END

step "Start a cluster of three."
start_witan 3

step "Two named subscribers listen to the topic orders: one with curl, and one with witanctl."
run 'tail -n +2 billing'
start billing ./billing
start shipping 'witanctl subscribe orders --name shipping'
await_log billing '"position"'
await_log shipping Subscribed
say "A third has no name, and gets server-sent events."
start events 'curl -sSN -H "Accept: text/event-stream" "$url/v2/topics/orders/messages?after=now"'
await_log events '^id:'

step "Publish with curl and with witanctl."
run 'curl -fsS $url/v2/topics/orders/messages -d "order 1"'
expect '^\{"id":"[0-9]{20}"\}$'
run 'witanctl publish orders "order 2" --keep 1h'
await "billing to finish order 2" 'curl -fsS $url/v2/topics/orders/subscribers/billing | grep "\"lag\":0"'

step "Kill billing, and publish while it is dead. A request that is repeated with its key publishes once."
crash billing
run 'curl -fsS $url/v2/topics/orders/messages -d "order 3" -H "Idempotency-Key: order-3" -m 5 --retry 60 --retry-delay 1 --retry-all-errors'
first=$out
run 'curl -fsS $url2/v2/topics/orders/messages -d "order 3" -H "Idempotency-Key: order-3"'
expect "$(jq -r .id <<<"$first")"
run 'curl -fsS $url/v2/topics/orders/messages -d "order 4"'
run 'curl -fsS $url/v2/topics/orders/subscribers/billing'
expect '"lag":2\}'

step "Start it again. It resumes at its position."
start billing ./billing
await "billing to get order 4" 'grep "order 4" billed'
for name in shipping events; do await_log $name 'order 4'; done
run 'cat billed'
all='order 1 order 2 order 3 order 4'
assert "billing has all four orders, once and in order" '[ "$(xargs <billed)" = "$all" ]'
assert "so has shipping" '[ "$(grep ^order shipping.log | uniq | xargs)" = "$all" ]'
run 'grep -B 1 "order 1" events.log'
assert "so has the stream" '[ "$(grep -o "order [0-9]" events.log | xargs)" = "$all" ]'

step "A subscriber that is away for longer than a message is kept is told."
await "both to finish order 4" 'curl -fsS $url/v2/topics/orders | jq -e ".lag == 0"'
crash billing
stop shipping
run 'curl -fsS "$url/v2/topics/orders/messages?keep=1s" -d "flash sale"'
await "the message to expire" 'curl -fsS $url/v2/topics/orders | jq -e ".messageCount == 4"'
run 'curl -fsS $url/v2/topics/orders/messages -d "order 5"'
run 'curl -fsS "$url/v2/topics/orders/messages?subscriber=billing"'
expect '^\{"messages":\[\{"id":"[0-9]+","value":"order 5"\}\],"missed":1,'
run 'witanctl subscribe orders --name shipping --count 1'
expect 'missed 1 message'
expect '^order 5$'
