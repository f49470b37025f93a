#!/usr/bin/env bash
# Fails unless every C++ file is formatted. usage: tests/lint/format.sh SOURCE_DIR
set -euo pipefail
cd "$1"
find bench examples include python src tests \( -name '*.h' -o -name '*.cc' \) -exec clang-format-22 --dry-run --Werror {} +
