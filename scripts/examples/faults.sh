#!/usr/bin/env bash
# Runs the scripts of the manual, cut from their pages or examples, while something goes wrong:
#   faults.sh idle   nothing happens for longer than a default nginx waits
#   faults.sh away   the work outlasts its TTL, and the member or nginx is away for some seconds
#   faults.sh lost   the leases are taken away, the scripts are stopped, and the member stays away
source "$(dirname "$0")/lib.sh"
need curl curl jq jq nginx nginx

# copy NAME PAGE TEXT makes the program NAME from the page's first sh block that has the text.
copy() {
  awk -v text="$3" '/^```/ { if (sh && index(block, text)) { printf "%s", block; found = 1; exit }; sh = /sh$/; block = ""; next }
    { block = block $0 "\n" } END { exit !found }' "$_here/../../docs/$2.md" | program "$1" || fail "$2.md has no script with $3"
}

# copy_example NAME EXAMPLE makes the program NAME as the example does, for a page that only links to it.
copy_example() {
  awk -v first="program $1 <<'END'" 'found && $0 == "END" { exit } found { print } $0 == first { found = 1 }
    END { exit !found }' "$_here/$2.sh" | program "$1" || fail "$2.sh has no program $1"
}

copy nightly coordination /v2/locks/nightly
copy_example worker locks-queues
copy producer queues @letter
# The section on elections tells its readers to adapt the script for a lock in this way.
sed '1d; s|locks/nightly|elections/scheduler|; s|-X POST|& -d "$HOSTNAME"|; s|\./report|./scheduler|' nightly | program candidate
copy_example deploy coordination
copy operator coordination name=operator
copy billing pubsub ./bill
copy publisher pubsub Idempotency-Key
copy announce services 'while true'
sed -i '/ -d /d' producer # only the line with an Idempotency-Key retries
export version=v2 ETCD_WATCH_VALUE=v2 web3=$net.13:80

# Each task notes its input, and runs until the file "hurry" exists.
tasks=(report work scheduler restart)
for task in "${tasks[@]}" bill; do
  program "$task" <<'END'
trap 'echo stopped >>$0.log; exit 1' TERM
echo "began $(cksum)" >>$0.log
until [ -e hurry ]; do sleep 0.5; done
echo ended >>$0.log
END
done
printf 'M\374ller\0\r\n\n' >letter
printf 'two\n"lines" \\ \0 ü\n' >text
: >empty

# each_task WORD COUNT waits until every task has logged the word so often.
each_task() { for task in "${tasks[@]}"; do await "$task to log '$1' $2 times" "[ \$(grep -c $1 $task.log) = $2 ]"; done; }

# got TASK FILE... waits until the task has had exactly these inputs.
got() {
  local file
  for file in "${@:2}"; do printf 'began %s\nended\n' "$(cksum <"$file")"; done >want
  await "$1 to get ${*:2}" "diff want $1.log"
  say "ok: $1 got ${*:2}, once each"
}

# add FILE... adds each file as a job and as a message.
add() {
  for file; do run 'curl -fsS --data-binary @$file $url1/v2/queues/mail/jobs $url1/v2/topics/orders/messages'; done
}

# others BARRIER brings the four other agents to a barrier.
others() { run "curl -fsS -m 90 -Z --parallel-immediate --no-progress-meter -X POST '$url1/v2/barriers/$1-v2?count=6&name=agent[2-5]'"; }

start_scripts() { for name; do start "$name" "./$name agent1"; done; }
succeed() { for name; do finish "$name" || fail "$name has failed"; done; }

# The member is listed twice, because nginx never takes its only server for dead.
behind_nginx() {
  url=http://$net.21:${url1##*:}
  cat >nginx.conf <<END
daemon off;
pid nginx.pid;
events {}
http {
  access_log off;
  client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
  upstream witan { server ${url1#*//}; server ${url1#*//}; }
  server { listen ${url#*//}; location / { proxy_pass http://witan; } }
}
END
  start nginx 'nginx -e stderr -p $tmp -c nginx.conf'
  await nginx 'curl -fsS $url/health'
}

idle() {
  step "Every script waits behind nginx for more than 60 s"
  behind_nginx
  touch hurry
  run 'curl -fsS -X POST "$url/v2/{locks/nightly,elections/scheduler}?ttl=62"'
  start_scripts nightly worker candidate deploy operator billing
  succeed nightly candidate
  add letter empty text
  others ready
  others 'done'
  succeed deploy operator
  for task in work bill; do got $task letter empty text; done
  for task in report scheduler restart; do got $task empty; done
  assert "nginx has no complaint" '! grep upstream nginx.log'
}

away() {
  step "The member restarts while the scripts wait, add a job and publish"
  behind_nginx
  start_scripts worker deploy operator billing announce
  await_log billing position
  crash witan1
  start_scripts nightly candidate producer publisher
  sleep 2
  start_member 1
  succeed producer publisher
  others ready
  each_task began 1

  step "The member hangs for 5 s, and the work outlasts the TTL"
  pause witan1
  sleep 5
  resume witan1
  sleep 22
  run 'curl -fsS $url/v2/services/web/web3'

  # On a busy machine, a member's start could take longer than the scripts may wait.
  step "nginx is killed, a renewal is refused, and the work ends before nginx is back"
  crash nginx
  sleep 3
  touch hurry
  sleep 1
  behind_nginx
  succeed nightly candidate
  assert "both have released their leases" 'grep \"id\" nightly.log && grep \"id\" candidate.log'
  others 'done'
  succeed deploy operator
  await_log worker '"state":"done"'
  await "billing to store its position" 'curl -fsS $url/v2/topics/orders | grep \"lag\":0'
  printf 'order 3' >order
  got work letter
  got bill order
  for task in report scheduler restart; do got $task empty; done
}

lost() {
  step "Every lease is taken away: the work stops, and the job is tried again"
  run 'witanctl set /barriers/ready-v2/open yes'
  add letter
  start_scripts nightly worker candidate deploy
  each_task began 1
  run 'curl -fsS -X DELETE "$url/v2/keys/{locks,elections,queues/mail/claims}?recursive=true"'
  each_task stopped 1
  for name in nightly candidate deploy; do ! finish $name || fail "$name reports success"; done

  step "A script that is stopped stops its work, and releases its lease"
  start_scripts nightly candidate deploy
  each_task began 2
  for name in nightly candidate; do stop $name; done
  run 'curl -fsS $url/v2/locks/nightly $url/v2/elections/scheduler'
  expect_not '"token"'
  for task in report scheduler; do
    assert "$task was stopped" "tail -n 1 $task.log | grep stopped"
    sed -i 1,2d $task.log # level with the other tasks again
  done

  step "The member stays away: the work stops, since another holder may begin"
  start_scripts nightly candidate
  each_task began 2
  pause witan1
  each_task stopped 2
}

[[ ${1-} =~ ^(idle|away|lost)$ ]] || fail "the argument is idle, away or lost"
start_witan 1
"$1"
