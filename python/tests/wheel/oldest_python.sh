#!/usr/bin/env bash
# Installs the wheel for the oldest supported Python, which all extras support, and runs the tests of the bindings and
# the workers against it.
# usage: GRADMILL_WHEEL=FILE python/tests/wheel/oldest_python.sh
set -euo pipefail
root=$(realpath "$(dirname "$0")/../../..")
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
cd "$home"
"$root/build/python-oldest/bin/python3.14" -m venv venv
. venv/bin/activate
pip install --quiet --disable-pip-version-check "$GRADMILL_WHEEL[parquet,pretrained]" \
  openpyxl pandas polars pytest pytest-timeout xgboost-cpu
timeout 600 python "$root/python/tests/wheel/use_installation.py"

# Wheels with their own XGBoost, OpenMP or C++ code must not affect each other, in either import order.
"$root/scripts/support/install-torch" python
pip install --quiet --disable-pip-version-check lightgbm torch
results() { timeout 300 python "$root/python/tests/wheel/beside_peers.py" "$@"; }
own=$(results gradmill)
for peer in lightgbm sklearn.ensemble torch xgboost; do
  alone=$(echo "$own" && results $peer)
  for order in "gradmill $peer" "$peer gradmill"; do
    together=$(results "${order% *}" "${order#* }")
    [ "$together" = "$alone" ]
  done
done

GRADMILL_BIN=$(python -c 'import gradmill; print(gradmill.__path__[0])')/bin
export GRADMILL_BIN PYTHONDONTWRITEBYTECODE=1 OPENBLAS_NUM_THREADS=1
# Two tests need the build tree: one runs nanobind, and the other hides site-packages, which here contains gradmill.
pytest --quiet -m "not slow" -k "not test_stub_is_current and not test_without_the_extra" \
  "$root"/python/tests/test_{auto,mlp,process,tables,worker}.py
