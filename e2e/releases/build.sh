# shellcheck shell=bash disable=SC2154
# Builds the last release from Git's history, for the tests that put two versions side by side. Sourced by tools.sh.

# Links target/tools/last-release to a built checkout of that release in the cache, so a machine builds it only once.
build_last_release() {
  local file version commit directory
  file=$(printf '%s\n' "$root"/e2e/releases/*/commit | sort -V | tail -n 1)
  version=$(basename "${file%/commit}") commit=$(<"$file")
  directory=$tool_cache/release-$commit
  mkdir -p "$tool_cache" "$root/target/tools"
  rm -f "$root/target/tools/last-release"
  (flock 8 && { [ -e "$directory/built" ] || build_release "$version" "$commit" "$directory"; }) 8>"$directory.lock" || return
  ln -s "$directory" "$root/target/tools/last-release"
}

# build_release VERSION COMMIT DIRECTORY: the file `built` comes last, so a build that was interrupted begins again.
build_release() (
  if ! git -C "$root" cat-file -e "$2" 2>/dev/null; then
    printf 'kvorum: the commit %s of release %s is not in this checkout; in a shallow clone, run git fetch --unshallow\n' "$2" "$1" >&2
    return 1
  fi
  printf 'kvorum: building release %s in %s\n' "$1" "$3" >&2
  rm -rf "$3" && mkdir "$3" && git -C "$root" archive "$2" | tar -xC "$3" || return
  find_jdk
  (root=$3 && build packaging/dist,packaging/deb) && printf '%s\n' "$1" >"$3/built"
)
