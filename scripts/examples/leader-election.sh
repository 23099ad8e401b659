#!/usr/bin/env bash
# Monitoring and leader election: Patroni keeps one PostgreSQL primary. It is killed, then each
# member of witan, and writes go on.
# shellcheck disable=SC2016 # commands are expanded when they run
# shellcheck source=lib.sh
source "$(dirname "$0")/lib.sh"
need patroni patroni '/usr/lib/postgresql/*/bin/initdb' postgresql curl curl jq jq setpriv util-linux
programs=$(dirname "$(compgen -G '/usr/lib/postgresql/*/bin/initdb' | sort -V | tail -n 1)")
PATH=$programs:$PATH
pg_port=$(free_port 15432) api_port=$(free_port 18008)

# PostgreSQL refuses to run as root.
owner=()
if ((EUID == 0)); then
  owner=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups)
  chmod 711 "$tmp"
  "${owner[@]}" test -x "$tmp" || fail "the user nobody cannot enter $tmp; set TMPDIR=/tmp"
fi

# configure NAME ADDRESS writes NAME/patroni.yml. Patroni allows no ttl below 20 s. The settings
# for a quick start (no passwords, no fsync) are not for production.
configure() {
  mkdir -m 700 "$1"
  [ -z "${WITANCTL_CA_FILE-}" ] || cp "$WITANCTL_CA_FILE" "$1/ca.crt"
  cat >"$1/patroni.yml" <<END
scope: shop
name: $1
etcd3:
  hosts: "${WITANCTL_ENDPOINTS//${url%%:*}:\/\//}"
  protocol: ${url%%:*}
  ${WITANCTL_CA_FILE:+cacert: ca.crt}
  ${WITANCTL_USERNAME:+username: $WITANCTL_USERNAME}
  ${WITANCTL_USERNAME:+password: ${WITANCTL_PASSWORD@Q}}
restapi: {listen: "$2:$api_port", connect_address: "$2:$api_port"}
watchdog: {mode: "off"}
bootstrap:
  dcs: {ttl: 20, loop_wait: 1, retry_timeout: 9}
  initdb: [no-sync, {auth: trust}, {locale: C}]
postgresql:
  listen: "$2:$pg_port"
  connect_address: "$2:$pg_port"
  data_dir: $tmp/$1/data
  pgpass: $tmp/$1/pgpass
  bin_dir: $programs
  basebackup: [no-sync, {checkpoint: fast}]
  pg_hba: [host all all 127.0.0.0/8 trust, host replication all 127.0.0.0/8 trust]
  parameters: {unix_socket_directories: "", fsync: "off", shared_buffers: 16MB, dynamic_shared_memory_type: mmap}
  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
END
  chmod -R u=rwX,go= "$1"
  ((EUID)) || chown -R nobody "$1"
}

# start_patroni NAME starts Patroni, which starts PostgreSQL.
start_patroni() {
  show "patroni $1/patroni.yml &"
  spawn "$1" "${owner[*]} env -C $1 HOME=${tmp@Q}/$1 TMPDIR=${tmp@Q}/$1 patroni patroni.yml"
}

# heartbeat NAME renews a key with a TTL for as long as the process NAME lives, as an agent on its machine would.
heartbeat() {
  local name=$1
  while alive "${pid[$name]}"; do
    curl -fsS -m 2 -X PUT "$url/v2/keys/heartbeats/$name" -d value=up -d ttl=10 || true
    sleep 2
  done
}

# scheduler stands for a program that must run on one machine only. It ends when the file NAME.quit exists.
program scheduler <<'END'
trap 'echo "$HOSTNAME is stopped" >>scheduler.log; exit' TERM
echo "$HOSTNAME runs" >>scheduler.log
until [ -e "$HOSTNAME.quit" ]; do sleep 0.2; done
END

program candidate <<'END'
send() { curl -sS -m 2 --retry 10 --retry-delay 1 --retry-max-time 10 --retry-all-errors "$@"; }
until won=$(curl -fsS -m 40 "$url/v2/elections/scheduler?ttl=20&wait=true&timeout=30" -d "$HOSTNAME") &&
  lease=$url/v2/elections/scheduler/$(jq -r .id <<<"$won") && send -X PUT $lease | grep -q '"token"'; do sleep 1; done
./scheduler & work=$!
trap 'kill $work 2>/dev/null; wait $work; send -X DELETE $lease' EXIT
while sleep 2 && kill -0 $work 2>/dev/null; do send -X PUT $lease | grep -q '"token"' || kill $work; done &
wait $work
END

# candidates COUNT waits until the election has so many.
candidates() { await "$1 candidates" "curl -fsS $url/v2/elections/scheduler | grep '\"candidates\":$1'"; }

# A killed PostgreSQL leaves a segment of System V shared memory, which its pid file names.
remove_segments() {
  local file
  for file in "$tmp"/pg?/data/postmaster.pid; do
    ipcrm -m "$(awk 'NR == 7 {print $2}' "$file")" || true
  done 2>/dev/null
}
at_exit remove_segments

# in_touch_since TIME reports whether pg2's Patroni has reached witan after that second.
in_touch_since() { (($(curl -sS "http://$net.12:$api_port/patroni" | grep -oP 'dcs_last_seen": *\K\d+') > $1 + 1)); }

step "Start a cluster of three, and two PostgreSQL servers under Patroni."
start_witan 3
configure pg1 "$net.11"
configure pg2 "$net.12"
run 'grep -E "etcd3|hosts|ttl" pg1/patroni.yml'
start_patroni pg1
await "pg1 to be the primary" "curl -fsS http://$net.11:$api_port/primary"
start_patroni pg2
db="postgres://postgres@$net.11:$pg_port,$net.12:$pg_port/postgres?target_session_attrs=read-write"
say "Clients name both servers, and use the one that takes writes."
retry 'psql "$db" -c "create table if not exists orders (id int primary key)"'
retry 'psql "$db" -c "insert into orders values (1) on conflict do nothing"'
await "pg2 to have the row" "psql -h $net.12 -p $pg_port -U postgres -Atc 'table orders' | grep -x 1"
await "pg2 to be a replica" "curl -fsS http://$net.12:$api_port/replica"
say "The primary is the one that holds this key, on a lease of 20 s."
retry 'witanctl v3 get /service/shop/leader --print-value-only'
expect '^pg1$'

step "Each machine renews a heartbeat, and a monitor watches for those that expire."
for name in pg1 pg2; do
  show "while sleep 2; do curl -X PUT $url/v2/keys/heartbeats/$name -d value=up -d ttl=10; done &"
  spawn "heartbeat-$name" "heartbeat $name"
done
await "both heartbeats" 'witanctl get /heartbeats/pg1 && witanctl get /heartbeats/pg2'
start monitor 'witanctl watch /heartbeats --recursive --forever'
await_log monitor pg1
run 'witanctl ls /heartbeats'

step "Kill the primary: its Patroni and its PostgreSQL."
pid[postgres]=$(head -n 1 pg1/data/postmaster.pid)
crash pg1
crash postgres
run_fails 'psql "$db" -c "insert into orders values (2) on conflict do nothing"'

step "While its lease runs out: any other program is elected with curl, or with witanctl."
run 'tail -n +2 candidate'
start host-a 'env HOSTNAME=host-a ./candidate'
await_log scheduler 'host-a runs'
start host-b 'env HOSTNAME=host-b ./candidate'
candidates 2
start host-c 'env HOSTNAME=host-c witanctl elect scheduler host-c -- ./scheduler'
candidates 3
run 'curl -fsS $url/v2/elections/scheduler'
expect '"value":"host-a"'
token=$(jq .leader.token <<<"$out")
say "The scheduler of host-a exits, so host-a resigns. That ends a long poll."
touch host-a.quit
run 'curl -fsS "$url/v2/elections/scheduler?wait=true&token=$token&timeout=30"'
expect '"value":"host-b"'
id=$(jq -r .leader.id <<<"$out")
finish host-a || fail "host-a could not resign"
await_log scheduler 'host-b runs'
say "host-b loses its place. Its next renewal fails, and it stops its scheduler."
run 'curl -fsS -X DELETE $url/v2/elections/scheduler/$id'
await_log scheduler 'host-b is stopped'
await_log scheduler 'host-c runs'
run 'witanctl elect scheduler'
expect '^host-c$'

step "The heartbeat of pg1 expires, then its lease, and Patroni promotes pg2."
await_log monitor 'expire.*pg1'
run 'grep expire monitor.log'
retry 'psql "$db" -c "insert into orders values (2) on conflict do nothing"'
retry 'witanctl v3 get /service/shop/leader --print-value-only'
expect '^pg2$'
stop host-c
[ -z "${EXAMPLE_ENV-}" ] || exit 0 # the members are not the example's to kill

step "Kill each member of witan in turn. One of them is its leader, and one is the one that Patroni talks to."
leader_key='witanctl v3 get /service/shop/leader --write-out fields | grep -E "CreateRevision|Lease"'
await "the leader key" "$leader_key"
before=$out
for n in 1 2 3; do
  crash "witan$n"
  await "Patroni to reach another member" "in_touch_since $EPOCHSECONDS"
  id=$((n + 2))
  retry 'psql "$db" -c "insert into orders values ($id) on conflict do nothing"'
  ((n < 3)) || break
  say "witan$n starts again."
  start_member $n
  member=url$n
  await "witan$n to be healthy" "curl -fsS ${!member}/health"
done
assert "pg2 has kept its lease all the time" "[ \"\$($leader_key)\" = ${before@Q} ]"
retry 'psql "$db" -Atc "select inet_server_addr(), array_agg(id order by id) from orders"'
expect "^$net.12\|\{1,2,3,4,5\}$"
say "ok: pg2 has the row from before the failures, and a write from after each."
