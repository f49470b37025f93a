#!/usr/bin/env bash
# Checks that model files of version 0.1 load and give the same predictions as they did then.
# usage: old_models.sh SOURCE_DIR BUILD_DIR
set -euo pipefail
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
unset GRADMILL_COORDINATOR
cd "$1/tests/data/models-0.1"
for model in *.safetensors *.npz; do
  "$2/bin/gradmill" predict "$model" "${model%%-*}.csv" --labelled --output "$directory/$model.csv"
  diff "$model.expected.csv" "$directory/$model.csv"
done
