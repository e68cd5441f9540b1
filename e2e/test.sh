# `./kvorum test`: sourced by the launcher, whose functions it uses.

# The external programs that tests need, as command:Debian package.
tools=(etcd:etcd-server etcdctl:etcd-client kubectl:kubernetes-client curl:curl openssl:openssl dnsmasq:dnsmasq-base
  ps:procps setpriv:util-linux script:bsdutils runc:runc prometheus:prometheus promtool:prometheus git:git)

test_usage() {
  cat <<'TEXT'
Usage: ./kvorum test [--long | --soak] [--kubernetes [FLAGS]] [CLASS ...] [-- MAVEN ARGUMENTS]

Runs all checks and tests, or only the named classes, for example `./kvorum test LogCrashTest`. Some tests need other
programs, such as etcd. As root on Debian, this command installs them first. Otherwise it skips those tests and counts them
at the end; with CI=true they fail instead.

  --long   run the same tests with more seeds, time and data, and those with etcd's Go client, which need Go 1.26 or later
  --soak   like --long, with new random seeds; a failure prints its seed

--kubernetes runs the operator's scenarios on the cluster in your kubeconfig instead of the local Kubernetes. It installs the
operator, starts privileged Pods and drains nodes, so use a disposable cluster. The cluster needs three schedulable nodes, a
default StorageClass, and access to the images of `./kvorum images`, busybox:1.37 and quay.io/coreos/etcd:v3.4.23.

  --images PREFIX       where the images are, such as registry.example.org/kvorum (default: ghcr.io/kvorum, which may be preloaded)
  --power-off COMMAND   command that stops a node, given its name ('docker kill' for kind); without it, node loss is not tested
  --power-on COMMAND    command that starts the node again ('docker start' for kind)
TEXT
}

# Sets packages to those whose programs are missing.
missing_packages() {
  local tool
  packages=()
  for tool in "${tools[@]}"; do
    # Debian installs dnsmasq in /usr/sbin, which is not on every PATH.
    PATH=$PATH:/usr/sbin command -v "${tool%%:*}" >/dev/null || packages+=("${tool##*:}")
  done
}

install_tools() {
  missing_packages
  [ ${#packages[@]} -gt 0 ] && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null || return 0
  printf 'kvorum: installing programs that the tests need: %s\n' "${packages[*]}" >&2
  local log=$root/target/install.log policy=/usr/sbin/policy-rc.d
  mkdir -p "$root/target"
  # Server packages start their service unless this script forbids it. Containers already have it.
  if [ -e $policy ]; then
    policy=
  else
    printf '#!/bin/sh\nexit 101\n' >$policy
    chmod 755 $policy
  fi
  (
    export DEBIAN_FRONTEND=noninteractive
    apt-get update -q && apt-get install -q -y --no-install-recommends "${packages[@]}"
  ) >"$log" 2>&1 </dev/null || printf 'kvorum: some packages could not be installed: %s\n' "$(tail -n 1 "$log")" >&2
  [ -z "$policy" ] || rm -f "$policy"
}

# Filters Maven's output: one line for each finished class, and each failure at once. Fails if a test JVM crashed.
filter_test_log() {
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
        # Errors that prevent tests from running.
        case $line in
          '[ERROR] Failed to execute goal '*'There are test failures'* | '[ERROR] Failed to execute goal '*'there are test failures'*) ;;
          '[ERROR] Failed to execute goal '* | '[ERROR] '*'The forked VM terminated'*)
            printf '%s\n' "${line#'[ERROR] '}"
            broken=yes
            ;;
        esac
        ;;
      *)
        # Print the whole message, and leave the stack trace to the report.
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

# Summarizes the test classes $2... from the reports newer than the file $1. Fails if a test failed or did not run.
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
  [ ${#silent[@]} = 0 ] || printf 'kvorum: these classes did not finish: %s\n' "${silent[*]}"
  if [ "$failed" -gt 0 ]; then
    printf 'kvorum: %s of %s tests failed:\n' "$failed" "$tests"
    grep -lE '<(failure|error)[ >]' "${reports[@]}" | while IFS= read -r report; do
      class=${report##*/TEST-}
      class=${class%.xml}
      printf '  %-70s ./kvorum test %s\n' "${class#io.kvorum.}" "${class##*.}"
      # Repeat the first failure, because a long run's log may be cut to its end.
      grep -v -e '^Tests run' -e $'^\tat [^i]' "${report%/*}/$class.txt" | grep -m1 -A15 '<<< ' | cut -c1-300 | sed 's/^/      /' || :
    done
  fi
  if [ "$left" -gt 0 ]; then
    printf 'kvorum: %s tests were skipped in these classes:\n' "$left"
    grep -l '<skipped' "${reports[@]}" | sed 's/.*\.\([^.]*\)\.xml$/\1/' | sort -u | xargs | fold -sw 110 | sed 's/^/  /'
    missing_packages
    [ ${#packages[@]} = 0 ] || printf 'kvorum: some programs are missing; on Debian, run as root: apt-get install %s\n' "${packages[*]}"
    [ "$(id -u)" = 0 ] || printf 'kvorum: installing the Debian package is only tested as root\n'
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
  [ -n "$class" ] || fail "test class $1 not found"
}

# Selects the cluster of the kubeconfig, one class at a time. Without class names it selects every scenario.
choose_kubernetes() {
  local file context
  [ "${place[power-off]:+given}" = "${place[power-on]:+given}" ] || fail '--power-off and --power-on must be used together'
  context=$(kubectl config current-context 2>&1) && file=$(kubectl get --raw /readyz --request-timeout=20s 2>&1) \
    || fail "--kubernetes needs kubectl and a reachable cluster; set KUBECONFIG. ${file:-$context}"
  printf 'kvorum: testing against the Kubernetes context %s\n' "$context" >&2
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
      -*) fail "unknown flag $1; see ./kvorum test --help" ;;
      *) names+=("$1") ;;
    esac
    shift
  done
  [ -n "$real" ] || [ ${#place[@]} = 0 ] || fail '--images, --power-off and --power-on require --kubernetes'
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
  # Debian's golang-go is too old for etcd's client, so Go is not among the tools.
  [ "$effort" = gate ] || command -v go >/dev/null \
    || printf "kvorum: the tests with etcd's Go client need Go 1.26 or later on the PATH; install it from go.dev or conda-forge\n" >&2
  build checked
  start=$root/target/test.start
  touch "$start"
  printf 'kvorum: running the tests; their output is in MODULE/target/surefire-reports\n'
  # Three modules at a time: the suite, and two others beside it.
  # The build compiled the tests against jars. Now the same classes are in directories, which must not trigger a recompile.
  PATH=$PATH:/usr/sbin KVORUM_BUILD=skip maven test -T 3 --fail-at-end -Dmaven.test.failure.ignore -Dmaven.main.skip -Dquick \
    -Dmaven.compiler.useIncrementalCompilation=false \
    -Deffort="$effort" "${arguments[@]}" | filter_test_log "${#classes[@]}" || status=$?
  summarize "$start" "${classes[@]}" && return "$status"
}
