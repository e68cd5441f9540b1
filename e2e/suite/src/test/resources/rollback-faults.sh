#!/usr/bin/env bash
# Runs rollback.sh (the first argument) against a fake kubectl, and prints each rule that it breaks.
# The state is a file of assignments in the working directory. "revision" counts the clients' writes.
script=$1
export CLUSTER=store STATEFULSET=etcd REPLICAS=1 SERVICE=etcd DATA_DIR=/data/etcd PEER_URL=http://POD.peers:2380

put() { printf '%s\n' "$@" >>state; }
broken() { echo "$scenario: $*" >&3; }
date() { . ./state; echo "$calls"; }

# The script acts only through kubectl. So it is as good as killed once all further calls fail.
kubectl() {
  local input
  [ "$1" != create ] || read -rd '' input || true
  (
    . ./state
    put calls=$((++calls))
    ((calls < fails_from || calls > fails_to)) || exit 1
    case "$*" in
      'get pvc/'*) if ((${2##*-} < claims)); then echo "$2"; else [[ $* == *--ignore-not-found* ]]; fi ;;
      'get services '*) echo "$second" ;;
      get*.publishNotReadyAddresses\}) [ "$publishes" != deleted ] && echo "$publishes" ;;
      'get configmap/'*) echo "$config" ;;
      get*.lifecycle*) echo "$parts" ;;
      get*.image\}) echo "$image" ;;
      get*.configMapRef.*) echo "${config:+settings}" ;;
      get*.args\}*) echo "$args" ;;
      get*.serviceName\}) echo "$peer_service" ;;
      get*.ordinals.*) [[ $* != *"$extra"* ]] || echo 1 ;;
      get*'[*].mountPath}') echo "/data /tls $mount" ;;
      get*'"initContainers"'*) [[ $* =~ restored-[0-9]+ ]] && printf "{name: \"%s\", volumeMounts: [{subPath: ${BASH_REMATCH[0]}}]}, " etcd ;;
      get*..volumeMounts*) echo "/$sub_path $shared" ;;
      get*.maxRequestBytes\}) echo "$request_bytes" ;;
      get*.maxTxnOps\}) echo "$txn_ops" ;;
      get*.spec.ports*) [[ $* != *\"$store_port\"* ]] || echo 0:2379 2:379 ;;
      get*.metadata.labels.kvorum*) echo "$service_owner" ;;
      get*former-ports*) echo "$former_ports" ;;
      get*.spec.selector\}) echo "${selects:-app:$service}" ;;
      *--dry-run*) echo 'patched in a dry run' ;;
      'delete pods '* | 'wait pod/'*) ;;
      get*.replicas\}) echo "$etcd" ;;
      get*.status.standby\} | get*.spec.paused\}) ;;
      get*.reason\}) echo "$available" ;;
      get*.generation\}) echo "$generation" ;;
      get*former-selector*) echo "$former" ;;
      get*.metadata.labels\}) echo "$labels,tier:db" ;;
      get*.annotations.*) echo "$note" ;;
      get*.status.leader\}) ((!store)) || echo store-1 ;;
      get*.spec.selector.kvorum*) echo "${service#etcd}" ;;
      get*.subPath\}) echo "$sub_path" ;;
      get*.mountPath\}) echo /data ;;
      get*.matchLabels\}) echo "$labels" ;;
      get*.spec.securityContext\}) echo fsGroup ;;
      get*.nodeName\} | get*.nodeSelector\} | get*.nodeAffinity\}) [[ $* != *".$pinned}" ]] || echo pin ;;
      get*.partition\}) echo "$partition" ;;
      get*.podManagementPolicy\}) echo "$policy" ;;
      get*.phase\}) echo Succeeded ;;
      get*) echo any ;;
      logs*size) echo "{\"totalSize\":$size}" ;;
      logs*) echo AuthRevision ;;
      create*)
        [[ $input != *.svc.wrong:2382* ]] || exit 1
        [[ $input == *fsGroup* ]] || broken "a Pod lacks etcd's security context"
        [[ $input == *old-data* ]] || broken "a Pod may restore beside other data than etcd's"
        [[ $input != *"'fence'"* ]] || put fenced=1
        # On another node, a hostPath volume is another directory.
        [[ -z $pinned || $input == *" $pinned: pin"* ]] || exit 0
        if [[ $input =~ --data-dir=/data/restored-([0-9]+)/etcd ]]; then
          ((!full)) || exit 1
          [ -z "${copies[BASH_REMATCH[1]]:-}" ] || broken "a copy is overwritten"
          put "copies[${BASH_REMATCH[1]}]=$store_revision"
        fi ;;
      'patch service/'*)
        [[ $* == *"value: $expected}"* ]] || broken "the Service gets a wrong selector"
        [[ $* == *$targets* ]] || broken "the Service gets wrong ports"
        if [ "$2" = "service/$second" ]; then put second=; else put service=etcd; fi ;;
      'patch kvc/'*)
        put store=0 generation=$((generation + store))
        [[ ! $* =~ rollback:\ ([^\}]*) ]] || put "note=${BASH_REMATCH[1]}" ;;
      'wait kvc/'*) ((!store)) ;;
      'wait pods '*) put "store_pods=$store" ;;
      'patch statefulset/'*)
        [[ $* =~ restored-([0-9]+) ]]
        ((!store_pods)) || broken "both sides run"
        ((copies[BASH_REMATCH[1]] == revision)) || broken "etcd starts without the last writes"
        put etcd=1 "sub_path=${BASH_REMATCH[0]}" revision=$((++revision)) "copies[${BASH_REMATCH[1]}]=$revision" ;;
      'wait statefulset/'*) ((etcd)) ;;
      *) broken "unknown call: $*" ;;
    esac
  )
}
export -f put broken date kubectl

begin() {
  : >state
  put "scenario='$1'" calls=0 fails_from=0 fails_to=0 etcd=0 store=1 store_pods=1 fenced=0 generation=1 revision=1 store_revision=1 \
    service=store available=AsExpected labels=app:etcd partition=0 policy=Parallel note= sub_path= 'copies=()' \
    claims=1 selects= extra=none config= args= mount= shared= peer_service=peers publishes=true second= \
    former= expected=app:etcd size=1000 request_bytes=1572864 txn_ops=128 parts= image=etcd:3 former_ports= targets= \
    store_port=2379 service_owner= pinned= full=0 "${@:2}"
}

run() {
  bash "$script" &>output
  local code=$?
  put fails_to=0
  . ./state
  return $code
}

finish() { run && [ "$etcd/$service$second" = 1/etcd ] || broken "it does not finish: $(tail -1 output)"; }

exec 3>&1
begin "no fault"
finish
! grep -q patched output || broken "a dry run is shown as a change"
for ((call = 1, all = calls; call <= all; call++)); do
  begin "call $call fails" fails_from=$call fails_to=$call
  run
  # Before the fence, a second run is like a first.
  ((fenced)) || continue
  begin "killed at call $call" fails_from=$call fails_to=999
  run
  cp state killed
  finish
  # The owner gives up, and Kvorum takes a write. Later it hibernates or runs.
  for awake in 0 1; do
    cp killed state
    . ./state
    ((!etcd && (awake || !store))) || continue
    put "scenario='given up at call $call'" fenced=0 revision=2 store_revision=2 store=$awake store_pods=$awake generation=$((generation + 2))
    if ((awake)); then finish; else run; fi
  done
done

begin "etcd has taken writes, and is stopped again"
finish
put etcd=0 store=1 store_pods=1 generation=9
run

begin "another StatefulSet, after the first has come back"
finish
cp state back
put etcd=0 sub_path= 'copies=()'
STATEFULSET=events run
for later in '' sub_path=restored-99991231-000000; do
  cp back state
  put "scenario='the former cluster, after another cut-over $later'" etcd=0 revision=9 "$later"
  run
done

begin "three members" claims=3 config=ETCD_NAME args=--listen-peer-urls=http://0.0.0.0:2380
REPLICAS=3 finish
put "scenario='resumed with too few members'"
! run || broken "etcd has no quorum"

begin "a Service for each member" args=--initial-cluster=etcd-0=https://etcd-0:7001
PEER_URL=https://POD:7001 finish

begin "a URL with variables" "args='--initial-cluster=etcd-0=http://etcd-0.\$(PEERS):2380'"
PEER_URL=http://POD.peers.any.svc.cluster.local:2380 finish

begin "two Services, and two ports" second=peers args=--listen-client-urls=http://localhost:2378,https://0.0.0.0:4001
SERVICE='etcd peers' CLIENT_PORT=4001 finish

begin "a Service of one Pod" {former,expected}="'{\"statefulset.kubernetes.io/pod-name\":\"etcd-0\"}'"
finish

begin "an outdated former selector" former=app:old
finish

begin "a Service that was not redirected" service=etcd {selects,expected}=tier:db 'targets=tier:db}]'
finish

begin "the sample configuration" "config='wal-dir:\\n\\nquota-backend-bytes: 0\\nforce-new-cluster: false\\n'"
QUOTA_BYTES=9999 finish

begin "a larger quota" size=3000000000 "args='{\"name\":\"ETCD_QUOTA_BACKEND_BYTES\",\"value\":\"8589934592\"}'"
finish

begin "an init container that mounts the claim" shared=/ parts=container/chown
! ACCEPT=container/chown run || broken "the limits are guessed"
QUOTA_BYTES=9999 MAX_REQUEST_BYTES=1572864 MAX_TXN_OPS=128 ACCEPT=container/chown finish

begin "an image that restores no backup" "args='{\"name\":\"ETCD_DISASTER_RECOVERY\",\"value\":\"no\"}'"
finish

begin "an image that restores a backup" parts=entrypoint "args='{\"name\":\"ETCD_DISASTER_RECOVERY\",\"value\":\"yes\"}'"
QUOTA_BYTES=9999 MAX_REQUEST_BYTES=1572864 MAX_TXN_OPS=128 ACCEPT=entrypoint run
((!fenced)) || broken "the cluster is fenced"

begin "larger limits" request_bytes=2000000 txn_ops=500 "config='{\"ETCD_MAX_REQUEST_BYTES\":\"2000000\"}'"
MAX_TXN_OPS=500 finish

begin "a target for each port" "former_ports='{\"2379\":\"proxy\",\"379\":4001}'" args=--listen-client-urls=http://0.0.0.0:4001 \
  "targets='0/targetPort, value: \"proxy\"}*2/targetPort, value: 4001}'"
finish

begin "a Service that names the port of Kvorum" store_port=etcd-client "targets='0/targetPort, value: 2379}'"
finish

begin "paths that end in a slash" mount=/certs/.token/
DATA_DIR=/data/etcd/ finish

# An earlier restore has left a database in DATA_DIR, so the test restore finds one.
for setting in '["--data-dir=@"]' '["--data-dir","@/"]' '{"name":"ETCD_DATA_DIR","value":"@"}' 'data-dir: @\n'; do
  begin "a former data directory, with $setting" "args='${setting/@//data/etcd-restored}'"
  run
  ((!etcd && !fenced)) || broken "etcd starts empty"
  DATA_DIR=/data/etcd-restored/ PEER_URL=wrong run
  grep -q PEER_URL output || broken "the right directory is rejected"
done

begin "a data directory that is overridden" "config='{\"ETCD_DATA_DIR\":\"/data/etcd\"}'" \
  "args='{\"name\":\"ETCD_DATA_DIR\",\"value\":\"/data/new\"}'"
run
((!etcd && !fenced)) || broken "etcd starts empty"

begin "a computed data directory" "args='[\"--data-dir=/data/\$(NAME)\"]'"
finish

begin "a data directory that leaves its mount"
DATA_DIR=/data/../data/etcd run
((!fenced)) || broken "the cluster is fenced"

for path in data/etcd //data/etcd /./data/etcd /tmp/../data/etcd /data/; do
  begin "a mount at $path" mount=$path
  run
  ((!fenced)) || broken "the cluster is fenced"
done

for field in nodeName nodeSelector nodeAffinity; do
  begin "a volume that only $field ties to its node" pinned=$field
  finish
done

for setting in --cert-file=/data/tls/crt '{"name":"ETCD_KEY_FILE","value":"/data/key"}' --auth-token=jwt,priv-key=/data/key --log-outputs=stderr,/data/logs/etcd; do
  begin "a file on the claim, with $setting" "args='$setting'"
  run
  ((!fenced)) || broken "etcd cannot start"
done

begin "files that etcd finds or creates" "args='--cert-file=/opt/data/crt --key-file=/database/key ID_FILE=/data/id --log-outputs=/data/etcd.log'"
finish
! grep -q disarm output || broken "it tells how to give up"

begin "a full claim" full=1
run
grep -q disarm output || broken "it does not tell of the fence"

begin "a wrong cluster domain"
PEER_URL=http://POD.peers.any.svc.wrong:2380 run
((!fenced)) || broken "the cluster is fenced"

begin "a URL in another namespace"
! PEER_URL=http://POD.peers.default.svc:2380 run || broken "it is accepted"

for mistake in size=3000000000 args=--quota-backend-bytes=1000 request_bytes=2000000 txn_ops=129 parts={container/restore,command} image=wrapper args=--config-file=/a args=--{quota-backend-bytes,max-txn-ops}=9999999x args=--max-txn-ops=64 service_owner=store \
  available=Standby service=other labels= partition=1 policy=OrderedReady claims=2 claims=5 'service= selects=app:web' \
  extra={ordinals,subPathExpr,matchExpressions,ownerReferences} args=--{wal-dir,force-new-cluster} config=ETCD_WAL_DIR \
  mount=/data/etcd/member/wal shared=/data peer_service=other args=--initial-cluster=etcd-0=https://etcd-0.peers:2380 \
  args=--listen-peer-urls=https://0.0.0.0:2380 config=ETCD_LISTEN_PEER_URLS:http://0.0.0.0:23800 second=peers publishes={,deleted} \
  args=--listen-client-urls=http://0.0.0.0:4001 'args=--initial-cluster=etcd-0=http://etcd-0.peers:2380, config=listen-peer-urls:https://0.0.0.0:2380'; do
  begin "$mistake" claims=3 "$mistake"
  REPLICAS=3 run
  ((!fenced)) || broken "the cluster is fenced"
done
