#!/usr/bin/env bash
# Checks that the default build is portable: on emulated CPUs without AVX-512 (Haswell) and without AVX
# (Nehalem), the programs start and train the same weights as on this machine.
# usage: older_cpus.sh SOURCE_DIR BUILD_DIR
set -euo pipefail
command -v qemu-x86_64 >/dev/null || { echo "skipped: QEMU is not installed" && exit 77; }
bin=$2/bin
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
head -n 200 "$1/data/letters/train_letters1.txt" >"$directory/letters.csv"
cd "$directory"
unset GRADMILL_COORDINATOR

# Prints the weight hashes of a mini-batch ensemble and of a full-batch job. Arguments: the emulator.
weight_hashes() {
  local train=("$@" "$bin/gradmill" train letters.csv --task classification --hidden 8 --epochs 2 --format json)
  "${train[@]}" --members 2 | jq -er .parameters_sha256 &&
    "${train[@]}" --rounds 2 --learning-rate 0.0001 | jq -er .parameters_sha256
}

expected=$(weight_hashes)
for cpu in Haswell Nehalem; do
  for server in coordinator compute_node; do
    qemu-x86_64 -cpu "$cpu" "$bin/$server" --help >/dev/null
  done
  actual=$(weight_hashes qemu-x86_64 -cpu "$cpu")
  [ "$actual" = "$expected" ] || { echo "$cpu: expected $expected, got $actual"; exit 1; }
done

# The Eigen kernel has a variant for each of these CPUs. On the emulated CPU, the servers must choose that variant
# and train the weights that it trains on this machine.
start() {  # start LOG COMMAND...: starts a server and sets `address`.
  "${@:2}" --kernel eigen 2>"$1" &
  servers+=($!)
  until address=$(grep -sm1 'listening on' "$1"); do
    kill -0 "${servers[-1]}" || { cat "$1" >&2; exit 1; }
    read -rt 0.05 <> <(:) || true
  done
  address=${address##* }
}
eigen_hash() {  # Arguments: the node's command prefix. The coordinator gives tasks only to a node of $set.
  local servers=()
  trap 'kill "${servers[@]}"; wait' EXIT
  rm -rf state ./*.log
  start coordinator.log env GRADMILL_KERNEL="$set" "$bin/coordinator" 0 round-robin --state-dir state \
    --capacity-timeout 60s
  local coordinator=$address
  # QEMU does not pass on the query by which a server learns its peer's account.
  start node.log "$@" "$bin/compute_node" 0 0 --join "$coordinator" --insecure
  "$bin/gradmill" train letters.csv --task classification --hidden 40 --activation tanh --epochs 2 --rounds 2 \
    --learning-rate 0.0001 --coordinator "$coordinator" --format json | jq -er .parameters_sha256
  kill "${servers[@]}"
  wait
  trap - EXIT
}
for pair in Haswell:avx2 Nehalem:baseline; do
  cpu=${pair%:*} set=${pair#*:}
  [ "$set" = baseline ] || grep -qw avx2 /proc/cpuinfo || continue
  expected=$(eigen_hash env GRADMILL_KERNEL="$set")
  actual=$(eigen_hash qemu-x86_64 -cpu "$cpu")
  [ "$actual" = "$expected" ] || { echo "$cpu, Eigen kernel: expected $expected, got $actual"; exit 1; }
done
