# `./kvorum test` and `./kvorum check`: each turns its arguments into one run of Maven, whose exit code decides. Sourced by the launcher.

# shellcheck source=e2e/tools.sh
. "$root/e2e/tools.sh"
# shellcheck source=e2e/modules.sh
. "$root/e2e/modules.sh"
# shellcheck source=e2e/checks/lint.sh
. "$root/e2e/checks/lint.sh"

shopt -s extglob
tags='unit store tools kubernetes packaging fuzz'

test_usage() {
  cat <<'TEXT'
Usage: ./kvorum test [--integration [TAG] | --slice N | --all [TAG] | --soak [TAG]] [--newest-kubernetes | --kubernetes [FLAGS]]
                     [CLASS ... | MODULE ... | --changed[=REVISION]] [-- MAVEN ARGUMENTS]

Builds, and runs the unit tests, a few seeds of each simulation, and two smoke tests with real programs.
With KVORUM_SEEDS=all in the environment it runs all seeds, as the gate does.

  CLASS                only these classes, such as LogCrashTest or 'JetcdIT#every*'
  MODULE               only the tests of these modules, such as operator or node/server, or of all in node; no smoke tests
  --changed[=REVISION] the same for the modules that differ from main, or from that revision, and those that depend on them

  --integration [TAG]  run the rest of the gate, or one tag of it: the main job's tests, and this commit's slice of the others
  --slice N            run only that slice of e2e/slices.txt, or with `always` only the main job's tests
  --all [TAG]          run the unit tests and all slices; without a tag or a module this takes hours
  --soak [TAG]         the same with fresh seeds, more data, and the tests that are too long for a slice
  --prepare            only download and build the programs that these need
  --newest-kubernetes  run the local Kubernetes from the newer release of e2e/go/controlplane; its first build takes many minutes

Tags:
  unit        the slow unit tests; with --all and --soak, all unit tests
  store       members, proxies and stock clients, compared with etcd
  tools       ctl, the console and the benchmarks
  kubernetes  the operator on a local Kubernetes
  packaging   the Debian package, the images and a release; for the modules in that directory, write packaging/
  fuzz        with --soak: ten minutes of fuzzing for each input format

Programs that the tests need, such as kube-apiserver, are downloaded into ~/.cache/kvorum. etcd is built into target/tools.
If one cannot be had, its tests are skipped and named at the end; with CI=true they fail instead.

--kubernetes runs the operator's scenarios on the cluster in your kubeconfig instead of the local Kubernetes. It installs the
operator, starts privileged Pods and drains nodes, so use a disposable cluster. The cluster needs three schedulable nodes, a
default StorageClass, and access to the images of `./kvorum images`, busybox:1.37 and quay.io/coreos/etcd:v3.6.18.

  --images PREFIX       where the images are, such as registry.example.org/kvorum (default: ghcr.io/kvorum, which may be preloaded)
  --power-off COMMAND   command that stops a node, given its name ('docker kill' for kind); without it, node loss is not tested
  --power-on COMMAND    command that starts the node again ('docker start' for kind)

YearIT, the soak, runs there only if you name it: docs/develop/soak.md says what else it needs. Only it uses these flags:

  --chart FILE                  the operator's chart, such as a release's kvorum-VERSION.tgz (default: that of the checkout)
  --restart-api-server COMMAND  command that restarts the API server; without it, that is not tested
TEXT
}

# Selects the cluster of the kubeconfig, one class at a time. Without class names it selects every scenario but the soak,
# which needs seven nodes and a route to Services.
choose_kubernetes() {
  local name ready context
  [ "${place[power-off]:+given}" = "${place[power-on]:+given}" ] || fail '--power-off and --power-on must be used together'
  [ -z "${place[chart]:-}" ] || place[chart]=$(realpath -e "${place[chart]}") || fail '--chart must name a file'
  context=$(kubectl config current-context 2>&1) && ready=$(kubectl get --raw /readyz --request-timeout=20s 2>&1) \
    || fail "--kubernetes needs kubectl and a reachable cluster; set KUBECONFIG. ${ready:-$context}"
  printf 'kvorum: testing against the Kubernetes context %s\n' "$context" >&2
  arguments+=(-Dsuite.kubernetes=true -Dtest.threads=1)
  for name in "${!place[@]}"; do
    arguments+=("-Dsuite.$name=${place[$name]}")
  done
  [ ${#names[@]} -gt 0 ] || mapfile -t names < <(grep -rlx --exclude=YearIT.java @AnyKubernetes "$root/e2e/kubernetes/src" | sed 's,.*/,,; s,\.java$,,')
}

# Makes the local Kubernetes run the programs of e2e/go/controlplane, with the usual Helm.
choose_newest_kubernetes() {
  local directory=$root/target/tools/kubernetes usual
  get_go
  build_control_plane "$directory" || fail 'cannot build Kubernetes; see the errors above'
  usual=$(KVORUM_KUBERNETES_DIR='' "$root/kvorum" localkube programs) || exit
  ln -sf "$usual/helm" "$directory/helm"
  export KVORUM_KUBERNETES_DIR=$directory
  printf 'kvorum: testing against %s\n' "$("$directory/kube-apiserver" --version)" >&2
}

# Fails with what to write instead of the argument $1, which names no tests.
reject() {
  local IFS=' '
  [[ ! $1 =~ ([A-Z][[:alnum:]]*(Test|IT))(\.java)?$ || ${BASH_REMATCH[1]} = "$1" || $1 == *,* ]] \
    || fail "give a class by its simple name: ${BASH_REMATCH[1]}"
  [[ " $tags " != *" $1 "* ]] || fail "$1 is a tag, so it must follow --integration, --all or --soak"
  [ "$1" != nightly ] || fail 'the tests with the tag nightly run with --soak, or by their names; --all runs all slices'
  [[ $1 != [[:upper:]]* ]] || fail "test class $1 not found; give its whole name, and separate several by spaces"
  fail "'$1' is no class, module or tag. The tags are: $tags
The modules, from the root of the checkout, are: $(all_modules | sort | paste -sd' ')"
}

# Selects the classes in `names` and their modules.
choose_classes() {
  local name method found files modules=() unit=() integration=() IFS=,
  for name in "${names[@]}"; do
    found=$(find "$root" \( -name target -o -path "$root/.*" \) -prune -o -path '*/src/test/java/*' -name "${name%%#*}.java" \
      -printf '%P\n' | sed 's,/src/test/.*,,' | sort -u | paste -sd,)
    [ -n "$found" ] || reject "${name%%#*}"
    # Maven ignores a method that it does not find. A class may inherit the method.
    method=${name#*#} method=${method%%[*+]*} files=${name%%#*}.java
    ! grep -rq --include="$files" "class ${name%%#*} extends " "$root/${found%%,*}/src/test" || files='*.java'
    [[ $name != *#* ]] || grep -rqF --include="$files" " $method" "$root/${found%%,*}/src/test" "$root/e2e/testkit" || fail "no test matches $name"
    modules+=("$found")
    if [[ ${name%%#*} == *IT ]]; then integration+=("$name"); else unit+=("$name"); fi
  done
  if [ ${#integration[@]} = 0 ]; then goal=test needs_tools=; else needs_tools=yes; fi
  [[ ${names[*]} != *Arm64ImagesIT* ]] || debian_tools+=("$arm64_emulator")
  groups='any() | none()' progress=class
  arguments+=(-pl "${modules[*]}" -am "-Dtest=${unit[*]:-None}" "-Dit.test=${integration[*]:-None}")
}

# Succeeds if one of these modules has a unit test without a tag.
has_unit_tests() {
  [ -n "$(cd "$root" && find "${@/%//src/test/java}" -name '*Test.java' -exec grep -L '^@Tag(' {} + 2>/dev/null)" ]
}

# Selects the tests of the modules in `modules`. Maven only builds the modules that they need.
choose_modules() {
  local packages IFS=,
  packages=$(cd "$root" && find "${modules[@]/%//src/test/java}" \( -name '*Test.java' -o -name '*IT.java' \) -printf '%P\n' 2>/dev/null \
    | sed -E 's,[^/]*(Test|IT)\.java$,*\1,' | sort -u) || :
  [ -n "$packages" ] || { printf 'kvorum: there is no test to run\n'; exit; }
  if [ $progress = module ] && ! has_unit_tests "${modules[@]}"; then
    printf 'kvorum: there is no quick unit test in %s. Add --all for the other tests; ./kvorum check runs those of the source\n' "${modules[*]}"
    exit
  fi
  printf 'kvorum: testing %s\n' "${modules[*]}"
  arguments+=(-pl "${modules[*]}" -am)
  arguments+=("-Dtest=$(grep 'Test$' <<<"$packages"$'\nNoTest' | paste -sd,)" "-Dit.test=$(grep 'IT$' <<<"$packages"$'\nNoIT' | paste -sd,)")
  [ $progress != module ] || goal=package
}

# Selects the tests of the flag $1, which is --integration, --slice, --all or --soak, with the tag $2 or with any.
choose_tier() {
  # The gate has run the other unit tests already.
  local unit_tests=slow
  [ $progress = module ] || fail 'give only one of --integration, --slice, --all and --soak'
  [[ $1 != @(--all|--soak) ]] || unit_tests='!(source | smoke | store | tools | kubernetes | packaging | fuzz)'
  [[ $2 != fuzz || $1 = --soak ]] || fail 'fuzzing is in no slice; run ./kvorum test --soak fuzz'
  [ "$2" = unit ] || [ "$2" = fuzz ] || needs_tools=yes
  [[ $1 != @(--all|--soak) || $2 != ?(packaging) ]] || debian_tools+=("$arm64_emulator")
  groups=${2:-${tags// / | }} groups=${groups/unit/$unit_tests} progress=class
  if [ "$1" = --soak ]; then arguments+=(-Deffort=soak); else groups="($groups) & !nightly"; fi
}

# Selects these slices of e2e/slices.txt.
choose_slices() {
  local slice IFS=,
  for slice; do
    grep -qF "[$slice]" <(grep '^\[' "$root/e2e/slices.txt") || fail "e2e/slices.txt has no slice '$slice'; give always, or 1 to $(count_slices)"
    ! sed -n "/^\[$slice]/,/^\[/p" "$root/e2e/slices.txt" | grep -x Arm64ImagesIT >/dev/null || debian_tools+=("$arm64_emulator")
  done
  printf 'kvorum: testing the slices %s of e2e/slices.txt\n' "$*"
  arguments+=("-Dslices=$*")
}

count_slices() {
  grep -c '^\[[0-9]' "$root/e2e/slices.txt"
}

# Each commit has the slice after that of its parent, so amending a commit does not get rid of a slice that fails.
slice_of_commit() {
  [ "$(git -C "$root" rev-parse --is-shallow-repository 2>/dev/null)" = false ] \
    || fail "the slice depends on Git's history, which is missing here; run git fetch --unshallow, or give --slice"
  echo $(($(git -C "$root" rev-list --count --first-parent HEAD) % $(count_slices) + 1))
}

# Filters Maven's log, whose lines begin with their thread. It prints the errors, and a line for each $1: for each `class` or
# `module` that was tested, or for each module whose `build` begins. Lines without a level continue the previous line.
filter_test_log() {
  local line thread level shown='' entry='^\[([^]]*)\] \[([A-Z]+)\] ?(.*)'
  while IFS= read -r line; do
    line=${line//$'\e[0m'/}
    if [[ $line =~ $entry ]]; then
      thread=${BASH_REMATCH[1]} level=${BASH_REMATCH[2]} line=${BASH_REMATCH[3]} shown=
      case "$1 $level $line" in
        'build INFO Building '*' ['*/*']') report "${thread#mvn-builder-}" '' ;;
        'module '*' Tests run: '*', Skipped: '+([0-9])) report "${thread#mvn-builder-}" "$line" ;;
        'class '*' Tests run: '*' -- in '*) report "${line##*.}" "$line" ;;
        # The rest is Maven's generic advice.
        *' ERROR To see the full stack trace'*) cat >/dev/null ;;
        *' ERROR '@(Tests\ run:|See\ |'-> [Help')*) ;;
        *' ERROR '?* | *' WARNING '*.java:*) shown=yes ;;
      esac
    fi
    # Of a stack trace, only the frames of this project say something.
    [[ -z $shown || ($line == $'\tat '* && $line != *io.kvorum.*) ]] || printf '%s\n' "$line"
  done
}

# Prints a line of progress for the name $1, with the counts in the test runner's line $2.
report() {
  local counts='' failed skipped
  if [[ $2 =~ run:\ ([0-9]+),\ Failures:\ ([0-9]+),\ Errors:\ ([0-9]+),\ Skipped:\ ([0-9]+) ]]; then
    [ "${BASH_REMATCH[1]}" != 0 ] || return 0
    failed=$((BASH_REMATCH[2] + BASH_REMATCH[3])) skipped=${BASH_REMATCH[4]}
    printf -v counts '%4d ok' $((BASH_REMATCH[1] - failed - skipped))
    [ $failed = 0 ] || counts+=", $failed FAILED"
    [ "$skipped" = 0 ] || counts+=", $skipped SKIPPED"
  fi
  printf '  %3d:%02d  %-30s %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$1" "$counts"
}

# Prints the slowest classes, those with failed or skipped tests, and the totals, from the reports that are newer than the file $1.
# Fails with 1 if a test has failed, and with 2 if none has run.
summarize() {
  find "$root" -path '*/target/*-reports/TEST-*.xml' -newer "$1" -exec grep -hm1 '<testsuite ' {} + | awk -v seconds=$SECONDS '
    function value(name) { match($0, " " name "=\"[^\"]*"); return substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3) }
    {
      class = value("name"); sub(/.*\./, "", class); sub(/\$.*/, "", class)
      bad = value("failures") + value("errors"); left = value("skipped") + 0
      passed += value("tests") - bad - left; failed += bad; skipped += left
      if (bad) failing = failing " " class
      if (left) skipping = skipping " " class
      time = value("time"); gsub(",", "", time); times[class] += time
    }
    END {
      if (NR > 1) {
        print "kvorum: the slowest classes"; fflush()
        slowest = "sort -rn | sed 10q"
        for (class in times) printf "  %6.1f s  %s\n", times[class], class | slowest
        close(slowest)
      }
      if (skipped) print "kvorum: NOT TESTED: a program or a right is missing for tests in" skipping
      if (failed) print "kvorum: to repeat what failed: ./kvorum test" failing
      printf "kvorum: %d classes in %d:%02d min\n%d passed, %d failed, %d skipped\n", NR, seconds / 60, seconds % 60, passed, failed, skipped
      exit failed ? 1 : passed + skipped ? 0 : 2
    }'
}

# run_maven PROGRESS ARGUMENT...: runs three modules at a time. PROGRESS is the argument of filter_test_log.
run_maven() {
  local start=$root/target/test.start status=0 summary=0
  touch "$start"
  # Failsafe would fail on an earlier run's summary in a module whose integration tests are not selected now.
  rm -f "$root"/{*,*/*}/target/failsafe-reports/failsafe-summary.xml
  maven -T 3 --fail-at-end -Dorg.slf4j.simpleLogger.showThreadName=true "${@:2}" 9>&- \
    | tee "$root/target/maven.log" | filter_test_log "$1" || status=$?
  [ $status = 0 ] || printf 'kvorum: FAILED. Modules that need a failed one were not tested. See target/maven.log and MODULE/target/*-reports\n'
  summarize "$start" || summary=$?
  [[ $status = 0 && $summary != 0 ]] || return $status
  [ $summary = 2 ] || fail 'a test has failed'
  [[ $* != *-Dslices=* ]] || fail 'these slices have none of the tests that you have chosen; --all runs those of all slices'
  fail 'no test has run, because none matches the arguments'
}

run_checks() {
  find_jdk
  lock_builds
  case $* in
    '')
      printf 'kvorum: checking the source\n'
      lint_files 9>&- || fail 'a linter or a type checker has failed; see above'
      # It makes the jars too. The next build would compile again what was compiled against directories of classes.
      run_maven build package -Djdeb.skip -Dgroups=source '-Dtest=io/kvorum/checks/*Test'
      ;;
    --format) maven -q -T 1C spotless:apply 9>&- ;;
    *) fail "unknown argument $*; see ./kvorum check --help" ;;
  esac
}

run_tests() {
  local -A place=()
  local real='' newest='' needs_tools='' goal=verify groups='none() | smoke' progress=module names=() modules=() arguments=() own=()
  local changed='' gate='' slices=() found
  while [ $# -gt 0 ]; do
    case $1 in
      -h | --help) test_usage; return ;;
      --integration | --all | --soak)
        [ "$1" != --integration ] || gate=yes
        if [[ " $tags " == *" ${2:-} "* ]]; then choose_tier "$1" "$2"; shift; else choose_tier "$1" ''; fi
        ;;
      --slice | --slice=*)
        [[ $1 = --slice && ${2:--} != -* ]] || fail "--slice needs its value after a space: always, or 1 to $(count_slices)"
        choose_tier "$1" ''
        slices=("$2")
        shift
        ;;
      --changed)
        [[ ${2:--} == -* || -d $root/$2 ]] || ! git -C "$root" cat-file -e "$2^{commit}" 2>/dev/null || fail "write --changed=$2"
        changed=$(git -C "$root" rev-parse --verify --quiet --abbrev-ref origin/main) || changed=main
        ;;
      --changed=?*) changed=${1#*=} ;;
      --prepare) get_all_tools; return ;;
      --kubernetes) real=yes ;;
      --newest-kubernetes) newest=yes ;;
      --images | --power-off | --power-on | --chart | --restart-api-server)
        [ -n "${2:-}" ] || fail "$1 needs a value"
        place[${1#--}]=$2
        shift
        ;;
      --) own=("${@:2}"); break ;;
      -*) fail "unknown flag $1; Maven's arguments go after --. See ./kvorum test --help" ;;
      [[:upper:]]*) names+=("$1") ;;
      *)
        found=$(modules_in "$1") || reject "$1"
        mapfile -t -O ${#modules[@]} modules <<<"$found"
        ;;
    esac
    shift
  done
  [ -n "$real" ] || [ ${#place[@]} = 0 ] || fail "these flags require --kubernetes:$(printf ' --%s' "${!place[@]}")"
  [ -z "$real" ] || [ -z "$newest" ] || fail '--newest-kubernetes is a local Kubernetes, so it cannot be used with --kubernetes'
  [[ ${#names[@]} = 0 && -z $real || ${#modules[@]} = 0 && -z $changed ]] || fail 'modules and --changed cannot be used with classes or --kubernetes'
  if [ -n "$changed" ]; then
    found=$(touched_modules "$changed") || fail "cannot compare this checkout with $changed; fetch its history, or give --changed=REVISION"
    [ -n "$found" ] || [ ${#modules[@]} -gt 0 ] || { printf 'kvorum: no test depends on what differs from %s\n' "$changed"; return; }
    [ -z "$found" ] || mapfile -t -O ${#modules[@]} modules <<<"$found"
  fi
  # A class that is named runs whatever its slice is.
  if [[ -n $gate && ${#names[@]} = 0 && -z $real ]]; then
    found=$(slice_of_commit) || exit
    slices=(always "$found")
  fi
  [ ${#slices[@]} = 0 ] || choose_slices "${slices[@]}"
  [ -z "$real" ] || choose_kubernetes
  [ -z "$newest" ] || choose_newest_kubernetes
  find_jdk
  lock_builds
  [ ${#names[@]} = 0 ] || choose_classes
  [ ${#modules[@]} = 0 ] || choose_modules
  # The smoke tests need no Debian package, and no other module has to search its classes for their tag.
  [ $progress != module ] || arguments+=(-Djdeb.skip)
  [ $progress != module ] || [ ${#modules[@]} -gt 0 ] || arguments+=('-Dit.test=*SmokeIT')
  [[ $progress != module || ${KVORUM_SEEDS:-} == all ]] || arguments+=(-Dseeds=few)
  [ -z "$needs_tools" ] || get_all_tools
  printf 'kvorum: building and testing (the first run downloads dependencies)\n'
  run_maven $progress $goal -Dquick "-Dgroups=$groups" "${arguments[@]}" "${own[@]}"
}
