#!/bin/bash
# Builds examples/cpp against the installed package and compares its results with the command line's.
# Usage: package_test.sh SOURCE_DIR BUILD_DIR COMPILER
set -euo pipefail
source=$1 build=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
unset GRADMILL_COORDINATOR

cmake --install "$build" --component development --prefix "$work/staging"
mv staging prefix  # The package must be relocatable.
cmake -S "$source/examples/cpp" -B example -G Ninja -DCMAKE_PREFIX_PATH="$work/prefix" -DCMAKE_CXX_COMPILER="$3"
cmake --build example
if ldd example/train_and_predict | grep -E 'sqlite|libpq'; then
  echo "the in-process engine must not link SQL" >&2
  exit 1
fi

awk 'BEGIN { print "size,colour,kind"
             for (n = 0; n < 60; n++) print n * 7 % 30 "," (n % 2 ? "red" : "blue") "," (n * 7 % 30 < 15 ? "plum" : "apple") }' > train.csv
printf 'colour,size\nred,2\nblue,28\n' > new.csv
example/train_and_predict train.csv new.csv api.safetensors | diff - <(printf 'plum\napple\n')
"$build/bin/client" train train.csv --preset fast --output cli.safetensors
cmp api.safetensors cli.safetensors

# The Python tests run the same client against real servers.
(example/train_on_cluster 127.0.0.1:1 train.csv fruit 2>&1 || true) | grep 'start a cluster'
