#!/usr/bin/env bash
# Packages a build, and runs a command with the path of the wheel in GRADMILL_WHEEL.
# usage: python/tests/wheel/with_wheel.sh BUILD_DIR COMMAND...
set -euo pipefail
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
GRADMILL_WHEEL=$("$(dirname "$0")/../../../scripts/package" wheel --from "$1" --output "$directory")
export GRADMILL_WHEEL
"${@:2}"
