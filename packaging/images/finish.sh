#!/usr/bin/env bash
# Finishes the programs of an image: creates their AOT caches, and writes NAME.args with the JVM's arguments for each.
# `./kvorum images` calls it: finish.sh DIRECTORY_OF_THE_IMAGE DIRECTORY_IN_THE_IMAGE none|short|long NAME...
set -euo pipefail

root=$(readlink -f "${BASH_SOURCE[0]}") root=${root%/*/*/*}
dist=$root/target/dist
home=$2 image=$1$2 training=$3 names=("${@:4}")
# The user's local JVM options must not end up in the image.
unset KVORUM_JAVA_OPTS
# shellcheck source=packaging/programs.sh
. "$root/packaging/programs.sh"
# shellcheck source=packaging/training.sh
. "$root/packaging/training.sh"

case ${names[0]}:$training in
  *:none) ;;
  node:short) train "$image" short_run ;;
  node:long) train "$image" long_run ;;
  operator:*) train_kubernetes "$image" operator --health-address=127.0.0.1:0 ;;
esac

root=$home
for name in "${names[@]}"; do
  [ "$training" = none ] || [ "$name" = kubectl ] || [ -e "$image/$name.aot" ]
  # A cache also holds some machine code for the CPU that built it, but an image runs on other CPUs.
  java_arguments "$image" "$name" -Dkvorum.in-image=true -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching
  printf '%s\n' "${arguments[@]//"$image"/$home}" >"$image/$name.args"
  rm "$image/$name.classpath"
done
