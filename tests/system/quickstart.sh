#!/usr/bin/env bash
# Checks that scripts/quickstart prints the errors that the README shows, ends with a good model, and
# leaves no files behind. usage: quickstart.sh SOURCE_DIR
set -euo pipefail
cd "$1"
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
mkdir "$folder/tmp" "$folder/state"
export TMPDIR=$folder/tmp XDG_STATE_HOME=$folder/state
err=$folder/err
trap 'cat "$err"; echo "failed at line $LINENO; output: ${out:-}"' ERR
out=$(scripts/quickstart 2>"$err")
[ "$out" = "$(grep -m 2 '^final validation error: ' README.md)" ]
awk 'END { exit !($4 < 0.04) }' <<<"$out"
[ "$(grep -c '^round [123]/3: validation error 0\.' "$err")" -eq 3 ]
[ "$(grep -c '^node .* tasks, .* refused' "$err")" -ge 3 ]
rmdir "$folder/tmp" "$folder/state"
