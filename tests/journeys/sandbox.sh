#!/usr/bin/env bash
# The first process of a sandbox; see sandbox.py. Prints `ready`, and ends the sandbox when its standard input closes.
# usage: sandbox.sh SYSTEM CHECKOUT SCRATCH
set -euo pipefail
system=${1%/} checkout=$system$2 scratch=$3

ip link set lo up
hostname box1
if [ -n "$system" ]; then
  mkdir -p "$system$scratch"
  for directory in /dev /proc /sys "$scratch"; do mount --rbind "$directory" "$system$directory"; done
fi
mount -t tmpfs tmpfs "$system/dev/shm"
for file in hosts resolv.conf; do mount --bind "$scratch/$file" "$system/etc/$file"; done

# The upper layer is in memory, because the file system of a container cannot hold one.
mkdir "$scratch/layers"
mount -t tmpfs tmpfs "$scratch/layers"
mkdir "$scratch/layers/"{upper,work}
mount -t overlay overlay -o "lowerdir=$checkout,upperdir=$scratch/layers/upper,workdir=$scratch/layers/work" "$checkout"

echo ready
read -r || true
