#!/usr/bin/env bash
# Starts deployments/docker-compose.yml and gives a tour (`make demo`), or removes
# it (`make demo-down`). With another COMPOSE_PROJECT_NAME and DEMO_PORT1,
# DEMO_PORT2, DEMO_PORT3 and DEMO_DNS_PORT, a second demo runs beside the first.
set -euo pipefail
cd "$(dirname "$0")/.."

export COMPOSE_PROJECT_NAME=${COMPOSE_PROJECT_NAME:-witan-demo}
image=$COMPOSE_PROJECT_NAME:latest
url1=http://127.0.0.1:${DEMO_PORT1:-2379}
url2=http://127.0.0.1:${DEMO_PORT2:-22379}
url3=http://127.0.0.1:${DEMO_PORT3:-32379}
dig="dig @127.0.0.1 -p ${DEMO_DNS_PORT:-8600} +short web.service.witan"
all=$url1,$url2,$url3
key=/v2/keys/demo/message

fail() {
  echo "demo: $*" >&2
  exit 1
}

step() { printf '\n== [%2d s] %s\n' $SECONDS "$*"; }

# show prints a command line and runs it.
show() {
  echo "\$ $*"
  eval "$*"
}

# On a busy machine, a request can time out during an election.
curl() { command curl --retry 5 --noproxy 127.0.0.1 "$@"; }

find_compose() {
  docker info >/dev/null 2>&1 || fail "no Docker engine answers; 'make cluster' runs three members without one"
  if docker compose version >/dev/null 2>&1; then
    compose="docker compose"
  elif command -v docker-compose >/dev/null; then
    compose=docker-compose
  else
    fail "neither 'docker compose' nor docker-compose is installed"
  fi
  compose+=" -f deployments/docker-compose.yml"
}

await_health() {
  show "bin/witan health --wait 2m --endpoints $1" || fail "see why with: $compose logs"
}

# leader_at prints the name of the leader, as the member at a URL knows it.
leader_at() {
  curl -fsS "$1/v2/members/leader" | sed -E 's/.*"name":"([^"]*)".*/\1/'
}

start() {
  type -P curl >/dev/null || fail "the tour needs curl"
  step "Build the image"
  # With the machine's Go and its cache. Compose then finds its images and builds nothing.
  make --silent --no-print-directory image IMAGE="$image"
  for n in 1 2 3 4 5; do docker tag "$image" "$COMPOSE_PROJECT_NAME:witan$n"; done
  step "Start three members with three key groups"
  show "$compose up -d" ||
    fail "if a port is in use, run 'make demo-down' and choose others: make demo DEMO_PORT1=4001 DEMO_PORT2=4002 DEMO_PORT3=4003 DEMO_DNS_PORT=4053"
  await_health "$all"
}

# find_service registers a service, and looks it up if dig is installed.
find_service() {
  local deadline=$((SECONDS + 60))
  step "Register a service on witan2, and find it in the DNS of witan1"
  show "curl -fsS $url2/v2/keys/services/web/1 -XPUT -d value=10.0.0.5:8080 -o /dev/null"
  if ! type -P dig >/dev/null; then
    echo "with dig (Debian: bind9-dnsutils), try: $dig"
    return
  fi
  until [ "$($dig)" = 10.0.0.5 ]; do
    ((SECONDS < deadline)) || fail "no answer to: $dig"
    sleep 0.2
  done
  show "$dig"
  show "$dig SRV +tcp"
}

tour() {
  local index poll leader lost others
  step "Write on witan1, read on witan2"
  show "curl -fsS $url1$key -XPUT -d value=hello"
  show "curl -fsS '$url2$key?quorum=true'"

  step "Wait on witan3 for the next change; a write on witan1 wakes the long poll"
  index=$(curl -fsS "$url1$key" | sed -E 's/.*"modifiedIndex":([0-9]+).*/\1/')
  show "curl -fsS -m 60 '$url3$key?wait=true&waitIndex=$((index + 1))' &"
  poll=$!
  show "curl -fsS $url1$key -XPUT -d value=wake-up -o /dev/null"
  wait $poll

  find_service

  step "Each group elects its own leader"
  show "bin/witanctl --endpoints $all status" || true # it fails during an election, which need not end the tour

  leader=$(leader_at "$url1")
  case $leader in
  witan1) lost=$url1 others=$url2,$url3 ;;
  witan2) lost=$url2 others=$url1,$url3 ;;
  witan3) lost=$url3 others=$url1,$url2 ;;
  *) fail "the leader is $leader, which is not one of the first three members" ;;
  esac
  step "Kill the leader, $leader; the other two elect a new one and go on"
  show "$compose kill $leader"
  show "curl -fsS ${others%,*}$key -XPUT -d value=still-here"
  await_health "$others"
  echo "the leader is now $(leader_at "${others%,*}")"

  step "Start $leader again; it catches up"
  show "$compose start $leader"
  await_health "$all"
  show "curl -fsS '$lost$key?quorum=true'"

  step "The cluster keeps running. Try next:"
  cat <<EOF
  read the API     $url1/docs/
  list all keys    bin/witanctl --endpoints $url1 ls --recursive
  ask DNS          $dig
  follow changes   bin/witanctl --endpoints $url2 watch --forever --recursive /
  look from inside $compose exec witan1 witanctl status
  read the logs    $compose logs -f
  lose a disk      $compose rm -sf witan3
                   docker volume rm ${COMPOSE_PROJECT_NAME}_witan3
                   $compose up -d
  remove it all    make demo-down
EOF
}

remove() {
  $compose --profile five down --volumes --remove-orphans
  # By label, to include the images of earlier runs, which have lost their tag.
  docker image prune --all --force --filter "label=witan.image=$image" >/dev/null
}

find_compose
case ${1:-} in
up)
  start
  tour
  ;;
down) remove ;;
*) fail "usage: scripts/demo.sh up|down" ;;
esac
