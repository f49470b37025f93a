#!/usr/bin/env bash
# Installs and uses the wheel as an unprivileged user of a minimal Debian system, with its Python (3.11 on Debian 12)
# and without a compiler or gradmill's libraries. Needs root or sudo for debootstrap and chroot.
# usage: GRADMILL_WHEEL=FILE python/tests/wheel/minimal_system.sh
# GRADMILL_ROOTFS names an existing system with python3-venv; the default is build/rootfs, created once.
set -euo pipefail
cd "$(dirname "$0")/../../.."
sudo=()
[ "$(id -u)" -eq 0 ] || sudo=(sudo)

root=${GRADMILL_ROOTFS:-$PWD/build/rootfs}
if [ ! -d "$root" ]; then
  release=$(. /etc/os-release && echo "$VERSION_CODENAME")
  mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $release" | sed -n 1p)
  "${sudo[@]}" rm -rf --one-file-system "$root.partial"
  "${sudo[@]}" debootstrap --variant=minbase --include=python3-venv "$release" "$root.partial" "$mirror" | tail
  "${sudo[@]}" mv "$root.partial" "$root"
fi

home=$(mktemp -d "$root/tmp/home.XXXXXX")
trap '"${sudo[@]}" rm -rf "$home"' EXIT
wheel=$GRADMILL_WHEEL
bytes=$(stat --format %s "$wheel")
echo "${wheel##*/}: $bytes bytes"
build/venv/bin/pip download --quiet --disable-pip-version-check --dest "$home/wheels" "$wheel"
cp python/tests/wheel/use_installation.py "$home"
"${sudo[@]}" chown -R 65534 "$home"

# The PID namespace ends all servers with the test.
"${sudo[@]}" unshare --pid --kill-child --mount-proc="$root/proc" \
  sh -ec 'mount -t tmpfs tmpfs "$0/dev/shm"; exec "$@"' "$root" \
  chroot --userspec=65534:65534 "$root" env -i HOME="/tmp/${home##*/}" PATH=/usr/bin:/bin sh -ec '
    cd
    python3 -m venv venv
    . venv/bin/activate
    pip install --quiet --no-compile --no-index --find-links wheels gradmill
    timeout 600 python use_installation.py --minimal-system'
[ "$bytes" -le 40000000 ] || { echo "the wheel exceeds 40 MB" >&2; exit 1; }
