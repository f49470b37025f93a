# Functions that collect a program's --help texts. Set `program`, then source this file.

# Runs the program in an empty environment, because variables change the defaults in its help.
run_program() { env -i "$program" "$@"; }

# Prints the help of a command, with its advanced options if it has any.
full_help() { run_program "$@" --help-all 2>/dev/null || run_program "$@" --help; }

# Prints the help of every command under the given command group, recursively.
helps() {
  local word text
  for word in $(run_program --complete= "$@" | tail -n +2); do
    [ "$word" != help ] || continue
    text=$(full_help "$@" "$word")
    case $text in
      "usage: "*" <command> [options]"*) helps "$@" "$word" ;;
      *) printf '%s\n' "$text" ;;
    esac
  done
}

# Reads help texts from stdin and prints the option lines that occur in all of them. It skips
# join, login and logout, which take no connection options.
common_options() {
  awk '{ gsub(/  +/, "  ") } /^usage: / { counts = $3 !~ /^(join|login|logout)$/; count += counts }
    counts && /^  --/ { ++seen[$0] }
    END { for (line in seen) if (seen[line] == count) print line }' | LC_ALL=C sort
}
