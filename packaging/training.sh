# Makes the start-up caches of a folder of programs. Sourced by the launcher, and when images are made.
#
# A cache holds what the JVM learned from one process: its classes, loaded and linked, and how hot code behaved, by which later
# processes compile it soon. What that process never did starts slowly everywhere. So it does what members do: it founds a
# cluster, speaks TLS with its peer and with clients, follows and leads, takes a member in, and serves every kind of request.

# For the member that learns. In a rehearsal the quick compiler takes whatever runs a few times, and the slow one nothing: later
# members then skip the slow tier that counts. In an exercise the slow one has the JVM's own thresholds, to be through in time.
rehearse_flags=(-XX:Tier0InvokeNotifyFreqLog=5 -XX:Tier3InvocationThreshold=30 -XX:Tier3LoadFeedback=1000
  -XX:TieredCompileTaskTimeout=10000 -XX:Tier4{Invocation,MinInvocation,Compile,BackEdge}Threshold=1000000000)
exercise_flags=(-XX:Tier4InvocationThreshold=5000 -XX:Tier4MinInvocationThreshold=600 -XX:Tier4CompileThreshold=15000
  -XX:Tier4BackEdgeThreshold=40000)

# Waits at most $1 seconds for a command to succeed, asking ten times a second.
await() {
  local end=$((SECONDS + $1))
  shift
  until "$@"; do
    [ $SECONDS -lt $end ] || return 1
    read -rt 0.1 <> <(:) || :
  done
}

# Makes NAME.aot for the programs in the folder $1. The work is $2: `rehearse`, some seconds, or `exercise`, a minute, in which
# compilers learn, too. The load programs are those of the same folder, or else of the last build.
# Programs run without caches, so a failure is only told; what a JVM that fails leaves behind goes with the folder.
train() {
  local programs=$1 work=$2 tools=$1 folder net pids=() name works=
  local -n learning_flags=${work}_flags
  rm -f "$programs"/*.aot
  [ -e "$tools/bench.classpath" ] || tools=$dist/current
  folder=$(mktemp -d)
  trap 'kill -KILL "${pids[@]}" 2>/dev/null || :; rm -rf "$folder"' EXIT
  trap 'exit 130' INT
  net=127.$((RANDOM % 200 + 20)).$((RANDOM % 250 + 1))
  printf 'kvorum: preparing fast starts: a cluster at work\n' >&2
  trainee 1 "${learning_flags[@]}" -XX:AOTCacheOutput="$folder/node.aot" -Dkvorum.jvm-ends=true
  trainee 2 -XX:TieredStopAtLevel=1
  # On a busy machine a request may fail. It has taught the same.
  (await 600 trainee_serves 1 && await 600 trainee_serves 2 && { "$work" || :; }) </dev/null >"$folder/log" 2>&1 &
  pids+=($!)
  timeout 900 sleep infinity </dev/null >/dev/null 2>&1 9>&- &
  pids+=($!)
  # For the work, for a member that ended, or until it takes too long.
  wait -n "${pids[@]}" && works=yes
  kill -TERM "${pids[@]}" 2>/dev/null || :
  wait "${pids[@]}" || :
  for name in node ctl; do
    if [ -n "$works" ] && [ -s "$folder/$name.aot" ]; then
      mv "$folder/$name.aot" "$programs/$name.aot"
    else
      printf 'kvorum: no fast start for %s: %s\n' "$name" "$(tail -qn 1 "$folder"/log* | tail -n 1)" >&2
    fi
  done
  rm -rf "$folder"
  trap - EXIT INT
}

# Makes the jars in the folder $1 cheap to load classes from. Operator and localkube read their version from their first jar.
lighten() {
  local jars others=
  [ ! -e "$1/operator.classpath" ] || others=$(cut -d: -f2- "$1"/{operator,localkube}.classpath | tr '\n' :)
  IFS=: read -ra jars <<<"$others$(<"$1/node.classpath"):$(<"$1/ctl.classpath")"
  (cd "$1" && "$JAVA_HOME/bin/java" -XX:TieredStopAtLevel=1 "$root/packaging/Lighten.java" "${jars[@]}")
}

# Starts member $1 of the two, with these JVM flags more.
trainee() {
  local number=$1
  shift
  (
    cd "$folder"
    run "$programs" node io.kvorum.node.server.Main "${node_flags[@]}" "$@" -- \
      --name "train$number" --data-dir "$folder/data$number" --auto-tls --peer-auto-tls --enable-v2 \
      --initial-cluster "train1=https://$net.1:2380,train2=https://$net.2:2380" \
      --listen-peer-urls "https://$net.$number:2380" --initial-advertise-peer-urls "https://$net.$number:2380" \
      --listen-client-urls "https://$net.$number:2379,http://$net.$number:2379" --advertise-client-urls "https://$net.$number:2379"
  ) </dev/null >"$folder/log$number" 2>&1 9>&- &
  pids+=($!)
}

trainee_serves() {
  (exec 3<>"/dev/tcp/$net.$1/2379") 2>/dev/null
}

# A moment of everything: the classes.
rehearse() {
  local page
  teach_client &
  lead 2
  load 1 mixed --read-ratio 0.5 --total 100
  lead 1
  load 1 watch --watchers 10 --streams 2 --clients 1 --total 50
  for page in metrics version livez readyz v2/keys; do
    ask 1 "$page"
  done
  for _ in {1..32}; do
    ask 1 health
    ask 1 v3/kv/txn '{"compare":[{"key":"aw=="}],"success":[{"requestPut":{"key":"aw=="}}],"failure":[{"requestDeleteRange":{"key":"aw=="}}]}'
  done
  ask 1 v3/lease/grant '{"ID":1,"TTL":60}'
  ask 1 v3/lease/keepalive '{"ID":1}'
  ask 1 v3/lock/lock '{"name":"bA==","lease":1}'
  ask 1 v3/lease/revoke '{"ID":1}'
  ask 1 v3/kv/compaction '{"revision":2}'
  ask 1 v3/cluster/member/list '{}'
  [[ $(ask 1 v3/cluster/member/add '{"peerURLs":["https://'"$net"'.3:2380"],"isLearner":true}') =~ \"ID\":\"[0-9]+\" ]] \
    && ask 1 v3/cluster/member/remove "{$BASH_REMATCH}"
  wait
}

# Load on leader and follower until compilers know what is hot, after `rehearse`.
exercise() {
  local leader
  rehearse
  for leader in 1 2; do
    lead $leader
    load $leader put --duration 6
    load $leader mixed --read-ratio 0.5 --clients 100 --conns 10 --duration 7
    load $leader put --duration 6
    [ $leader = 2 ] || load 1 watch --watchers 1000 --streams 100 --clients 10 --total 500
  done
}

# Makes the cache of the command-line client.
teach_client() {
  cd "$folder"
  run "$programs" ctl io.kvorum.node.ctl.Main "${ctl_flags[@]}" -XX:AOTCacheOutput="$folder/ctl.aot" -- \
    --endpoints "https://$net.1:2379" --insecure-transport=false --insecure-skip-tls-verify \
    --dial-timeout 60s --command-timeout 60s put key value
}

# Prints what member $1 answers over HTTP at the path $2; with a body $3 it is a POST.
ask() {
  local body=${3:-} method=${3:+POST}
  {
    printf '%s /%s HTTP/1.0\r\nContent-Length: %s\r\n\r\n%s' "${method:-GET}" "$2" ${#body} "$body" >&3
    cat <&3
  } 3<>"/dev/tcp/$net.$1/2379"
}

# Has member $1 lead, unless it does.
lead() {
  [[ $(ask "$1" v3/maintenance/status '{}') =~ \"member_id\":(\"[0-9]+\") ]] \
    && ask $((3 - $1)) v3/maintenance/transfer-leadership "{\"targetID\":${BASH_REMATCH[1]}}"
}

# One load program on member $1.
load() {
  local member=$1 kind=$2
  shift 2
  (run "$tools" bench io.kvorum.bench.Main -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -- "$kind" \
    --key-space-size 10000 --val-size 256 --endpoints "https://$net.$member:2379" --insecure-skip-tls-verify "$@")
}

# Makes the caches of operator, localkube and kubectl plugin in the folder $1, after `train`: they learn from an `up` with its sample.
# A program that the folder lacks is taken from the last build, and learns nothing.
train_kubernetes() {
  local programs=$1 folder pid= name
  folder=$(mktemp -d)
  trap 'kill -KILL $pid 2>/dev/null || :; rm -rf "$folder"' EXIT
  trap 'exit 130' INT
  printf 'kvorum: preparing fast starts: the operator at work\n' >&2
  # A project of its own, by whose launcher localkube starts its Pods.
  ln -s "$root/manifests" "$folder"
  printf '%s\n' "#!$BASH" "root=${folder@Q}" "$(declare -p programs dist JAVA_HOME {node,operator,localkube,kubectl}_flags)" \
    "$(declare -f java_arguments run learner)" 'learner "$@"' >"$folder/kvorum"
  chmod +x "$folder/kvorum"
  setpriv --pdeathsig KILL "$folder/kvorum" localkube up --port 0 --wait 900 --state-dir "$folder/state" \
    </dev/null >"$folder/log" 2>&1 9>&- &
  pid=$!
  await 900 formed_or_ended || :
  [ ! -e "$programs/kubectl.classpath" ] \
    || "$folder/kvorum" kubectl status --kubeconfig "$folder/state/kubeconfig" </dev/null >>"$folder/log" 2>&1 9>&- || :
  kill -TERM $pid 2>/dev/null || :
  wait $pid || :
  for name in operator localkube kubectl; do
    [ -e "$programs/$name.classpath" ] || continue
    {
      grep -qsx yes "$folder/state/server/ready" && (cd "$folder" && ./kvorum $name --create) >>"$folder/log" 2>&1 \
        && mv "$folder/$name.aot" "$programs" \
        || printf 'kvorum: no fast start for %s: %s\n' $name \
          "$(grep -Ev '^$|AOTConfiguration recorded|Stopping all' "$folder/log" | tail -n 1)" >&2
    } &
  done
  wait
  rm -rf "$folder"
  trap - EXIT INT
}

formed_or_ended() {
  [ -s "$folder/state/server/ready" ] || ! kill -0 $pid 2>/dev/null
}

# Becomes the program $1, which notes what it learns; with --create it makes its cache of the notes. That is a step of its own,
# because a Pod that is told to end has half a minute.
learner() {
  local -n its_flags=$1_flags
  local from=$programs main=io.kvorum.$1.Main mode=(-XX:AOTMode=record -XX:AOTConfiguration="$root/$1.notes")
  [ "$2" != --create ] || mode=(-XX:AOTMode=create "${mode[1]}" -XX:AOTCache="$root/$1.aot")
  [ "$1" != node ] || main=io.kvorum.node.server.Main mode=()
  [ "$1" != kubectl ] || main=io.kvorum.operator.kubectl.Main
  [ -e "$from/$1.classpath" ] || from=$dist/current mode=()
  run "$from" "$1" "$main" "${its_flags[@]}" "${mode[@]}" -- "${@:2}"
}
