# shellcheck shell=bash
# The frame of the examples. An example sources this file, calls need, and then
# runs in an empty directory of its own, with witan and witanctl on its PATH.
# However it ends, its processes and that directory are removed.
#
# It may use these variables:
#   tmp   its directory, which is also HOME; NAME.log has the output of the process NAME
#   net   127.A.B, its own loopback addresses: members have .1 to .3, it has the rest
#   url   the client URL of the first member, exported; url1, url2 and url3 are those of each
#   out   what the last command of run, run_fails or retry printed
#   pid   the process id of each name that was given to start
#
# WITAN_BIN names the directory of the binaries (default: bin/ of the repository).
# To use a cluster that exists, let EXAMPLE_ENV name a file of WITANCTL_ variables, such as the root.env of
# `witan init`, and EXAMPLE_DNS a member's --listen-dns. The example's keys must be absent there, and stay behind.
# The variables of this file start with _, so that they hide none of a command's.
set -euo pipefail

_here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
_bin=$(realpath -m "${WITAN_BIN:-$_here/../../bin}")
_example=$(basename "$0" .sh)
_patience=90 # seconds to wait for anything; only a failing example uses them up

# Nothing of the user's environment may send a program elsewhere: no endpoints, no proxy, no PGHOST.
for _name in $(compgen -e); do
  case $_name in PATH | TMPDIR | TERM | USER | LOGNAME | PWD | SHELLOPTS | BASHOPTS | EXAMPLE_ENV | EXAMPLE_DNS) ;; *) unset "$_name" ;; esac
done
[ -z "${EXAMPLE_ENV-}" ] || EXAMPLE_ENV=$(realpath -e "$EXAMPLE_ENV")
export PATH=$_bin:$PATH:/usr/sbin:/sbin LC_ALL=C.UTF-8

# shellcheck source=processes.sh
source "$_here/processes.sh"

# fail MESSAGE ends the example as failed.
fail() {
  printf '\n%s: FAILED: %s\n' "$_example" "$*" >&2
  exit 1
}

# need PROGRAM PACKAGE [PROGRAM PACKAGE]... names all the programs that are missing, and
# their Debian packages. A program with a slash is a pattern of paths.
need() {
  local _packages=()
  while (($#)); do
    if ! type -P "$1" >/dev/null && ! { [[ $1 == /* ]] && compgen -G "$1" >/dev/null; }; then
      echo "$_example: ${1##*/} is missing; it is in the Debian package $2" >&2
      [[ " ${_packages[*]} " == *" $2 "* ]] || _packages+=("$2")
    fi
    shift 2
  done
  ((${#_packages[@]} == 0)) || fail "install with: sudo apt-get install ${_packages[*]}"
}

# step TEXT starts a part of the story, and say TEXT adds a line to it.
step() { printf '\n== [%2d s] %s\n' $SECONDS "$*"; }
say() { printf '%s\n' "$*"; }

# show COMMAND prints a command line, with the values of its lower-case variables.
show() {
  local _rest=$1 _shown='' _variable _pattern='\$([a-z][a-z0-9_]*)'
  while [[ $_rest =~ $_pattern ]]; do
    _variable=${BASH_REMATCH[1]}
    _shown+=${_rest%%"\$$_variable"*}${!_variable-\$$_variable}
    _rest=${_rest#*"\$$_variable"}
  done
  printf '$ %s\n' "$_shown$_rest"
}

# _capture COMMAND evaluates a command line in a subshell, sets out and returns its status.
# The shell waits for a background process, since only then does it handle signals at once.
_capture() {
  local _status=0
  (eval "$1") >"$tmp/.out" 2>&1 </dev/null &
  wait $! || _status=$?
  out=$(<"$tmp/.out")
  return $_status
}

_print_out() { [ -z "$out" ] || printf '  %s\n' "${out//$'\n'/$'\n'  }"; }

# run COMMAND shows a command line, runs it and prints its output. It must succeed.
run() {
  show "$1"
  _capture "$1" || fail "status $?: $out"
  _print_out
}

# run_fails COMMAND is run for a command that must fail.
run_fails() {
  show "$1"
  ! _capture "$1" || fail "the command succeeded: $out"
  _print_out
}

# await WHAT COMMAND runs a command line silently until it succeeds.
await() {
  local _deadline=$((SECONDS + _patience))
  until _capture "$2"; do
    ((SECONDS < _deadline)) || fail "waited $_patience s for $1; last output: $out"
    sleep 0.2
  done
}

# await_log NAME PATTERN waits for a line of a process that matches an extended regular expression.
await_log() { await "'$2' from $1" "grep -E -- ${2@Q} ${tmp@Q}/${1@Q}.log"; }

# retry COMMAND is run for a command that may fail at first, as during an election.
retry() {
  show "$1"
  await "the command to succeed" "$1"
  _print_out
}

# expect PATTERN and expect_not PATTERN check the lines of out against an extended regular expression.
expect() { grep -Eq -- "$1" <<<"$out" || fail "expected '$1' in: $out"; }
expect_not() { ! grep -Eq -- "$1" <<<"$out" || fail "did not expect '$1' in: $out"; }

# assert WHAT COMMAND checks silently that a command line succeeds, and reports WHAT as true.
assert() {
  _capture "$2" || fail "not true: $1${out:+: $out}"
  say "ok: $1"
}

# free_port PORT prints the first port from PORT on that is free on the addresses of $net.
# A program of the user's that listens on all addresses would otherwise be in the way.
free_port() {
  local _port=$1 _sockets
  _sockets=$(cat /proc/net/{tcp,udp}{,6} 2>/dev/null || true)
  while grep -Eq "^ *[0-9]+: 0+:$(printf %04X "$_port") " <<<"$_sockets"; do _port=$((_port + 1)); done
  echo "$_port"
}

# start_witan COUNT [FLAG]... starts the members witan1 to witanCOUNT, waits for them, and points
# witanctl at them. With EXAMPLE_ENV, it uses that cluster instead.
start_witan() {
  local _n _urls=()
  [ -z "${EXAMPLE_ENV-}" ] || { _use_cluster; return; }
  _client_port=$(free_port 12379) _peer_port=$(free_port 12480) _cluster='' _flags=("${@:2}")
  for ((_n = 1; _n <= $1; _n++)); do
    _cluster+=${_cluster:+,}witan$_n=http://$net.$_n:$_peer_port
    _urls+=("http://$net.$_n:$_client_port")
    printf -v "url$_n" %s "${_urls[-1]}"
  done
  export url=${_urls[0]}
  WITANCTL_ENDPOINTS=$(IFS=, && echo "${_urls[*]}")
  for ((_n = 1; _n <= $1; _n++)); do start_member $_n; done
  for ((_n = 1; _n <= $1; _n++)); do await_log "witan$_n" 'ready to serve client requests'; done
  show "export WITANCTL_ENDPOINTS=$WITANCTL_ENDPOINTS"
}

# start_witan_with_dns is start_witan for one member that serves DNS at $dns, on $dns_port.
start_witan_with_dns() {
  [[ -z ${EXAMPLE_ENV-} || -n ${EXAMPLE_DNS-} ]] || fail "set EXAMPLE_DNS to the --listen-dns of a member"
  local _address=${EXAMPLE_DNS:-$net.1:$(free_port 8600)}
  dns=${_address%:*} dns_port=${_address##*:}
  say "witan has --listen-dns $_address"
  start_witan 1 --listen-dns "$_address" --dns-max-stale 5s
}

# _use_cluster points witanctl and curl at the cluster of EXAMPLE_ENV, as docs/clients.md describes.
# The file .password is for other programs.
_use_cluster() {
  local _url _host
  set -a
  # shellcheck source=/dev/null
  source "$EXAMPLE_ENV"
  set +a
  IFS=, read -r url1 url2 url3 _ <<<"$WITANCTL_ENDPOINTS,$WITANCTL_ENDPOINTS,$WITANCTL_ENDPOINTS"
  export url=$url1
  say "The cluster is at $WITANCTL_ENDPOINTS."
  [ -z "${WITANCTL_CA_FILE-}" ] || export CURL_CA_BUNDLE=$WITANCTL_CA_FILE
  [ -n "${WITANCTL_USERNAME-}" ] || return 0
  for _url in "$url1" "$url2" "$url3"; do
    _host=${_url#*://} && _host=${_host%:*}
    (umask 077 && echo "machine ${_host//[][]/} login $WITANCTL_USERNAME password $WITANCTL_PASSWORD" >>.netrc)
  done
  (umask 077 && echo "$WITANCTL_PASSWORD" >.password)
  echo netrc-optional >>.curlrc
}

# start_member N starts one member of start_witan, also again after a crash. It does not wait.
start_member() {
  local _client=http://$net.$1:$_client_port _peer=http://$net.$1:$_peer_port
  local _argv=(witan --name "witan$1" --data-dir "$tmp/witan$1" --initial-cluster "$_cluster"
    --listen-client-urls "$_client" --advertise-client-urls "$_client"
    --listen-peer-urls "$_peer" --initial-advertise-peer-urls "$_peer" "${_flags[@]}")
  spawn "witan$1" "${_argv[*]@Q}"
}

# program NAME makes the bash script ./NAME from standard input.
program() { { echo '#!/usr/bin/env bash' && cat; } >"$tmp/$1" && chmod +x "$tmp/$1"; }

# site NAME makes the directory NAME, from which `busybox httpd -f -p ADDRESS -h NAME` answers with NAME.
site() { mkdir -p "$tmp/$1" && echo "$1" >"$tmp/$1/index.html"; }

# backend NAME ADDRESS starts such a web server as the process NAME, and waits for it.
backend() {
  site "$1"
  spawn "$1" "busybox httpd -f -p $2 -h $tmp/$1"
  await "$1 to answer" "curl -fsS http://$2/"
}

# at_exit COMMAND adds to the clean-up. It runs when the processes are gone and $tmp still exists.
_at_exit=()
at_exit() { _at_exit+=("$1"); }

_finish() {
  local _status=$? _log _command
  trap '' INT TERM HUP PIPE
  set +e
  if ((_status > 0 && _status < 128)); then
    for _log in "$tmp"/*.log; do
      [ ! -s "$_log" ] || { printf '\n-- the end of %s\n' "${_log##*/}" && tail -n 12 "$_log"; } >&2
    done
  fi
  _end_all
  for _command in "${_at_exit[@]}"; do (eval "$_command"); done
  cd / && rm -rf "$tmp"
  ((_status)) || printf '\n%s: passed in %d s; nothing is left running.\n' "$_example" $SECONDS
  exit $_status
}

[ -d /proc/self ] || fail "the examples need Linux"
[[ -x $_bin/witan && -x $_bin/witanctl ]] || fail "witan and witanctl are not in $_bin; run make build"

# The process id picks the addresses, so examples that run at the same time have different ones.
net=127.$(($$ / 250 % 250 + 1)).$(($$ % 250 + 1))
out=''
tmp=$(realpath "$(mktemp -d -t witan-example.XXXXXX)")
trap _finish EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 141' PIPE
trap 'exit 143' TERM
cd "$tmp"
touch .curlrc # or curl looks for the user's
export HOME=$tmp TMPDIR=$tmp EXAMPLE_DIR=$tmp
# Never the default endpoints, where the user's own cluster may be; and time for a busy machine.
export WITANCTL_ENDPOINTS=http://$net.1:12379 WITANCTL_TIMEOUT=10s WITANCTL_TOTAL_TIMEOUT=60s
