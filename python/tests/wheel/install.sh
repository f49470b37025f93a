#!/usr/bin/env bash
# Checks scripts/install: it compiles none of the programs again, upgrades in place, and refuses bad arguments.
# usage: python/tests/wheel/install.sh
set -euo pipefail
root=$(realpath "$(dirname "$0")/../../..")
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
trap 'echo "failed at line $LINENO" >&2' ERR
cd "$home"

# refuses MESSAGE ARGUMENT...: expects exit code 2 and an error that contains MESSAGE.
refuses() {
  local status=0
  "$root/scripts/install" "${@:2}" 2>error || status=$?
  [ $status -eq 2 ] && grep -q "$1" error
}
mkdir notes && echo keep >notes/file
refuses "not a virtual environment" notes
[ "$(ls notes)" = file ]
refuses "unknown extra 'parket'" --extras pretrained,parket unused
PYTHON=false refuses "is not Python 3.14" unused
[ ! -e unused ]

"$root/scripts/package" wheel --output built >/dev/null
touch before
ln -s "$root/build/venv" relative
PYTHON=relative/bin/python "$root/scripts/install" --extras none "my env"
[ -z "$(find "$root/build/release/src" -name '*.o' -newer before)" ]
. "my env/bin/activate"
has() { python -c "import importlib.util, sys; sys.exit(not importlib.util.find_spec('$1'))"; }
if has pyarrow; then false; fi
timeout 600 python "$root/python/tests/wheel/use_installation.py"

stale=$(python -c 'import gradmill._errors as module; print(module.__file__)')
echo "raise SystemExit('an earlier build')" >>"$stale"
"$root/scripts/install"  # It finds the active environment.
cmp "$stale" "$root/python/gradmill/_errors.py"
has pyarrow
has onnxruntime
if has torch; then false; fi
