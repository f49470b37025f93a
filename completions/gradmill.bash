# Bash completion for gradmill's programs. Source this file to enable it.
# The programs generate the candidates; job, model and node names come from the coordinator.
_gradmill() {
  # Bash also splits words at '=' and ':'. Rejoin them, so that only blanks separate arguments.
  local line=${COMP_LINE:0:COMP_POINT} word words=()
  for word in "${COMP_WORDS[@]:0:COMP_CWORD}"; do
    if [[ ${#words[@]} -eq 0 || $line == [[:blank:]]* ]]; then
      line=${line#"${line%%[![:blank:]]*}"}
      words+=("")
    fi
    words[-1]+=$word
    line=${line#"$word"}
  done
  if [[ $line == [[:blank:]]* ]]; then
    words+=("${line#"${line%%[![:blank:]]*}"}")
  else
    words[-1]+=$line
  fi
  local cursor=${words[-1]} program=${1/#'~/'/$HOME/}
  mapfile -t COMPREPLY < <(
    "$program" --complete="$cursor" "${words[@]:1:${#words[@]}-2}" 2>/dev/null </dev/null)
  [[ ${COMPREPLY[0]-} != files ]] || compopt -o default 2>/dev/null
  # Bash replaces only the text after the last word-break character.
  COMPREPLY=("${COMPREPLY[@]:1}")
  COMPREPLY=("${COMPREPLY[@]#"${cursor%"${cursor##*[$COMP_WORDBREAKS]}"}"}")
}
complete -F _gradmill gradmill gradmill-coordinator gradmill-node
# Only the repository's copy of this file also claims the generic names of the build tree.
[[ ${BASH_SOURCE[0]} != *.bash ]] || complete -F _gradmill client coordinator compute_node
