#!/usr/bin/env bash
# Tests the worker's image decoding with the newest pillow-heif, which the other tests run without.
set -euo pipefail
cd "$(dirname "$0")/../.."
plugin=$(mktemp -d)
trap 'rm -rf "$plugin"' EXIT
python=build/venv/bin/python
$python -m pip install --quiet --disable-pip-version-check --no-deps --target "$plugin" pillow-heif
PYTHONPATH=$PWD/python:$plugin $python -B -m pytest --quiet python/tests/test_worker.py -k 'heic or formats'
