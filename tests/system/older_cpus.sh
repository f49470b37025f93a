#!/usr/bin/env bash
# Checks that the default build is portable: on emulated CPUs without AVX-512 (Haswell) and without AVX
# (Nehalem), the programs start and train the same weights as on this machine.
# usage: older_cpus.sh SOURCE_DIR BUILD_DIR
set -euo pipefail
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
