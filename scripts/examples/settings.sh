#!/usr/bin/env bash
# Settings: five programs follow a directory through a mistake and an outage. docs/guides/settings.md is its guide.
source "$(dirname "$0")/lib.sh"
need curl curl jq jq python3 python3 node nodejs

# block LANGUAGE prints the guide's code in that language.
block() { sed -n '/^```'"$1"'$/,/^```$/{/^```/!p}' "$_here/../../docs/guides/settings.md"; }
block yaml >shop.yaml
block python >follow.py
block js >follow.mjs

program follow <<'END'
while :; do
  new=$(curl -fsS -m 35 "$url/v2/settings/shop?wait=true&timeout=30&view=$view") &&
    next=$(printf %s "$new" | jq -er .view) || { sleep 1; continue; }
  [ "$next" = "$view" ] || printf %s "$new" | jq -c 'select(.exists).values'
  view=$next
done
END

program server <<'END'
echo "the server uses $DB_HOST:$DB_PORT"
exec sleep 3600
END

# loops_printed HOST... waits until each loop has printed exactly these versions.
loops_printed() {
  local loop
  for loop in curl python node; do
    await "$* from $loop" "[ \"\$(grep '^{' $loop.log | sed -E 's/.*(db[0-9]).*/\1/' | uniq | xargs)\" = '$*' ]"
  done
  say "ok: each loop has printed $*"
}

step "Load a YAML file, and read it with one request"
start_witan 1
# shellcheck disable=SC2155 # as in the guide
if [ -n "${WITANCTL_CA_FILE-}" ] && [ -n "${WITANCTL_PASSWORD-}" ]; then
  export SSL_CERT_FILE=$WITANCTL_CA_FILE NODE_EXTRA_CA_CERTS=$WITANCTL_CA_FILE
  export auth="Basic $(printf %s "$WITANCTL_USERNAME:$WITANCTL_PASSWORD" | base64 | tr -d '\n')"
fi
run 'witanctl load --prune shop.yaml /shop'
run 'curl -fsS $url/v2/settings/shop'
expect '"exists":true,"values":\{"db/host":"db1","db/port":"5432"\}'

step "Three loops, env and a template follow it"
serve='witanctl env /shop --cache shop.cache --splay 3s -- ./server'
echo 'database = {{getv "/db/host"}}' >shop.tmpl
start curl ./follow
start python 'python3 follow.py'
start node 'node follow.mjs'
start env "$serve"
start template 'witanctl template shop.tmpl shop.conf --prefix /shop'
loops_printed db1
await_log env 'uses db1:5432'
run 'sed -i s/db1/db2/ shop.yaml && witanctl load --prune shop.yaml /shop'
loops_printed db1 db2
await_log env 'uses db2:5432'
retry 'grep db2 shop.conf'

step "Somebody deletes the directory. The programs keep their settings, and undo brings it back"
run 'witanctl rm --recursive /shop'
await_log env 'keeps its variables'
stop env
run 'witanctl changes /shop'
index=$(awk '/- db.host/ { print $1; exit }' <<<"$out")
run 'witanctl undo /shop $index'
run 'curl -fsS $url/v2/settings/shop'
expect '"db/host":"db2"'
[ -z "${EXAMPLE_ENV-}" ] || exit 0

step "The member dies. The server still starts, with the last settings that it had"
crash witan1
start cached "$serve"
await_log cached 'uses db2:5432'
run 'cat cached.log'
expect 'saved in shop.cache'
for loop in curl python node; do await_log $loop '^[^{]'; done

step "The member is back, and all follow it again"
start_member 1
retry 'witanctl set /shop/db/host db3'
loops_printed db1 db2 db3
await_log cached 'uses db3:5432'
for loop in curl python node; do
  assert "$loop has paused after each error" "[ \$(grep -c '^[^{]' $loop.log) -le $SECONDS ]"
done
