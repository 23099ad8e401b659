# shellcheck shell=bash
# The background processes of an example; a part of lib.sh. Each has a name, and
# is only ever signalled by its process id.
# shellcheck disable=SC2154 # lib.sh sets tmp and _patience

declare -A pid=()

# spawn NAME COMMAND starts a command line, a program or a function, with its output added to NAME.log.
spawn() {
  local _exec=exec
  [ "$(type -t "${2%% *}")" != function ] || _exec=''
  : >>"$tmp/$1.log"
  set -m # a process group of its own: Ctrl-C reaches only the example, which then cleans up
  (eval "$_exec $2") >>"$tmp/$1.log" 2>&1 </dev/null &
  set +m
  pid[$1]=$!
}

# start NAME COMMAND shows the command line and spawns it.
start() {
  show "$2 &"
  spawn "$@"
}

# alive PID reports whether a process exists and has not ended.
alive() {
  local _stat
  { read -r _stat <"/proc/$1/stat"; } 2>/dev/null && [[ ${_stat##*) } != [ZX]* ]]
}

# finish NAME waits for a process to end, and returns its status.
finish() {
  local _pid=${pid[$1]} _deadline=$((SECONDS + _patience))
  while alive "$_pid" && ((SECONDS < _deadline)); do sleep 0.1; done 2>/dev/null
  ! alive "$_pid" || fail "waited $_patience s for $1 to end"
  unset "pid[$1]"
  wait "$_pid" 2>/dev/null
}

# stop NAME asks a process to end, and waits for it.
stop() {
  show "kill ${pid[$1]}   # $1"
  { kill "${pid[$1]}" && finish "$1"; } 2>/dev/null || true
}

# crash NAME kills a process with all its descendants, as the loss of its machine would.
crash() {
  show "kill -9 ${pid[$1]}   # $1"
  { _kill_families "${pid[$1]}" && finish "$1"; } 2>/dev/null || true
}

# pause NAME stops a process with all its descendants, and resume NAME continues them.
pause() {
  show "kill -STOP ${pid[$1]}   # $1"
  _freeze "${pid[$1]}"
}
resume() {
  show "kill -CONT ${pid[$1]}   # $1"
  _families "${pid[$1]}"
  kill -CONT "${_family[@]}" 2>/dev/null || true
}

# _families PID... sets _family to the living among these processes, their
# descendants, and the members of their process groups. It leaves out the example itself.
_families() {
  local -A _children=() _seen=()
  local _file _stat _parent _group _pid _queue=("$@") _i
  for _file in /proc/[0-9]*/stat; do
    { read -r _stat <"$_file"; } 2>/dev/null || continue
    _pid=${_stat%% *} _stat=${_stat##*) }
    _stat=${_stat#* } && _parent=${_stat%% *}
    _stat=${_stat#* } && _group=${_stat%% *}
    _children[$_parent]+=" $_pid"
    # The example's own group may include make, or the other end of a pipe.
    [ "$_group" = $$ ] || _children[$_group]+=" $_pid"
  done
  _family=()
  for ((_i = 0; _i < ${#_queue[@]}; _i++)); do
    _pid=${_queue[_i]}
    [ -z "${_seen[$_pid]-}" ] || continue
    _seen[$_pid]=1
    if [ "$_pid" != $$ ] && alive "$_pid"; then _family+=("$_pid"); fi
    # shellcheck disable=SC2206 # a list of numbers
    _queue+=(${_children[$_pid]-})
  done
}

# _freeze PID... stops families. It looks again until none has forked meanwhile.
_freeze() {
  local _before=none
  while _families "$@" && [ "${_family[*]}" != "$_before" ]; do
    _before=${_family[*]}
    kill -STOP "${_family[@]}" 2>/dev/null || true
  done
}

# _kill_families PID... kills families, and waits until they have ended.
_kill_families() {
  local _pid _deadline=$((SECONDS + _patience))
  _freeze "$@"
  kill -KILL "${_family[@]}" 2>/dev/null || true
  for _pid in "${_family[@]}"; do
    while alive "$_pid" && ((SECONDS < _deadline)); do sleep 0.05; done
  done
}

# _end_all kills what the example started. A process that has left its parent
# and its group, as a daemon does, is known by the variable that it inherited.
_end_all() {
  local _daemons
  mapfile -t _daemons < <(env -u EXAMPLE_DIR grep -lzxF "EXAMPLE_DIR=$tmp" /proc/[0-9]*/environ)
  _daemons=("${_daemons[@]//[^0-9]/}")
  _kill_families $$ "${_daemons[@]}"
  wait
} 2>/dev/null
