#!/usr/bin/env bash
# Installs the wheel for the newest supported Python, and runs the tests of the bindings and the workers against it.
# usage: GRADMILL_WHEEL=FILE python/tests/wheel/newest_python.sh
set -euo pipefail
root=$(realpath "$(dirname "$0")/../../..")
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
cd "$home"
"$root/build/python-newest/bin/python3.14" -m venv venv
. venv/bin/activate
pip install --quiet --disable-pip-version-check "$GRADMILL_WHEEL[parquet,pretrained]" \
  openpyxl pandas polars pytest pytest-timeout xgboost-cpu
timeout 600 python "$root/python/tests/wheel/use_installation.py"

# Two versions of XGBoost in one process must not affect each other.
trees() { timeout 300 python "$root/python/tests/wheel/beside_xgboost.py" "$@"; }
alone=$(trees gradmill && trees xgboost)
for order in "gradmill xgboost" "xgboost gradmill"; do
  together=$(trees "${order% *}" "${order#* }")
  [ "$together" = "$alone" ]
done

GRADMILL_BIN=$(python -c 'import gradmill; print(gradmill.__path__[0])')/bin
export GRADMILL_BIN PYTHONDONTWRITEBYTECODE=1 OPENBLAS_NUM_THREADS=1
# Two tests need the build tree: one runs nanobind, and the other hides site-packages, which here contains gradmill.
pytest --quiet -m "not slow" -k "not test_stub_is_current and not test_without_the_extra" \
  "$root"/python/tests/test_{auto,mlp,process,tables,worker}.py
