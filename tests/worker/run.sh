#!/usr/bin/env bash
# Runs a command among tiny networks, with faulty_worker.py as the worker.
# usage: tests/worker/run.sh SOURCE_DIR COMMAND...
set -euo pipefail
export PATH=$1/build/venv/bin:$PATH PYTHONPATH=$1/python PYTHONDONTWRITEBYTECODE=1
export GRADMILL_PYTHON=$1/tests/worker/faulty_worker.py
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
python "$1/python/tests/tiny_networks.py" "$directory"
cd "$directory"
"${@:2}"
