#!/usr/bin/env bash
# Service discovery: instances register, dig and Prometheus find them, and one that is killed leaves both.
# Then a machine registers its services from a file, loses its Redis, and is drained.
# shellcheck disable=SC2016,SC2034,SC2154 # lib.sh evaluates the quoted commands, and sets net and url
# shellcheck source=lib.sh
source "$(dirname "$0")/lib.sh"
need dig bind9-dnsutils prometheus prometheus curl curl jq jq busybox busybox redis-server redis-server haproxy haproxy

port=$(free_port 8080) prometheus=$net.4:$(free_port 9090)
web1=$net.11:$port web2=$net.12:$port web3=$net.13:$port

# addresses prints the A records of the service, and scraped the targets that Prometheus reaches.
addresses() { dig "@$dns" -p "$dns_port" +short web.service.witan | sort | xargs; }
scraped() {
  curl -fsS "http://$prometheus/api/v1/targets" |
    jq -r '.data.activeTargets[] | .labels.instance + (if .health == "up" then "" else "?" end)' | sort | xargs
}

program announce <<'END'
while true; do curl -fsS -m 2 -X PUT "$url/v2/services/web/web3?ttl=15" -d $web3; sleep 3; done
END

step "Start witan with DNS, and Prometheus. Its configuration names witan, and no instance."
start_witan_with_dns
cat >prometheus.yml <<END
scrape_configs:
  - job_name: services
    scrape_interval: 2s
    metrics_path: /metrics.txt
    http_sd_configs:
      - url: $url/v2/services?format=prometheus&maxStale=5s
        refresh_interval: 1s${WITANCTL_CA_FILE:+
        tls_config:
          ca_file: $WITANCTL_CA_FILE}${WITANCTL_USERNAME:+
        basic_auth:
          username: $WITANCTL_USERNAME
          password_file: .password}
    relabel_configs:
      - source_labels: [__meta_witan_service]
        target_label: job
END
run 'cat prometheus.yml'
cp prometheus.yml prometheus.yml.first
start prometheus 'prometheus --config.file prometheus.yml --storage.tsdb.path data --web.listen-address $prometheus'

step "Three web servers register. Two run under witanctl, and the third uses curl."
for name in web1 web2 web3; do
  site $name
  echo 'web_ready 1' >$name/metrics.txt
done
start web1 'witanctl register web $web1 --ttl 60 --check http://$web1/ -- busybox httpd -f -p $web1 -h web1'
start web2 'witanctl register web $web2 --ttl 5 --tag canary --meta version=2 -- busybox httpd -f -p $web2 -h web2'
backend web3 "$web3"
run 'tail -n +2 announce'
web3=$web3 start announce ./announce
await "three instances in DNS" '[ "$(addresses)" = "$net.11 $net.12 $net.13" ]'

say "If the entry is lost, the next PUT brings it back."
run 'curl -fsS -X DELETE $url/v2/services/web/web3'
await "web3 to be back" 'curl -fsS $url/v2/services/web/web3 && [ "$(addresses)" = "$net.11 $net.12 $net.13" ]'

step "Find them: with witanctl, with curl, by DNS, and in Prometheus."
# Each command is repeated until it shows web2, whose short TTL can run out on a busy machine.
find_web2() {
  show "$1"
  await "web2 to be listed" "$1 | tee found | grep -F $net.12"
  sed 's/^/  /' found
  out=$(<found)
}
find_web2 'witanctl discover web --long'
expect 'canary.*version=2'
find_web2 'curl -fsS $url/v2/services/web | jq -r ".instances[] | select(.weight > 0).address"'
expect "^$web3$"
find_web2 'curl -fsS "$url/v2/services/web?tag=canary"'
expect_not "$web1"
find_web2 'dig @$dns -p $dns_port +short web.service.witan'
find_web2 'dig @$dns -p $dns_port +short canary.web.service.witan'
expect_not "$net.11"
retry 'dig @$dns -p $dns_port +short web.service.witan SRV'
expect " $port ${net//./-}-11-$port.addr.witan"
await "Prometheus to scrape three targets" '[ "$(scraped)" = "$web1 $web2 $web3" ]'
targets='curl -fsS http://$prometheus/api/v1/targets | jq -r ".data.activeTargets[].scrapeUrl"'
find_web2 "$targets"

step "Kill web2 with its witanctl. Nothing can unregister it, so its key expires, and that ends a long poll."
await "web2 in the list" 'curl -fsS $url/v2/services/web | tee found | grep -F $web2'
view=$(jq -r .view found)
crash web2
run 'curl -fsS "$url/v2/services/web?wait=true&view=$view&timeout=30" | jq -r ".instances[] | select(.weight > 0).address"'
await "web2 to leave DNS" '[ "$(addresses)" = "$net.11 $net.13" ]'
retry 'dig @$dns -p $dns_port +short web.service.witan'
expect "$net.11"
expect_not "$net.12"
await "web2 to leave Prometheus" '[ "$(scraped)" = "$web1 $web3" ]'
run "$targets"
expect_not "$web2"
assert "web2 has left DNS and the targets, and nobody edited a file" 'cmp prometheus.yml prometheus.yml.first'

step "The others leave in good order. The service is empty, and so are the targets."
stop web1
crash announce
run 'curl -fsS -X DELETE $url/v2/services/web/web3'
await "an empty service" '[ -z "$(witanctl discover web)$(addresses)" ]'
run 'curl -fsS "$url/v2/services/web?format=prometheus"'
expect '^\[\]$'
await "Prometheus to drop its targets" 'left=$(scraped) && [ -z "$left" ]'
say "ok: Prometheus has no targets"
stop prometheus

step "A machine lists its services in one file: a real Redis, and a shop that a second machine also serves."
host=$net.31 redis_port=$(free_port 6379)
shop1=$host:$port shop2=$net.32:$port haproxy=$net.33:$port
cat >services.yaml <<END
services:
  - name: cache
    address: $host:$redis_port
    check: tcp://$host:$redis_port
  - name: shop
    address: $shop1
    check: http://$shop1/
END
redis="redis-server --bind $host --port $redis_port --save ''"
start redis "$redis"
backend shop1 "$shop1"
backend shop2 "$shop2"
run 'curl -fsS -X PUT "$url/v2/services/shop/shop2?ttl=600" -d $shop2'
run 'cat services.yaml'
run 'witanctl register --config services.yaml --validate'
start machine 'witanctl register --config services.yaml'
await "the machine's services" 'witanctl discover cache | grep -F $host && witanctl discover shop | grep -F $host'
run 'witanctl services'

step "Redis dies. It is shown as down, with the reason, until it returns."
crash redis
await "Redis to be down" 'witanctl services cache | grep "connection refused"'
run 'witanctl services cache'
expect 'down.*check failed: connection refused'
assert "clients are not sent to it, and the shop is still listed" '[ -z "$(witanctl discover cache)" ] && witanctl discover shop | grep -F $host'
start redis "$redis"
await "Redis to return" 'witanctl discover cache | grep -F $host'
run 'witanctl services cache'
expect_not 'connection refused'

step "HAProxy spreads requests over both shops. It repeats none, so a single failure would show."
cat >haproxy.cfg <<END
global
  maxconn 100
resolvers witan
  nameserver witan1 $dns:$dns_port
  hold nx 1h
  hold timeout 1h
  hold other 1h
listen shop
  bind $haproxy
  mode http
  balance roundrobin
  retries 0
  timeout connect 1m
  timeout client 1m
  timeout server 1m
  server-template shop 4 _shop._tcp.service.witan resolvers witan init-addr none
END
load() {
  while :; do
    curl -sS --max-time 60 -H 'Connection: close' --fail "http://$haproxy/?[1-10]" || true
    sleep 0.1
  done
}
# serving prints the shops that have answered the last requests.
serving() { tail -n 30 load.log | sort -u | xargs; }
start haproxy 'haproxy -db -f haproxy.cfg'
await "an answer from HAProxy" 'curl -fsS http://$haproxy/'
spawn load load
await "requests to both shops" '[ "$(serving)" = "shop1 shop2" ]'

step "Drain the machine. That is refused while it has the only Redis, so another one registers first."
run_fails 'witanctl drain $host --reason "new kernel"'
expect cache
start redis2 'witanctl register cache $net.32:$redis_port -- redis-server --bind $net.32 --port $redis_port --save ""'
await "the second Redis" 'witanctl discover cache | grep -F $net.32'
run 'witanctl drain $host --reason "new kernel"'
await "the requests to leave the machine" '[ "$(serving)" = shop2 ]'

step "The machine restarts its shop and its register, and stays drained."
stop machine
stop shop1
backend shop1 "$shop1"
start machine 'witanctl register --config services.yaml'
await "the shop to register again" 'witanctl discover shop --long | grep -F $host'
run 'witanctl services'
expect 'new kernel'
run 'witanctl discover shop'
expect_not "$shop1"
assert "only the other shop gets requests" '[ "$(serving)" = shop2 ]'
run 'witanctl undrain $host'
await "requests to both shops again" '[ "$(serving)" = "shop1 shop2" ]'
crash load
assert "none of $(wc -l <load.log) requests has failed" '! grep -vx "shop[12]" load.log'
