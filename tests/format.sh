#!/usr/bin/env bash
# Fails unless every source is formatted. usage: tests/format.sh SOURCE_DIR
set -euo pipefail
cd "$1"
git ls-files '*.h' '*.cc' | xargs clang-format --dry-run --Werror
