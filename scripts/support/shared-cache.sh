# shellcheck shell=bash
# The cache in which all checkouts share their environments and their compiled objects. Source it in the root of a checkout.

# A checkout keeps its cache, which build/shared links to, also when tests change HOME.
home_cache=${XDG_CACHE_HOME:-~/.cache}
cache=${GRADMILL_BUILD_CACHE:-$(readlink build/shared || echo "$home_cache/gradmill-build")}
cache=$(realpath -m -- "$cache")

fail() {
  echo "cannot install the build's dependencies: $1" >&2
  exit 1
}

# link_in_build NAME DIRECTORY: makes build/NAME a link to DIRECTORY.
link_in_build() {
  [ "$(readlink "build/$1")" != "$2" ] || return 0
  [ -L "build/$1" ] || rm -rf "build/$1"
  mkdir -p build && ln -sfn "$2" "build/$1"
}

# provide NAME CONTENTS FUNCTION: links build/NAME to an environment in the cache, which the text CONTENTS identifies.
# If the environment is missing, FUNCTION creates it in $prefix. It may use the empty directory $scratch.
provide() {
  [[ $cache != *[][:space:]:,[]* ]] ||
    fail "they do not work in '$cache'; set GRADMILL_BUILD_CACHE to a path without spaces, colons, commas or square brackets"
  [ "$cache" != "$(pwd -P)/build/shared" ] || fail "build/shared must link to the cache; choose another GRADMILL_BUILD_CACHE"
  prefix=$cache/$1-$(sha256sum <<<"$2" | cut -c 1-12)
  scratch=$prefix.partial
  if [ ! -e "$prefix/complete" ]; then
    local unwritable="cannot write to $cache; free some space, or set GRADMILL_BUILD_CACHE to another directory"
    { mkdir -p "$cache" && exec 9>"$prefix.lock"; } || fail "$unwritable"
    flock 9 || true  # Some cluster file systems have no locks.
    # A concurrent run may have finished meanwhile. The marker is written last, so an interrupted run leaves nothing in use.
    if [ ! -e "$prefix/complete" ]; then
      rm -rf "$prefix" "$scratch"
      trap 'rm -rf "$scratch"; [ -e "$prefix/complete" ] || rm -rf "$prefix"' EXIT
      mkdir "$scratch" || fail "$unwritable"
      "$3"
      echo "$EPOCHREALTIME" >"$prefix/complete"
    fi
  fi
  link_in_build shared "$cache"
  link_in_build "$1" "$prefix"
}
