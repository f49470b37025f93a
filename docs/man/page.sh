#!/usr/bin/env bash
# Prints a man page. The lines @ARGUMENTS@, @OPTIONS@, @COMMANDS@ and @COMMON_OPTIONS@ of TEMPLATE are
# replaced with text generated from PROGRAM's --help.
# usage: docs/man/page.sh PROGRAM VERSION DATE TEMPLATE
set -euo pipefail
program=$1 version=$2 date=$3 template=$4

# shellcheck source=docs/man/helps.sh
. "$(dirname "$0")/helps.sh"

# Converts help texts to roff. $1 is arguments, options or commands; $2 lists option lines to omit.
roff() {
  WANTED=$1 OMITTED=$2 awk '
    function roffed(text) {
      gsub(/\\/, "\\e", text)
      gsub(/-/, "\\-", text)
      return text ~ /^[.\047]/ ? "\\&" text : text
    }
    BEGIN {
      wanted = ENVIRON["WANTED"]
      n = split(ENVIRON["OMITTED"], lines, "\n")
      for (i = 1; i <= n; ++i) omitted[lines[i]] = 1
    }
    /^usage: / {
      usage = $0
      purpose_at = NR + 2
      heading = ""
      in_text = 0
      sub(/^usage: /, "", usage)
      sub(/ \[options\]$/, "", usage)
      is_known = usage in known  # A command may have two names.
      known[usage] = 1
      if (wanted == "commands" && !is_known) print ".SS " roffed(usage)
    }
    is_known { next }
    NR <= purpose_at {
      if (NR == purpose_at && wanted == "commands") print roffed($0)
      next
    }
    { gsub(/  +/, "  ") }
    /^  / && !in_text {
      split($0, part, "  ")
      split(part[2], word, " ")
      is_argument = part[2] ~ /^</
      if ($0 in omitted || (wanted == "arguments" && !is_argument) ||
          (wanted == "options" && is_argument)) next
      if (heading != "") print ".PP\n" roffed(heading)
      heading = ""
      print ".TP\n\\fB" roffed(word[1]) "\\fR" (word[2] == "" ? "" : " \\fI" roffed(word[2]) "\\fR")
      print roffed(part[3])
      next
    }
    !in_text && /^[A-Z].*:$/ { heading = $0; next }
    /^$/ { in_paragraph = 0 }
    /./ && wanted == "commands" {
      in_text = 1
      if (!in_paragraph++) print ".PP"
      print roffed($0)
    }'
}

grep -q '^@COMMANDS@$' "$template" && commands=$(helps) || commands=
common=$(common_options <<<"$commands")
while IFS= read -r line; do
  case $line in
    @ARGUMENTS@) full_help | roff arguments "" ;;
    @OPTIONS@) full_help | roff options "" ;;
    @COMMON_OPTIONS@) printf 'usage:\n\n\n%s\n' "$common" | roff options "" ;;
    @COMMANDS@) roff commands "$common" <<<"$commands" ;;
    *)
      line=${line//@VERSION@/$version}
      printf '%s\n' "${line//@DATE@/$date}"
      ;;
  esac
done <"$template"
