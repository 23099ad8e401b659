#!/usr/bin/env bash
# Publish and subscribe: one of two subscribers is killed, and misses nothing.
# shellcheck disable=SC2016 # commands are expanded when they run
# shellcheck source=lib.sh
source "$(dirname "$0")/lib.sh"
need curl curl

step "Start a cluster of three."
start_witan 3

step "Two named subscribers listen to the topic orders: one prints, one runs a command for each message."
start shipping 'witanctl subscribe orders --name shipping'
start billing 'witanctl subscribe orders --name billing --ttl 5s -- tee -a billed'
await_log shipping Subscribed
await_log billing Subscribed
say "A third is curl, with server-sent events."
start events 'curl -sSN -H "Accept: text/event-stream" "$url/v2/keys/topics/orders?wait=true&recursive=true"'
await_log events '^id:'

step "Publish with witanctl and with curl."
run 'echo "order 1" | witanctl publish orders --keep 1h'
run 'curl -sS -X POST $url/v2/keys/topics/orders -d "value=order 2%0A" -d ttl=3600'
await "billing to get order 2" 'grep "order 2" billed'

step "Kill billing, and publish while it is dead."
crash billing
run 'echo "order 3" | witanctl publish orders'
run 'echo "order 4" | witanctl publish orders'
await_log shipping 'order 4'
run 'cat billed'
expect_not 'order 3'

step "Start it again. It waits until the dead process's name is free, and resumes where that was."
start billing 'witanctl subscribe orders --name billing --ttl 5s -- tee -a billed'
await "billing to get order 4" 'grep "order 4" billed'
await_log events 'order 4'
run 'cat billed'
# The message during which a subscriber is killed may come twice.
assert "billing has all four orders, in order" 'diff <(uniq billed) <(printf "order %d\n" 1 2 3 4)'
assert "so has shipping" 'diff <(grep ^order shipping.log | uniq) <(uniq billed)'
run 'grep -m 1 -B 2 "order 1" events.log'
assert "so has curl" 'diff <(grep -o "order [0-9]" events.log) <(uniq billed)'

step "A subscriber that is away for longer than a message is kept is told."
stop shipping
run 'witanctl publish orders "flash sale" --keep 1s'
id=$out
await "the message to expire" "curl -sS $url/v2/keys/topics/orders/$id?quorum=true | grep 'Key not found'"
run 'witanctl publish orders "order 5"'
run 'witanctl subscribe orders --name shipping --count 1'
expect 'missed 1 message'
expect '^order 5$'
