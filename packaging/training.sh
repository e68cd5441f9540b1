# Creates the JVM's AOT caches for a directory of programs. Sourced by the launcher and the image build.
#
# A cache holds the loaded classes and the method profiles of one training run. Code that the run never executed starts slowly
# everywhere. So the run does what members do: it bootstraps a cluster, uses TLS with its peer and its clients, follows and
# leads, adds a member, and serves every kind of request.

# Extra flags for the training run only. In `short_run`, C1 compiles whatever runs a few times and C2 compiles nothing, so later
# members skip the slow profiling tier. In `long_run`, C2 waits as long as by default, which gives better profiles.
short_run_flags=(-XX:Tier0InvokeNotifyFreqLog=5 -XX:Tier3InvocationThreshold=30 -XX:Tier3LoadFeedback=1000
  -XX:TieredCompileTaskTimeout=10000 -XX:Tier4{Invocation,MinInvocation,Compile,BackEdge}Threshold=1000000000)
long_run_flags=(-XX:Tier4InvocationThreshold=5000)

# Waits at most $1 seconds for a command to succeed, trying ten times a second.
await() {
  local end=$((SECONDS + $1))
  shift
  until "$@"; do
    [ $SECONDS -lt $end ] || return 1
    read -rt 0.1 <> <(:) || :
  done
}

# Creates node.aot and ctl.aot in the directory $1. The workload $2 is `short_run` (some seconds) or `long_run` (two minutes, which also
# trains the compilers). The load generator comes from the same directory, or else from the current build.
# Programs also run without a cache, so a failure is only reported.
train() {
  local programs=$1 work=$2 tools=$1 directory net pids=() name works=
  local -n learning_flags=${work}_flags
  rm -f "$programs"/*.aot
  [ -e "$tools/bench.classpath" ] || tools=$dist/current
  directory=$(mktemp -d)
  trap 'kill -KILL "${pids[@]}" 2>/dev/null || :; rm -rf "$directory"' EXIT
  trap 'exit 130' INT
  net=127.$((RANDOM % 200 + 20)).$((RANDOM % 250 + 1))
  printf 'kvorum: creating the AOT caches of node and ctl\n' >&2
  training_member 2 -XX:TieredStopAtLevel=1
  share_certificates
  training_member 1 "${learning_flags[@]}" -XX:AOTCacheOutput="$directory/node.aot" -Dkvorum.jvm-ends=true
  # On a busy machine a request may fail. It still trains the same code.
  (await 600 training_member_serves 1 && await 600 training_member_serves 2 && { "$work" || :; }) </dev/null >"$directory/log" 2>&1 &
  pids+=($!)
  timeout 900 sleep infinity </dev/null >/dev/null 2>&1 9>&- &
  pids+=($!)
  # Wait for the workload to end, a member to exit, or the timeout.
  wait -n "${pids[@]}" && works=yes
  kill -TERM "${pids[@]}" 2>/dev/null || :
  wait "${pids[@]}" || :
  for name in node ctl; do
    if [ -n "$works" ] && [ -s "$directory/$name.aot" ]; then
      mv "$directory/$name.aot" "$programs/$name.aot"
    else
      printf 'kvorum: cannot create the AOT cache of %s: %s\n' "$name" "$(tail -qn 1 "$directory"/log* | tail -n 1)" >&2
    fi
  done
  warn_of_failed_loads
  rm -rf "$directory"
  trap - EXIT INT
}

# Prints one line if a load has failed. It names the one with the highest exit code: a wrong argument (2) fails in every
# training, and must not hide behind a request that has failed this once (1).
warn_of_failed_loads() {
  local worst
  [ -s "$directory/failed" ] || return 0
  read -r _ worst < <(sort -srnk 1,1 "$directory/failed")
  printf 'kvorum: warning: %s of the training loads failed, so members may start more slowly; %s\n' \
    "$(wc -l <"$directory/failed")" "$worst" >&2
}

# Starts member $1 (1 or 2) with the remaining arguments as extra JVM flags. Its clients must show its own certificate.
training_member() {
  local number=$1
  shift
  (
    cd "$directory"
    run "$programs" node "$@" -- \
      --name "train$number" --data-dir "$directory/data$number" --auto-tls --peer-auto-tls --enable-v2 \
      --client-cert-auth --trusted-ca-file "$directory/data$number/fixtures/client/cert.pem" \
      --initial-cluster "train1=https://$net.1:2380,train2=https://$net.2:2380" \
      --listen-peer-urls "https://$net.$number:2380" --initial-advertise-peer-urls "https://$net.$number:2380" \
      --listen-client-urls "https://$net.$number:2379,http://$net.$number:2379" --advertise-client-urls "https://$net.$number:2379"
  ) </dev/null >"$directory/log$number" 2>&1 9>&- &
  pids+=($!)
}

# Gives member 1 the certificates that member 2 generates. If the cache held the class that generates them, every start would
# verify Bouncy Castle's signed jars.
share_certificates() {
  await 600 has_certificates_or_ended "${pids[0]}" || :
  mkdir -m 700 "$directory/data1"
  cp -a "$directory/data2/fixtures" "$directory/data1" 2>/dev/null || :
}

has_certificates_or_ended() {
  [ -s "$directory/data2/fixtures/peer/cert.pem" ] || ! kill -0 "$1" 2>/dev/null
}

training_member_serves() {
  (exec 3<>"/dev/tcp/$net.$1/2379") 2>/dev/null
}

# Sends every kind of request briefly, to load the classes.
short_run() {
  local page
  teach_client &
  lead 2
  load 1 mixed --read-ratio 0.5 --total 100
  lead 1
  # Enough new connections that C1 compiles their set-up. After a restart, all clients come back at once.
  keys=10 load 1 watch --watchers 40 --streams 40 --conns 20 --clients 1 --total 50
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

# Runs the load of Kubernetes, which needs an empty store, and `short_run`.
# Then it puts load on the leader and the follower until the compilers have profiled the hot code.
long_run() {
  local leader
  lead 1
  generate 1 kubernetes --nodes 300 --warm-up 0 --duration 10
  short_run
  for leader in 1 2; do
    lead $leader
    load $leader put --duration 6
    load $leader mixed --read-ratio 0.5 --clients 100 --conns 10 --duration 7
    heavy_writes $leader
    load $leader put --duration 6
    [ $leader = 2 ] || heavy_reads 1
  done
}

# Sends large values and large transactions to member $1. Each size of key makes a key space of its own.
heavy_writes() {
  bytes=4000 load "$1" put --key-size 9 --clients 100 --conns 10 --duration 4
  bytes=100000 load "$1" put --key-size 10 --clients 10 --total 300
  bytes=1000000 load "$1" put --key-size 11 --clients 10 --total 30
  load "$1" txn-put --txn-ops 100 --clients 10 --duration 3
}

# Has member $1 list what `heavy_writes` has stored, queue the clients of a lock, and tell many watchers of one key.
heavy_reads() {
  generate "$1" list --key-size 9 --key-space-size 10000 --limit 2000 --duration 3
  load "$1" lock --clients 10 --duration 5
  keys=1 load "$1" watch --watchers 1000 --streams 100 --conns 10 --clients 10 --total 300
}

# Creates the cache of the command-line client. Printing JSON loads 300 classes more, and nearly all that plain output needs.
teach_client() {
  cd "$directory"
  run "$programs" ctl -XX:AOTCacheOutput="$directory/ctl.aot" -- \
    --endpoints "https://$net.1:2379" --insecure-transport=false --insecure-skip-tls-verify \
    --cert data1/fixtures/client/cert.pem --key data1/fixtures/client/key.pem \
    --dial-timeout 60s --command-timeout 60s --write-out json put key value
}

# Prints member $1's HTTP response for the path $2. With a body $3 the request is a POST.
ask() {
  local body=${3:-} method=${3:+POST}
  {
    printf '%s /%s HTTP/1.0\r\nContent-Length: %s\r\n\r\n%s' "${method:-GET}" "$2" ${#body} "$body" >&3
    cat <&3
  } 3<>"/dev/tcp/$net.$1/2379"
}

# Moves the leadership to member $1.
lead() {
  [[ $(ask "$1" v3/maintenance/status '{}') =~ \"member_id\":(\"[0-9]+\") ]] \
    && ask $((3 - $1)) v3/maintenance/transfer-leadership "{\"targetID\":${BASH_REMATCH[1]}}"
}

# Runs the load generator $2 against member $1. A failure is noted, with the exit code first.
generate() {
  local pair=$directory/data$1/fixtures/client
  (run "$tools" bench -XX:TieredStopAtLevel=1 -- "${@:2}" --cert "$pair/cert.pem" --key "$pair/key.pem" \
    --endpoints "https://$net.$1:2379" --insecure-skip-tls-verify) >"$directory/load" 2>&1 \
    || printf '%s "bench %s" ended with: %s\n' $? "${*:2}" "$(tail -n 1 "$directory/load")" >>"$directory/failed"
}

# Runs one of the simple generators, on as many keys as the variable `keys` says, with values of `bytes`.
load() {
  generate "$@" --key-space-size "${keys:-10000}" --val-size "${bytes:-256}"
}

# Creates the cache of the program $2 in the directory $1: the operator or the plugin. Only images, releases and benchmarks get one.
# The run finds no API server, so it needs no Kubernetes. It still loads the client, TLS, JSON and the command line.
train_kubernetes() {
  local programs=$1 name=$2 words=("${@:3}") directory
  directory=$(mktemp -d)
  printf 'kvorum: creating the AOT cache of %s\n' $name >&2
  printf '%s\n' 'clusters: [{name: none, cluster: {server: "https://127.0.0.1:1"}}]' \
    'contexts: [{name: none, context: {cluster: none}}]' 'current-context: none' >"$directory/kubeconfig"
  rm -f "$programs/$name.aot"
  (KUBECONFIG=$directory/kubeconfig run "$programs" $name -XX:AOTCacheOutput="$directory/$name.aot" -- "${words[@]}") \
    </dev/null >"$directory/log" 2>&1 9>&- || :
  mv "$directory/$name.aot" "$programs" 2>/dev/null \
    || printf 'kvorum: cannot create the AOT cache of %s: %s\n' $name "$(tail -n 1 "$directory/log")" >&2
  rm -rf "$directory"
}
