#!/usr/bin/env bash
# Copies the plugin and ctl of the last build to the directory $1, in a form that runs on any system with Java.
set -euo pipefail

root=$(readlink -f "${BASH_SOURCE[0]}") root=${root%/*/*/*}
built=$root/target/dist/current
# The user's local JVM options must not end up in the release.
unset KVORUM_JAVA_OPTS
# shellcheck source=packaging/programs.sh
. "$root/packaging/programs.sh"

for client in kubectl:kubectl-kvorum ctl:kvorum-ctl; do
  program=${client%:*} name=${client#*:}
  mkdir -p "$1/lib/$name"
  IFS=: read -ra jars <<<"$(<"$built/$program.classpath")"
  cp "${jars[@]/#/"$built/"}" "$1/lib/$name"
  # This jar has native code for Linux. Without it, ctl rejects the commands that work on data directories.
  rm -f "$1/lib/$name"/rocksdbjni-*.jar
  # Arguments with a path of this machine, or for glibc, are left out. The start script sets the class path.
  java_arguments "$built" "$program"
  printf '%s\n' "${arguments[@]}" | grep -v -e / -e '^-cp$' -e TrimNativeHeap >"$1/lib/$name/java.args"
  cp "$root/packaging/release/client" "$1/$name"
  sed 's/$/\r/' "$root/packaging/release/client.cmd" >"$1/$name.cmd"
done
cp "$root"/{LICENSE,packaging/kubectl/kubectl_complete-kvorum} "$1"
