#!/usr/bin/env bash
# What scripts/make-certs refuses: one line, exit code 2, and a folder as it was.
# usage: make_certs_test.sh SOURCE_DIR
set -euo pipefail
make_certs=$1/scripts/make-certs
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

fail() { echo "$*" >&2; exit 1; }

# refused TEXT ARGUMENT...
refused() {
  local text=$1 code=0 said
  shift
  said=$("$make_certs" "$@" 2>&1) || code=$?
  [ "$code" = 2 ] || fail "$*: exit code $code: $said"
  [[ $said == "make-certs: "*"$text"* && $said != *$'\n'* ]] || fail "$*: $said"
}

refused 'cannot create coordinator; is each --host a name or an address?' "$folder/certs" --host 256.1.1.1
[ ! -e "$folder/certs" ] || fail "left behind: $(ls "$folder/certs")"
"$make_certs" "$folder/certs" --host 10.0.0.1 >/dev/null
before=$(ls "$folder/certs")
refused 'cannot create other' "$folder/certs" --name other --host 256.1.1.1
refused 'already exists' "$folder/certs"
[ "$(ls "$folder/certs")" = "$before" ] || fail "changed: $(ls "$folder/certs")"

mkdir "$folder/linked"
ln -s "$folder/elsewhere" "$folder/linked/ca.key"
refused 'already exists' "$folder/linked"
[ ! -e "$folder/elsewhere" ] || fail 'a key is written where a link leads'

for mask in 022 077; do
  (umask "$mask"; "$make_certs" "$folder/$mask" >/dev/null)
  modes=$(stat -c %a "$folder/$mask"/{ca,node,viewer}.{crt,key} | sort -u | paste -sd ' ')
  [ "$modes" = "$([ "$mask" = 022 ] && echo 600 644 || echo 600)" ] || fail "umask $mask: $modes"
done

touch "$folder/file"
refused 'cannot write to' "$folder/file/certs"
refused 'cannot write to' "$folder/file"
