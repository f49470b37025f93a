#!/usr/bin/env bash
# Fails unless every source is formatted. usage: tests/format.sh SOURCE_DIR
set -euo pipefail
cd "$1"
if [[ $(clang-format --version 2>&1) != *"version 14."* ]]; then
  echo "skipped: the sources follow clang-format 14, which Debian 12 has; other versions format them differently"
  exit 77
fi
git ls-files '*.h' '*.cc' | xargs clang-format --dry-run --Werror
