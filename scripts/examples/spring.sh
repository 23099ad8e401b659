#!/usr/bin/env bash
# Spring Boot: one service finds another, and follows a setting through a change and an undo, without a restart.
# docs/spring.md is its guide. `make example NAME=spring` builds the services first, from openapi/spring/example.
source "$(dirname "$0")/lib.sh"
need java default-jdk-headless curl curl

for service in shop orders; do
  jar=$_here/../../bin/spring/install/spring/example/$service/target/$service.jar
  [ -e "$jar" ] || fail "$service.jar is not built; run make example NAME=spring"
  ln -s "$jar" .
done
_patience=300 # a JVM starts slowly on a busy machine
export JAVA_TOOL_OPTIONS='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC'

# has_color COLOR waits until the shop has that color.
has_color() {
  await "the color $1" "curl -fsS $shop/color | grep -x $1"
  run 'curl -fsS $shop/color'
}

step "Store the shop's settings"
start_witan 1
run "echo 'shop.color: blue' | witanctl set /production/shop/application.yaml"

step "Start two services. Variables override the endpoints in their application.yaml"
export WITAN_ENDPOINTS=$WITANCTL_ENDPOINTS WITAN_CAFILE=${WITANCTL_CA_FILE-}
export WITAN_USERNAME=${WITANCTL_USERNAME-} WITAN_PASSWORD=${WITANCTL_PASSWORD-}
port=$(free_port 8080)
shop=http://$net.10:$port
start orders "java -jar orders.jar --server.address=$net.11 --server.port=$port"
start shop "java -jar shop.jar --server.address=$net.10 --server.port=$port"
await_log orders 'Registered orders'
await_log shop 'Started Shop'
has_color blue

step "The shop calls http://orders/order, and witan tells it where that is"
run 'witanctl discover orders'
run 'curl -fsS $shop/order'
expect "served by $net.11:$port"

step "Change the setting"
run "echo 'shop.color: red' | witanctl set /production/shop/application.yaml"
has_color red

step "Undo the change"
run 'witanctl changes /production/shop'
index=$(awk 'NR == 1 { print $1 }' <<<"$out")
run "witanctl undo /production/shop $index"
has_color blue

step "Stop orders. It leaves witan before it stops serving"
stop orders
run "grep -oE 'Deregistering.*|Graceful shutdown.*' orders.log"
assert "it has left first" "[[ ${out@Q} == Deregistering*Graceful* ]]"
