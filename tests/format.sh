#!/usr/bin/env bash
# Fails unless every source is formatted. usage: tests/format.sh SOURCE_DIR
set -euo pipefail
cd "$1"
if [[ ! $(type -P clang-format-22) ]]; then
  echo "skipped: the sources follow clang-format-22, which is not installed; other versions format them differently"
  exit 77
fi
git ls-files '*.h' '*.cc' | xargs clang-format-22 --dry-run --Werror
