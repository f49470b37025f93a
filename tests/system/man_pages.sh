#!/usr/bin/env bash
# Checks that the man pages are well-formed and cover every command, option and exit code, and that
# docs/reference/options.md is up to date.
# usage: tests/system/man_pages.sh SOURCE_DIR BUILD_DIR
set -euo pipefail
failed=0
fail() { echo "$*" >&2; failed=1; }

render() { groff -man -T ascii -P -cbou -r LL=200n "$1"; }

# Checks that the text $1 documents every argument in the --help of the command that follows.
expect_all() {
  local page=$1 option
  shift
  for option in $("$@" --help | grep -oE '^  (--[a-z0-9-]+|<[a-z_]+>)'); do
    grep -qE "^ +$option( |$)" <<<"$page" || fail "the page of $1 lacks $option of ${*:2}"
  done
}

for program in client coordinator compute_node; do
  warnings=$(groff -man -T ascii -ww -z "$2/man/$program.1" 2>&1)
  [ -z "$warnings" ] || fail "$warnings"
  expect_all "$(render "$2/man/$program.1")" "$2/bin/$program"
done

page=$(render "$2/man/client.1")
general=$(sed -n '/^COMMON OPTIONS/,/^COMMANDS/p' <<<"$page")
for noun in $("$2/bin/client" --complete= | tail -n +2); do
  for verb in $("$2/bin/client" --complete= "$noun" | tail -n +2); do
    case $noun:$verb in
      gc:* | help:* | logout:* | predict:* | up:* | job:gc | job:submit) continue ;;
    esac
    section=$(sed -n "/^   gradmill $noun $verb/,/^   gradmill/p" <<<"$page")
    [ -n "$section" ] || fail "the page of client lacks $noun $verb"
    expect_all "$section$general" "$2/bin/client" "$noun" "$verb"
  done
done
for command in train predict up serve describe evaluate explain embed samples gc backup restore join login logout; do
  expect_all "$(sed -n "/^   gradmill $command/,/^   gradmill/p" <<<"$page")$general" "$2/bin/client" $command
done
for code in $(sed -nE 's/^  k[A-Za-z]+ = ([0-9]+),.*/\1/p' "$1/src/base/program/exit_code.h"); do
  sed -n '/^EXIT STATUS/,/^ENVIRONMENT/p' <<<"$page" | grep -qE "^ +$code +[a-z]" ||
    fail "the page of client lacks exit code $code"
done
diff "$1/docs/reference/options.md" <("$1/docs/options.sh" "$2/bin") ||
  fail "docs/reference/options.md is out of date; regenerate it with docs/options.sh"
exit $failed
