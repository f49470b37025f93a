#!/usr/bin/env bash
# Edits generated code with sed, and fails if that changes nothing, as it may with a new version of Thrift.
# usage: thrift/edit.sh SCRIPT FILE...
set -euo pipefail
before=$(cat "${@:2}" | cksum)
sed -i "$1" "${@:2}"
if [ "$(cat "${@:2}" | cksum)" = "$before" ]; then
  echo "the code that this version of Thrift generates does not match '$1'; update thrift/CMakeLists.txt" >&2
  exit 1
fi
