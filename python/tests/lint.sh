#!/usr/bin/env bash
# Checks the format, style and types of the Python package. pyproject.toml has the settings.
# usage: python/tests/lint.sh [--no-types]
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
status=0
build/venv/bin/ruff format --check || status=1
build/venv/bin/ruff check --output-format concise || status=1
[ "${1:-}" = --no-types ] || build/venv/bin/mypy python/gradmill docs/diagnostic_codes.py || status=1
exit $status
