#!/usr/bin/env bash
# Checks that every test or suite in the table of invariants in tests/FAULTS.md exists.
# usage: tests/fault_cases.sh SOURCE_DIR BUILD_DIR
set -euo pipefail
named=$(grep -E '^\| [0-9] \|' "$1/tests/FAULTS.md" | grep -oE '`[^`]+`' | tr -d '`' | sort -u)
known=$(
  ctest --test-dir "$2" -N | sed -nE 's/^ *Test +#[0-9]+: //p'
  # The fuzz targets belong to another build configuration.
  find "$1/tests/fuzz" -name '*_fuzz.cc' -printf 'fuzz.%f\n' | sed 's/_fuzz\.cc$//'
)
status=0
for name in $named; do
  if ! grep -qwF "$name" <<<"$known"; then
    echo "tests/FAULTS.md: there is no test named $name" >&2
    status=1
  fi
done
exit $status
