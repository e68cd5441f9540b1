#!/usr/bin/env bash
# Collects the programs that Maven has built in target/dist, and creates their AOT caches. $1 is when the build began.
set -euo pipefail

root=$(readlink -f "${BASH_SOURCE[0]}") root=${root%/packaging/*}
dist=$root/target/dist
# shellcheck source=packaging/programs.sh
. "$root/packaging/programs.sh"
# shellcheck source=packaging/training.sh
. "$root/packaging/training.sh"

task() {
  LC_ALL=C.UTF-8 "$JAVA_HOME/bin/java" "${launcher_flags[@]}" -cp "$root/packaging/launcher/target/classes" \
    "${main_class[launcher]}" "$root" "$@"
}

generation=$(task assemble)
# A cache depends on the jars, the flags, the training run and the JDK. Jars are reproducible, so equal inputs keep their caches.
cat "$root"/packaging/{programs,training}.sh "$JAVA_HOME/release" >"$generation/inputs"
if diff -rq -x '*.aot' -x stamp -x exercised "$generation" "$dist/current" >/dev/null 2>&1; then
  rm -r "$generation"
  touch -d "$1" "$dist/current/stamp"
  exit
fi
train "$generation" short_run
touch -d "$1" "$generation/stamp"
task publish "$generation"
