#!/usr/bin/env bash
# Settings: a pipeline deploys a reviewed plan, and five programs follow it through a mistake and an outage.
# docs/settings.md is its guide.
source "$(dirname "$0")/lib.sh"
need curl curl jq jq python3 python3 node nodejs

# block LANGUAGE prints the guide's code in that language.
block() { sed -n '/^```'"$1"'$/,/^```$/{/^```/!p}' "$_here/../../docs/settings.md"; }
block yaml | sed '/^debug/q' >base.yaml
block yaml | sed '1,/^debug/d' >production.yaml
block python >follow.py
block js >follow.mjs

# The programs use the libraries of this checkout, as if they were installed.
export PYTHONPATH=$_here/../../openapi/python PYTHONDONTWRITEBYTECODE=1
mkdir node_modules
ln -s "$_here/../../openapi/node" node_modules/witan-kv

program follow <<'END'
while :; do
  new=$(curl -fsS -m 35 "$url/v2/settings/production/shop?wait=true&timeout=30&view=$view") &&
    next=$(printf %s "$new" | jq -er .view) || { sleep 1; continue; }
  [ "$next" = "$view" ] || printf %s "$new" | jq -c 'select(.exists).values'
  view=$next
done
END

program follow-file <<'END'
while :; do
  new=$(curl -fsS -m 35 "$url/v2/settings/production/web?wait=true&timeout=30&view=$view") &&
    next=$(printf %s "$new" | jq -er .view) || { sleep 1; continue; }
  [ "$next" = "$view" ] || { printf %s "$new" | jq -ej '.values["app.json"]' >next.json && mv next.json current.json; }
  view=$next
done
END

program server <<'END'
echo "the server uses $DB_HOST:$DB_PORT"
exec sleep 3600
END

version='^([{]|db[0-9])' # the loops' other lines are errors

# loops_printed HOST... waits until each loop has printed exactly these versions.
loops_printed() {
  local loop
  for loop in curl python node; do
    await "$* from $loop" "[ \"\$(grep -E '$version' $loop.log | sed -E 's/.*(db[0-9]).*/\1/' | uniq | xargs)\" = '$*' ]"
  done
  say "ok: each loop has printed $*"
}

# has_file FILE waits until the program's copy is that file, byte for byte.
has_file() {
  await "$1 to reach the program" "cmp $1 current.json"
  say "ok: the program has $1: $(<current.json)"
}

review='witanctl load base.yaml /production/shop --overlay production.yaml --prune --dry-run >plan.txt'
deploy='witanctl load base.yaml /production/shop --overlay production.yaml --prune --plan "$id"'
drift='witanctl load base.yaml /production/shop --overlay production.yaml --prune --dry-run --exit-code'

# review prints the plan as in a pull request, and sets id.
review() {
  run "$review"
  run 'cat plan.txt'
  id=$(sed -n 's/^plan: //p' plan.txt)
}

step "Review a plan, and deploy it"
start_witan 1
review
expect_not db1
run "$deploy"
run 'curl -fsS $url/v2/settings/production/shop'
expect '"exists":true,"values":\{"db/host":"db1","db/port":"5432"\}'
run "$drift"

step "Somebody sets a kill switch. That is drift, and the old plan does not delete it"
run 'witanctl set /production/shop/checkout off'
run "$drift"' || echo "status $?"'
expect 'status 10'
run_fails "$deploy"
expect 'not the one that was approved'
run 'witanctl rm /production/shop/checkout'

step "Deploy a folder of files"
mkdir config
echo 'worker_processes 2;' >config/nginx.conf
run 'witanctl load config/ /production/proxy --prune'
run 'curl -fsS "$url/v2/keys/production/proxy/nginx.conf?raw=true"'
expect 'worker_processes 2;'

step "Deploy a whole file to staging and production, where a program follows it"
staging="$url/v2/keys/staging/web/app.json?raw=true"
production="$url/v2/keys/production/web/app.json?raw=true"
echo '{"debug":false,"pool":9}' >app.json
start file ./follow-file
run 'curl -fsS -T app.json "$staging"'
create='curl -fsS -T app.json -H '\''If-None-Match: *'\'' "$production"'
run "$create"
has_file app.json
run_fails "$create"
expect 412

step "Promote a tested change. A second deployment from the same download is refused"
cp app.json first.json
echo '{"debug":false,"pool":20}' >app.json
run 'curl -fsS -T app.json "$staging"'
run 'rm -f tested.json etag'
run 'curl -fsS -o tested.json "$staging"'
run 'curl -fsS -o live.json --etag-save etag "$production"'
run_fails 'diff live.json tested.json'
promote='[ -s etag ] && curl -fsS -T tested.json -H "If-Match: $(cat etag)" -o result.json "$production"'
run "$promote"
has_file tested.json
run_fails "${promote/result/refused}"
expect 412

step "Undo the deployment"
run 'curl -fsS -X POST "$url/v2/undo/production/web?index=$(jq .node.modifiedIndex result.json)"'
has_file first.json
run 'curl -fsS "$url/v2/history/production/web/app.json"'
expect 'pool.":20'
stop file

step "Three loops, env and a template follow it"
serve='witanctl env /production/shop --cache shop.cache --splay 3s -- ./server'
echo 'database = {{getv "/db/host"}}' >shop.tmpl
start curl ./follow
start python 'python3 follow.py'
start node 'node follow.mjs'
start env "$serve"
start template 'witanctl template shop.tmpl shop.conf --prefix /production/shop'
loops_printed db1
await_log env 'uses db1:5432'
run 'sed -i s/db1/db2/ production.yaml'
review
run "$deploy"
loops_printed db1 db2
await_log env 'uses db2:5432'
retry 'grep db2 shop.conf'

step "Somebody deletes the directory. The programs keep their settings, and undo brings it back"
run 'witanctl rm --recursive /production/shop'
await_log env 'keeps its variables'
stop env
run 'witanctl changes --since 1h /production/shop'
index=$(awk '/- db.host/ { print $1; exit }' <<<"$out")
run 'witanctl undo /production/shop $index'
run 'curl -fsS $url/v2/settings/production/shop'
expect '"db/host":"db2"'
[ -z "${EXAMPLE_ENV-}" ] || exit 0

step "The member dies. The server still starts, with the last settings that it had"
crash witan1
start cached "$serve"
await_log cached 'uses db2:5432'
run 'cat cached.log'
expect 'saved in shop.cache'
await_log curl '^[^{]'
for loop in python node; do await_log $loop UnavailableError; done

step "The member is back, and all follow it again"
start_member 1
retry 'witanctl set /production/shop/db/host db3'
loops_printed db1 db2 db3
await_log cached 'uses db3:5432'
for loop in curl python node; do
  assert "$loop has paused after each error" "[ \$(grep -cvE '$version' $loop.log) -le $((SECONDS + 6)) ]" # the libraries begin with shorter pauses
done
