# `./kvorum test`: sourced by the launcher, whose functions it uses.

# What the tests run beside the project's own programs: command:Debian package.
tools=(etcd:etcd-server etcdctl:etcd-client kubectl:kubernetes-client curl:curl openssl:openssl dnsmasq:dnsmasq-base
  ps:procps setpriv:util-linux script:bsdutils runc:runc prometheus:prometheus promtool:prometheus git:git)

test_usage() {
  cat <<'TEXT'
Usage: ./kvorum test [--long | --soak] [--kubernetes [FLAGS]] [CLASS ...] [-- MAVEN ARGUMENTS]

Runs every check and every test, or the test classes named, as `./kvorum test LogCrashTest`. As root on Debian it first
installs the programs that tests use, such as a real etcd. Elsewhere tests that miss one are left out and counted at the end;
with CI=true they fail.

  --long   more seeds, time and data for the same tests
  --soak   as --long, and random seeds that no run has had before; a failure names its seed

With --kubernetes it runs the operator's scenarios on the Kubernetes of your kubeconfig, not on the embedded one. It installs the
operator, starts privileged Pods and drains nodes: use a cluster that you can throw away. It needs three nodes for Pods and a default
StorageClass. The nodes must have or pull the images of `./kvorum images`, busybox:1.37 and quay.io/coreos/etcd:v3.4.23.

  --images PREFIX       where the images were pushed, as registry.example.org/kvorum (default: ghcr.io/kvorum, or preloaded as that)
  --power-off COMMAND   stops the node whose name is appended, as 'docker kill' for kind; without it no node is lost
  --power-on COMMAND    starts that node again, as 'docker start'
TEXT
}

# Sets packages to those whose programs are missing.
missing_packages() {
  local tool
  packages=()
  for tool in "${tools[@]}"; do
    # Where Debian puts name servers is not on everybody's PATH.
    PATH=$PATH:/usr/sbin command -v "${tool%%:*}" >/dev/null || packages+=("${tool##*:}")
  done
}

install_tools() {
  missing_packages
  [ ${#packages[@]} -gt 0 ] && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null || return 0
  printf 'kvorum: installing what the tests use: %s\n' "${packages[*]}" >&2
  local log=$root/target/install.log policy=/usr/sbin/policy-rc.d
  mkdir -p "$root/target"
  # Packages of servers start them unless this program, which containers have, forbids it.
  if [ -e $policy ]; then
    policy=
  else
    printf '#!/bin/sh\nexit 101\n' >$policy
    chmod 755 $policy
  fi
  (
    export DEBIAN_FRONTEND=noninteractive
    apt-get update -q && apt-get install -q -y --no-install-recommends "${packages[@]}"
  ) >"$log" 2>&1 </dev/null || printf 'kvorum: not all could be installed: %s\n' "$(tail -n 1 "$log")" >&2
  [ -z "$policy" ] || rm -f "$policy"
}

# Reads Maven's output: a line for each class that ended, and each failure as soon as it is known. Fails when a JVM of tests died.
tell_tests() {
  local classes=$1 done=0 line name counts took began=$SECONDS told=0 broken=
  while IFS= read -r line; do
    case $line in
      '['*'] Tests run: '*' -- in '*)
        name=${line##* -- in io.kvorum.} counts=${line#*Tests run: } took=${line#*Time elapsed: } told=0
        done=$((done + 1))
        [[ $line == *'<<<'* ]] && name+='  FAILED'
        printf '%5s  %3s/%s  %s (%s tests, %s)\n' \
          "$(minutes $((SECONDS - began)))" "$done" "$classes" "$name" "${counts%%,*}" \
          "${took%% s*} s"
        ;;
      '[ERROR] '*' <<< '*)
        printf '\n%s\n' "${line#'[ERROR] '}"
        told=200
        ;;
      '['[A-Z]*']'*)
        told=0
        # What keeps tests from running at all.
        case $line in
          '[ERROR] Failed to execute goal '*'There are test failures'* | '[ERROR] Failed to execute goal '*'there are test failures'*) ;;
          '[ERROR] Failed to execute goal '* | '[ERROR] '*'The forked VM terminated'*)
            printf '%s\n' "${line#'[ERROR] '}"
            broken=yes
            ;;
        esac
        ;;
      *)
        # Where it happened is for the report; what was wrong stands here whole.
        [[ $line != $'\tat '* ]] || told=0
        [[ $line != 'Caused by: '* ]] || told=40
        if [ "$told" -gt 0 ]; then
          printf '    %s\n' "$line"
          told=$((told - 1))
        fi
        ;;
    esac
  done
  [ -z "$broken" ]
}

# Seconds as `9:41`.
minutes() {
  printf '%s:%02d' $(($1 / 60)) $(($1 % 60))
}

# Says how the test classes $2... went, by the reports that are newer than the file $1. Fails when a test did, or did not run.
summarize() {
  local report head tests=0 failed=0 left=0 number class silent=() reports=()
  mapfile -t reports < <(find "$root" -path '*/target/surefire-reports/TEST-*.xml' -newer "$1")
  for report in "${reports[@]}"; do
    head=$(grep -m1 '<testsuite ' "$report")
    for number in tests failures errors skipped; do
      [[ $head =~ \ $number=\"([0-9]+)\" ]] || continue
      case $number in
        tests) tests=$((tests + BASH_REMATCH[1])) ;;
        skipped) left=$((left + BASH_REMATCH[1])) ;;
        *) failed=$((failed + BASH_REMATCH[1])) ;;
      esac
    done
  done
  for class in "${@:2}"; do
    [[ " ${reports[*]} " == */TEST-"$class".xml\ * ]] || silent+=("${class#io.kvorum.}")
  done
  printf '\n'
  [ ${#silent[@]} = 0 ] || printf 'kvorum: these classes did not run to their end: %s\n' "${silent[*]}"
  if [ "$failed" -gt 0 ]; then
    printf 'kvorum: %s of %s tests failed:\n' "$failed" "$tests"
    grep -lE '<(failure|error)[ >]' "${reports[@]}" | while IFS= read -r report; do
      report=${report##*/TEST-}
      report=${report%.xml}
      printf '  %-70s ./kvorum test %s\n' "${report#io.kvorum.}" "${report##*.}"
    done
  fi
  if [ "$left" -gt 0 ]; then
    printf 'kvorum: %s tests were left out, of these classes:\n' "$left"
    grep -l '<skipped' "${reports[@]}" | sed 's/.*\.\([^.]*\)\.xml$/\1/' | sort -u | xargs | fold -sw 110 | sed 's/^/  /'
    missing_packages
    [ ${#packages[@]} = 0 ] || printf 'kvorum: programs are missing; on Debian, as root: apt-get install %s\n' "${packages[*]}"
    [ "$(id -u)" = 0 ] || printf 'kvorum: the installation of the Debian package is tested only as root\n'
  fi
  printf 'kvorum: %s tests of %s classes ran in %s min\n' $((tests - left)) ${#reports[@]} "$(minutes "$SECONDS")"
  [ "$failed" = 0 ] && [ ${#silent[@]} = 0 ]
}

# Adds the test classes whose name fits $1 to classes, with their packages, and their folders to modules.
find_classes() {
  local file class=
  while IFS= read -r file; do
    class=${file#*/src/test/java/} class=${class%.java}
    classes+=("${class//\//.}") modules+=("${file%%/src/test/*}")
  done < <(find "$root" \( -name target -o -path "$root/.*" \) -prune -o -path '*/src/test/java/*' -name "$1.java" -printf '%P\n')
  [ -n "$class" ] || fail "there is no test class $1"
}

# Has the run use the Kubernetes of the kubeconfig, one class at a time; without names, for every scenario.
choose_kubernetes() {
  local file context
  [ "${place[power-off]:+given}" = "${place[power-on]:+given}" ] || fail '--power-off and --power-on go together'
  context=$(kubectl config current-context 2>&1) && file=$(kubectl get --raw /readyz --request-timeout=20s 2>&1) \
    || fail "--kubernetes needs kubectl and a cluster that answers; set KUBECONFIG. ${file:-$context}"
  printf 'kvorum: the tests will use the Kubernetes of the context %s\n' "$context" >&2
  arguments+=(-Dsuite.kubernetes=true -Dtest.threads=1)
  for name in "${!place[@]}"; do
    arguments+=("-Dsuite.$name=${place[$name]}")
  done
  [ ${#names[@]} -gt 0 ] || mapfile -t names < <(grep -rlx @AnyKubernetes "$root/e2e/suite/src" | sed 's,.*/,,; s,\.java$,,')
}

run_tests() {
  local -A place=()
  local real='' effort=gate names=() classes=() arguments=() modules=() name start status=0
  while [ $# -gt 0 ]; do
    case $1 in
      -h | --help) test_usage; return ;;
      --long) effort=long ;;
      --soak) effort=soak ;;
      --kubernetes) real=yes ;;
      --images | --power-off | --power-on)
        [ -n "${2:-}" ] || fail "$1 needs a value"
        place[${1#--}]=$2
        shift
        ;;
      --) arguments=("${@:2}"); break ;;
      -*) fail "test knows no $1; ./kvorum test --help lists what it takes" ;;
      *) names+=("$1") ;;
    esac
    shift
  done
  [ -n "$real" ] || [ ${#place[@]} = 0 ] || fail '--images, --power-off and --power-on are flags of --kubernetes'
  [ -z "$real" ] || choose_kubernetes
  if [ ${#names[@]} -gt 0 ]; then
    for name in "${names[@]}"; do
      find_classes "${name%%#*}"
    done
    local IFS=,
    arguments+=(-pl "${modules[*]}" -am "-Dtest=${names[*]}" -Dsurefire.failIfNoSpecifiedTests=false)
    unset IFS
  else
    find_classes '*Test'
  fi
  find_jdk
  install_tools
  build checked
  start=$root/target/test.start
  touch "$start"
  printf 'kvorum: testing; what the tests print stands in MODULE/target/surefire-reports\n'
  # Three modules at a time: the suite, and two others beside it.
  # The build has compiled the tests, against jars. That the same classes stand in folders now is no reason to compile them again.
  PATH=$PATH:/usr/sbin KVORUM_BUILD=skip maven test -T 3 --fail-at-end -Dmaven.test.failure.ignore -Dmaven.main.skip -Dquick \
    -Dmaven.compiler.useIncrementalCompilation=false \
    -Deffort="$effort" "${arguments[@]}" | tell_tests "${#classes[@]}" || status=$?
  summarize "$start" "${classes[@]}" && return "$status"
}
