#!/usr/bin/env bash
# Generates the options reference from the programs' --help; tests/system/man_pages.sh checks it.
# usage: docs/options.sh BIN_DIR > docs/reference/options.md
set -euo pipefail

# Converts help texts to Markdown sections, omitting the option lines listed in $1.
section() {
  COMMON=$1 awk '
    BEGIN { n = split(ENVIRON["COMMON"], lines, "\n"); for (i = 1; i <= n; ++i) common[lines[i]] = 1 }
    /^usage: / {
      if (open) print "```"
      open = 0
      usage = $0
      sub(/^usage: /, "", usage)
      sub(/ \[options\]$/, "", usage)
      is_known = usage in known  # A command may have two names.
      known[usage] = 1
      if (is_known) next
      print "\n### `" usage "`\n\n```text"
      open = 1
      getline
      next
    }
    is_known { next }
    { line = $0; gsub(/  +/, "  ", line) }
    line in common { next }
    { print }
    END { if (open) print "```" }'
}

cat <<'END'
# Command-line options

`docs/options.sh` generates this page from the programs' `--help` and `--help-all`. The training options have the same
names, with underscores, in [the HTTP API, C++ and Python](../design/training.md#options-in-each-interface).

A duration is a number followed by `ms`, `s`, `min`, `h` or `d`. An IPv6 address needs brackets wherever a port may
follow, as in `[::1]:9000`. The job ID `latest` refers to the most recent job. JSON output uses UTC and text output uses local time.
Shards are numbered from 1.
END
for name in gradmill client coordinator compute_node; do
  program=$1/$name
  # shellcheck source=docs/man/helps.sh
  . "$(dirname "$0")/man/helps.sh"
  printf '\n## %s\n' "$name"
  full_help | section ""
  if [ $name = gradmill ]; then
    commands=$(helps)
    common=$(common_options <<<"$commands")
    printf '\n### Common options\n\nEvery command below, except join, login and logout, also accepts these options:\n\n```text\n%s\n```\n' "$common"
    section "$common" <<<"$commands"
  fi
done
