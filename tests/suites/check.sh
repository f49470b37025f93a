#!/usr/bin/env bash
# Checks that no test is left out: scripts/test knows every suite, and CTest every deployment test.
# usage: check.sh SOURCE_DIR BUILD_DIR
set -euo pipefail
cd "$1"
status=0
fail() { echo "$1" >&2 && status=1; }

suites=$(scripts/test --suite list | cut -d' ' -f1)
for label in $(ctest --test-dir "$2" --print-labels | sed -n 's/^ *suite://p'); do
  grep -qx "$label" <<<"$suites" || fail "tests/suites/suites.txt lacks the suite $label"
done
for mistake in asan --suite --suite= "-R layering --suite unknown"; do
  # shellcheck disable=SC2086  # A mistake may have several words.
  [[ $(timeout 5 scripts/test $mistake 2>&1) == *"see scripts/test --suite list" ]] || fail "scripts/test accepts $mistake"
done
for file in tests/deploy/*_test.py; do
  grep -qw "$(basename "$file" _test.py)" tests/deploy/CMakeLists.txt || fail "no suite runs $file"
done
exit $status
