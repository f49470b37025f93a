#!/usr/bin/env bash
# Runs a command of build/spark-ray in private namespaces. Its servers see only a loopback interface, and its
# processes and temporary files disappear when it ends.
# usage: isolated.sh COMMAND...
set -euo pipefail
if [ $$ -ne 1 ]; then
  exec unshare --map-root-user --net --uts --pid --kill-child --mount-proc "$0" "$@"
fi
ip link set lo up
hostname localhost
mount -t tmpfs tmpfs /dev/shm  # /tmp may hold the working directory.
export HOME=/dev/shm TMPDIR=/dev/shm RAY_USAGE_STATS_ENABLED=0
export JAVA_TOOL_OPTIONS="-Djava.io.tmpdir=/dev/shm -XX:-UsePerfData -XX:TieredStopAtLevel=1"
# Without a bytecode cache, every worker would compile its imports again.
export PYTHONDONTWRITEBYTECODE='' PYTHONPYCACHEPREFIX=/dev/shm/bytecode
PATH=$(realpath "$(dirname "$0")/../../..")/build/spark-ray/bin:$GRADMILL_BIN:$PATH
"$@"
