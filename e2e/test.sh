# `./kvorum test`: turns its arguments into one run of Maven, whose exit code decides. Sourced by the launcher.

# shellcheck source=e2e/tools.sh
. "$root/e2e/tools.sh"

tags='store tools kubernetes packaging'

test_usage() {
  cat <<'TEXT'
Usage: ./kvorum test [--integration [TAG] | --soak] [--kubernetes [FLAGS]] [CLASS ...] [-- MAVEN ARGUMENTS]

Builds with all checks, and runs the tests that start no program and a smoke test with real ones. This is `mvn verify`.
With class names it runs only those, for example `./kvorum test LogCrashTest` or `./kvorum test 'JetcdIT#every*'`.

  --integration [TAG]  run the tests that start programs instead; TAG is store, tools, kubernetes or packaging
  --soak               run everything with fresh seeds and more data, and add chaos and a siege; this takes hours

Programs that the tests need, such as etcd and kube-apiserver, are downloaded into ~/.cache/kvorum. Nothing is installed.
If one cannot be had, its tests are skipped and named at the end; with CI=true they fail instead.

--kubernetes runs the operator's scenarios on the cluster in your kubeconfig instead of the local Kubernetes. It installs the
operator, starts privileged Pods and drains nodes, so use a disposable cluster. The cluster needs three schedulable nodes, a
default StorageClass, and access to the images of `./kvorum images`, busybox:1.37 and quay.io/coreos/etcd:v3.4.23.

  --images PREFIX       where the images are, such as registry.example.org/kvorum (default: ghcr.io/kvorum, which may be preloaded)
  --power-off COMMAND   command that stops a node, given its name ('docker kill' for kind); without it, node loss is not tested
  --power-on COMMAND    command that starts the node again ('docker start' for kind)
TEXT
}

# Selects the cluster of the kubeconfig, one class at a time. Without class names it selects every scenario.
choose_kubernetes() {
  local name ready context
  [ "${place[power-off]:+given}" = "${place[power-on]:+given}" ] || fail '--power-off and --power-on must be used together'
  context=$(kubectl config current-context 2>&1) && ready=$(kubectl get --raw /readyz --request-timeout=20s 2>&1) \
    || fail "--kubernetes needs kubectl and a reachable cluster; set KUBECONFIG. ${ready:-$context}"
  printf 'kvorum: testing against the Kubernetes context %s\n' "$context" >&2
  arguments+=(-Dsuite.kubernetes=true -Dtest.threads=1)
  for name in "${!place[@]}"; do
    arguments+=("-Dsuite.$name=${place[$name]}")
  done
  [ ${#names[@]} -gt 0 ] || mapfile -t names < <(grep -rlx @AnyKubernetes "$root/e2e/suite/src" | sed 's,.*/,,; s,\.java$,,')
}

# Selects the classes in `names` and their modules. The checks stay out, so that the answer comes soon.
choose_classes() {
  local name found modules=() unit=() integration=() IFS=,
  for name in "${names[@]}"; do
    found=$(find "$root" \( -name target -o -path "$root/.*" \) -prune -o -path '*/src/test/java/*' -name "${name%%#*}.java" \
      -printf '%P\n' | sed 's,/src/test/.*,,' | sort -u | paste -sd,)
    [ -n "$found" ] || fail "test class ${name%%#*} not found"
    modules+=("$found")
    if [[ ${name%%#*} == *IT ]]; then integration+=("$name"); else unit+=("$name"); fi
  done
  if [ ${#integration[@]} = 0 ]; then goal=test tier=unit; else tier=integration; fi
  arguments+=(-Dquick -pl "${modules[*]}" -am "-Dtest=${unit[*]:-None}" "-Dit.test=${integration[*]:-None}" '-Dit.tags=any()')
  mark_unchecked
}

# Prints the slowest classes, and those with failed or skipped tests, from the reports that are newer than the file $1.
summarize() {
  find "$root" -path '*/target/*-reports/TEST-*.xml' -newer "$1" -exec grep -hm1 '<testsuite ' {} + | awk -v seconds=$SECONDS '
    function value(name) { match($0, " " name "=\"[^\"]*"); return substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3) }
    {
      class = value("name"); sub(/.*\./, "", class)
      bad = value("failures") + value("errors"); left = value("skipped") + 0
      passed += value("tests") - bad - left; failed += bad; skipped += left
      if (bad) failing = failing " " class
      if (left) skipping = skipping " " class
      if (NR == 1) { print "\nkvorum: the slowest classes:"; fflush() }
      printf "  %6.1f s  %s\n", value("time"), class | "sort -rn | head"
    }
    END {
      close("sort -rn | head")
      if (skipped) print "kvorum: NOT TESTED: a program or a right is missing for tests in" skipping
      if (failed) print "kvorum: to repeat what failed: ./kvorum test" failing
      printf "kvorum: %d classes in %d:%02d min\n%d passed, %d failed, %d skipped\n", NR, seconds / 60, seconds % 60, passed, failed, skipped
    }'
}

run_tests() {
  local -A place=()
  local real='' tier=smoke goal=verify names=() arguments=() own=() start=$root/target/test.start status=0
  while [ $# -gt 0 ]; do
    case $1 in
      -h | --help) test_usage; return ;;
      --integration)
        tier=integration arguments=(-Dunit.skip "-Dit.tags=${tags// /|}")
        if [[ ${2:-} =~ ^[a-z] ]]; then
          [[ " $tags " == *" $2 "* ]] || fail "unknown tag $2; the tags are: $tags"
          arguments[1]=-Dit.tags=$2
          shift
        fi
        ;;
      --soak) tier=soak arguments=(-Deffort=soak '-Dit.tags=any()') ;;
      --kubernetes) real=yes ;;
      --images | --power-off | --power-on)
        [ -n "${2:-}" ] || fail "$1 needs a value"
        place[${1#--}]=$2
        shift
        ;;
      --) own=("${@:2}"); break ;;
      -*) fail "unknown flag $1; see ./kvorum test --help" ;;
      *) names+=("$1") ;;
    esac
    shift
  done
  [ -n "$real" ] || [ ${#place[@]} = 0 ] || fail '--images, --power-off and --power-on require --kubernetes'
  [ -z "$real" ] || choose_kubernetes
  find_jdk
  lock_builds
  if [ ${#names[@]} -gt 0 ]; then choose_classes; else forget_unchecked; fi
  case $tier in
    smoke) get_tools "${smoke_tools[@]}" ;;
    integration | soak) get_tools "${all_tools[@]}" && get_languages ;;
  esac
  touch "$start"
  printf 'kvorum: building and testing; the output of tests is in MODULE/target/{surefire,failsafe}-reports\n'
  # Three modules at a time. Maven prints warnings and the test runner's lines.
  maven $goal -T 3 --fail-at-end -Dorg.slf4j.simpleLogger.{defaultLogLevel=warn,log.org.apache.maven.plugin.{surefire,failsafe}=info} \
    "${arguments[@]}" "${own[@]}" 9>&- || status=$?
  summarize "$start"
  return $status
}
