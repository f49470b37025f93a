#!/usr/bin/env bash
# Tests bash completion without a coordinator, with a running one, and with an unresponsive one.
# usage: tests/system/completion.sh SOURCE_DIR BUILD_DIR
set -euo pipefail
source "$1/completions/gradmill.bash"
export PATH=$2/bin:$PATH
unset GRADMILL_COORDINATOR
directory=$(mktemp -d)
coordinator=
stop() {
  [ -z "$coordinator" ] || { kill -KILL "$coordinator" && wait "$coordinator"; } 2>/dev/null || true
  rm -rf "$directory"
}
trap stop EXIT

compopt() { [ "$*" = "-o default" ] && files=yes; }

# Checks that completing the line $1 yields $2. The other arguments are the words as bash splits them.
expect() {
  local line=$1 wanted=$2
  shift 2
  COMP_LINE=$line COMP_POINT=${#line} COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)) COMPREPLY=() files=
  _gradmill "$1" "${COMP_WORDS[-1]}" ""
  local got="${COMPREPLY[*]}${files:+ (files)}"
  [ "$got" = "$wanted" ] || { echo "'$line' gives '$got' instead of '$wanted'" >&2; return 1; }
}

# Like expect, for names that come from the coordinator. Retries, because a busy machine may miss the
# client's timeout of half a second.
expect_of_coordinator() {
  local deadline=$((SECONDS + 20))
  until expect "$@"; do
    [ $SECONDS -lt $deadline ] || return 1
  done
}

expect 'client jo' 'join job' client jo
expect 'client  job   sh' show client job sh
expect 'client job show ' latest client job show ''
expect 'client job list --format ' 'text json' client job list --format ''
expect 'client job list --format=' 'text json' client job list --format =
expect 'client job list --format=j' json client job list --format = j
expect 'client node ' 'list stats join leave' client node ''
expect 'client node kill ' '' client node kill ''
expect 'client model import ' ' (files)' client model import ''
expect 'client model import "a file.npz" --mod' --model client model import '"a file.npz"' --mod
expect 'client gc --keep-jobs ' '' client gc --keep-jobs ''
expect 'coordinator 9000 lo' load-balancing coordinator 9000 lo
expect 'coordinator 9000 1 --state-dir ' ' (files)' coordinator 9000 1 --state-dir ''
expect 'compute_node 9001 0 --log-format ' 'text json' compute_node 9001 0 --log-format ''
expect 'client job show --coordinator 127.0.0.1:1 ' latest \
  client job show --coordinator 127.0.0.1 : 1 ''
expect 'gradmill jo' 'join job' gradmill jo
expect 'gradmill he' help gradmill he
expect 'gradmill help job sh' show gradmill help job sh
for name in gradmill client; do
  [ "$(complete -p $name)" = "complete -F _gradmill $name" ]
done

printf '127.0.0.1,1\n' >"$directory/nodes"
"$2/bin/coordinator" 0 1 --state-dir "$directory/state" --nodes "$directory/nodes" 2>"$directory/log" &
coordinator=$!
# The log is not there until the new process has run.
until listening=$(grep -sm1 'listening on' "$directory/log"); do
  kill -0 "$coordinator" 2>/dev/null || { cat "$directory/log" >&2; exit 1; }
  read -rt 0.02 <> <(:) || true
done
export GRADMILL_COORDINATOR=${listening##* }
client job submit train --data "$1/data/letters" --preset fast --no-wait --id job-1 >/dev/null
expect_of_coordinator 'client job show ' 'latest job-1' client job show ''
expect_of_coordinator 'client node leave ' 127.0.0.1:1 client node leave ''
expect_of_coordinator 'client node leave 127.0.0.1:' 1 client node leave 127.0.0.1 :

# A stopped coordinator accepts connections but never responds. Allow three tries on a busy machine.
kill -STOP "$coordinator"
until [ "$(ps -o state= -p "$coordinator")" = T ]; do
  kill -0 "$coordinator"
done
for _ in 1 2 3; do
  SECONDS=0
  expect 'client job show ' latest client job show ''
  [ $SECONDS -gt 3 ] || exit 0
done
echo "a coordinator that hangs holds the shell for $SECONDS s" >&2
exit 1
