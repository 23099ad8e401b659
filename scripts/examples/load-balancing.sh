#!/usr/bin/env bash
# Load balancing (docs/services.md): HAProxy follows witan's DNS, and
# nginx a template, while back ends join, change their weight, drain and leave.
# shellcheck disable=SC2034 # the commands use these variables
source "$(dirname "$0")/lib.sh"
need haproxy haproxy nginx nginx dig bind9-dnsutils curl curl jq jq busybox busybox

port=$(free_port 8080)
web1=$net.11:$port web2=$net.12:$port web3=$net.13:$port
haproxy=$net.21:$port nginx=$net.22:$port
window=60 # requests over which shares are counted; a multiple of every sum of weights below

# load ADDRESS sends requests one after the other, each on a new connection. It prints
# a line for each, with the back end that answered or with what went wrong.
load() {
  while :; do
    curl -sS --max-time 60 -H 'Connection: close' --fail "http://$1/?[1-20]" || true
    sleep 0.05
  done
}

# shares BALANCER prints who answered its last requests, as "web1=30 web2=30".
shares() { tail -n $window "$1-load.log" | sort | uniq -c | awk '{ printf "%s%s=%s", (NR > 1 ? " " : ""), $2, $1 }'; }

# expect_shares SHARES waits until both balancers divide the requests like that.
expect_shares() {
  local balancer
  for balancer in haproxy nginx; do
    await "$balancer to send $1" "shares $balancer | tee /dev/stderr | grep -qxF '$1'"
    printf 'ok: of the last %d requests, %-7s sent %s\n' $window $balancer "$1"
  done
}

step "Start witan with DNS, and register two web servers: one with curl, one with witanctl"
start_witan_with_dns
backend web1 "$web1"
backend web2 "$web2"
run 'curl -fsS -X PUT "$url/v2/services/web/web1?ttl=600" -d $web1'
start register2 'witanctl register web $web2 --ttl 2m'
await "both in DNS" '[ "$(dig @$dns -p $dns_port +short web.service.witan SRV | grep -c addr.witan)" = 2 ]'
run 'dig @$dns -p $dns_port +short _web._tcp.service.witan SRV'

step "HAProxy asks DNS; witanctl writes the configuration of nginx, and reloads it"
# Neither balancer tries a request again, so that one sent to the wrong place would show.
cat >haproxy.cfg <<END
global
  maxconn 100
resolvers witan
  nameserver witan1 $dns:$dns_port
  accepted_payload_size 4096
  timeout resolve 500ms
  hold nx 1h
  hold timeout 1h
  hold other 1h
  hold refused 1h
listen web
  bind $haproxy
  mode http
  balance roundrobin
  retries 0
  timeout connect 1m
  timeout client 1m
  timeout server 1m
  server-template web 10 _web._tcp.service.witan resolvers witan init-addr none
END
cat >nginx.tmpl <<END
daemon off;
pid nginx.pid;
events {}
http {
  access_log off;
  client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
  upstream web {
    {{- range serviceOrLast "web"}}
    server {{.HostPort}} {{if .Weight}}weight={{.Weight}}{{else}}down{{end}};
    {{- else}}
    server 127.0.0.1:1 down;
    {{- end}}
  }
  server {
    listen $nginx;
    proxy_next_upstream off;
    location / { proxy_pass http://web; }
  }
}
END
run 'grep server-template haproxy.cfg'
start haproxy 'haproxy -db -f haproxy.cfg'
run 'witanctl template nginx.tmpl nginx.conf --keys /services/web --once'
run 'grep weight nginx.conf'
start nginx 'nginx -e stderr -p $tmp -c nginx.conf'
for address in "$haproxy" "$nginx"; do await "an answer from $address" 'curl -fsS http://$address/'; done
start template 'witanctl template nginx.tmpl nginx.conf --keys /services/web --check "nginx -e stderr -p $tmp -t -c {{.src}}" --reload "nginx -e stderr -p $tmp -c nginx.conf -s reload"'

step "Send requests through both, from now on without a break"
spawn haproxy-load "load $haproxy"
spawn nginx-load "load $nginx"
expect_shares 'web1=30 web2=30'

step "A third server joins"
backend web3 "$web3"
run 'curl -fsS -X PUT "$url/v2/services/web/web3?ttl=600" -d $web3'
expect_shares 'web1=20 web2=20 web3=20'

step "It is a larger machine, and gets three times the weight"
run 'curl -fsS -X PATCH $url/v2/services/web/web3 -d '\''{"weight":3}'\'''
expect_shares 'web1=12 web2=12 web3=36'

step "The first is drained, and stops once it gets no more requests"
run 'curl -fsS -X PATCH $url/v2/services/web/web1 -d '\''{"weight":0}'\'''
say "A renewal keeps the drain."
run 'curl -fsS -X PUT "$url/v2/services/web/web1?ttl=600" -d $web1'
assert "web1 has the weight 0" 'curl -fsS $url/v2/services/web/web1 | jq -e ".weight == 0"'
expect_shares 'web2=15 web3=45'
retry 'dig @$dns -p $dns_port +short _web._tcp.service.witan SRV | grep "^2 0 "'
run 'curl -fsS -X DELETE $url/v2/services/web/web1'
stop web1
before=$(wc -l <haproxy-load.log) nginx_before=$(wc -l <nginx-load.log)
await "more requests" '(($(wc -l <haproxy-load.log) > before + 100 && $(wc -l <nginx-load.log) > nginx_before + 100))'
expect_shares 'web2=15 web3=45'

step "Count the failures"
crash haproxy-load >/dev/null
crash nginx-load >/dev/null
for balancer in haproxy nginx; do
  assert "none of $(wc -l <$balancer-load.log) requests through $balancer failed" '! grep -vx "web[123]" $balancer-load.log'
done

step "The last registration is lost while its server runs: both keep their last pool"
run 'witanctl weight web $web2 0'
stop register2
spawn haproxy-load "load $haproxy"
spawn nginx-load "load $nginx"
await "nginx's file without the second server" '! grep -F $web2 nginx.conf'
expect_shares 'web3=60'
run 'curl -fsS -X DELETE $url/v2/services/web/web3'
retry 'dig @$dns -p $dns_port web.service.witan | grep -o NXDOMAIN'
before=$(wc -l <haproxy-load.log)
await "more requests" '(($(wc -l <haproxy-load.log) > before + 600))'
assert "nginx's file has kept the last server" 'grep -F $web3 nginx.conf'
expect_shares 'web3=60'

step "A server registers, and replaces that pool"
start register2 'witanctl register web $web2 --ttl 2m'
expect_shares 'web2=60'
