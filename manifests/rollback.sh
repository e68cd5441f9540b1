#!/usr/bin/env bash
# Moves a StoreCluster's data and clients back to the etcd that it was imported from.
# docs/run/migration.md explains the steps and the variables. Arguments, such as --namespace, are passed to kubectl.
set -euo pipefail
: "${CLUSTER:?}" "${STATEFULSET:?}" "${REPLICAS:?}" "${SERVICE:?}" "${DATA_DIR:?}" "${PEER_URL:?}"
: "${CONTAINER:=etcd}" "${ACCEPT:=}" "${CLIENT_PORT:=2379}" "${ETCDUTL:=etcdutl}" "${TIMEOUT_SECONDS:=1800}"

options=("$@")
kube() { kubectl ${options[@]+"${options[@]}"} "$@"; }
field() { kube get "$1" -o "jsonpath={$2}"; }
fail() { echo "rollback: $*" >&2; exit 1; }

# Each field is assigned before it is used, because only then does a failed call end the script.
etcd=statefulset/$STATEFULSET store=kvc/$CLUSTER

require_etcd_stopped() {
  [ "$(field "$etcd" .spec.replicas)/$(field "$etcd" .status.replicas)" = 0/0 ] || fail "$etcd must be scaled to 0, and have no Pods"
}

template=.spec.template.spec
container="$template.containers[?(@.name=='$CONTAINER')]"
claim=$(field "$etcd" '.spec.volumeClaimTemplates[0].metadata.name')
old_mount=$(field "$etcd" "$container.volumeMounts[?(@.name=='$claim')]")
mount_path=$(field "$etcd" "$container.volumeMounts[?(@.name=='$claim')].mountPath")
[[ -n $mount_path && $DATA_DIR/ == "${mount_path%/}"/* ]] || fail "the container $CONTAINER has no claim at $DATA_DIR"
# With a claim for its log, etcd would replay the old log on the new data.
[ "$(field "$etcd" '.spec.volumeClaimTemplates[*].metadata.name')" = "$claim" ] || fail "$etcd has several claims for each Pod"
sub_path=$(field "$etcd" "$container.volumeMounts[?(@.name=='$claim')].subPath")

pods=() peers=
for ((i = 0; i < REPLICAS; i++)); do
  pods+=("$STATEFULSET-$i")
  peers+=${peers:+,}${pods[i]}=${PEER_URL//POD/${pods[i]}}
  kube get "pvc/$claim-${pods[i]}" >/dev/null
done
# A member that is left out would start empty at the next scale, and could form a second cluster.
left_out=$(kube get "pvc/$claim-$STATEFULSET-$REPLICAS" --ignore-not-found -o name)
[ -z "$left_out" ] || fail "REPLICAS must be the number of etcd's claims, and leaves out $left_out"

# Step 3 notes the directory as it stops Kvorum. After another edit Kvorum may have run again, so the copy may be old.
# Another StatefulSet has no such directory, and would start empty.
note=$(field "$store" '.metadata.annotations.kvorum\.io/rollback')
generation=$(field "$store" .metadata.generation)
directory=${note%@*}
[ "$note" = "$directory@$generation/$STATEFULSET" ] || directory=restored-$(date -u +%Y%m%d-%H%M%S)
# Every mount of the claim moves, or an init container or a sidecar would see the old data.
containers=$(kube get "$etcd" -o go-template='
  {{- range $kind, $all := .spec.template.spec}}{{if eq $kind "containers" "initContainers"}}{{$kind}}: [
    {{- range $all}}{name: "{{.name}}", volumeMounts: [
      {{- range .volumeMounts}}{{if eq .name "'"$claim"'"}}{mountPath: "{{.mountPath}}", subPath: '"$directory"'}, {{end}}{{end -}}
    ]}, {{end -}}
  ], {{end}}{{end}}')
etcd_patch="spec: {replicas: $REPLICAS, template: {spec: {$containers}}}"

delete_pods() { kube delete pods -l "kvorum.io/rollback=$CLUSTER" >/dev/null; }

start_etcd() {
  kube wait "$store" '--for=jsonpath={.status.health}=Hibernated' "--timeout=${TIMEOUT_SECONDS}s"
  kube wait pods -l "kvorum.io/cluster=$CLUSTER,kvorum.io/member" --for=delete "--timeout=${TIMEOUT_SECONDS}s"
  echo "4. Starting etcd"
  kube patch "$etcd" -p "$etcd_patch"
  kube wait "$etcd" "--for=jsonpath={.status.readyReplicas}=$REPLICAS" "--timeout=${TIMEOUT_SECONDS}s"
  delete_pods
  echo "etcd is back. Keep 'subPath: $directory' on each mount of $claim."
}

[ "$sub_path" = "$directory" ] || require_etcd_stopped
if [ "$note" = "$directory@$generation/$STATEFULSET" ]; then
  replicas=$(field "$etcd" .spec.replicas)
  [[ $replicas != 0 || ($sub_path != "$directory" && $sub_path != restored-????????-??????) || $sub_path < $directory ]] \
    || fail "$etcd has stopped since it came back from $CLUSTER; after another cut-over, set CLUSTER to the new cluster, or else scale etcd up"
  start_etcd
  exit
fi
[[ $note != "$sub_path"@* ]] \
  || fail "etcd is back already, and may have newer data than $CLUSTER; after another cut-over, remove the annotation kvorum.io/rollback of $store"
standby=$(field "$store" .status.standby)
available=$(field "$store" ".status.conditions[?(@.type=='Available')].reason")
[[ -z $standby && $available != Standby ]] || fail "the cut-over of $CLUSTER has not finished"
paused=$(field "$store" .spec.paused)
[ "$paused" != true ] || fail "$CLUSTER is paused, so it would be fenced and never stop"
selector=$(field "$etcd" .spec.selector.matchLabels)
[ -n "$selector" ] || fail "$etcd has no matchLabels for the Service to select"
labels=$(field "$etcd" .spec.template.metadata.labels)
for i in "${!pods[@]}"; do
  labels+=",\"statefulset.kubernetes.io/pod-name\":\"${pods[i]}\",\"apps.kubernetes.io/pod-index\":\"$i\""
done
selects_etcd() {
  local label
  for label in ${1//[{\},]/ }; do
    [[ $labels == *"$label"* ]] || return 1
  done
  [[ $1 == *:* ]]
}
patches=() needs_client_port=
for name in $SERVICE; do
  owner=$(field "service/$name" '.metadata.labels.kvorum\.io/cluster')
  [ -z "$owner" ] || fail "the Service $name belongs to $owner, so the operator would undo the change; give the clients a Service of your own"
  own=$(field "service/$name" .spec.selector)
  edits=
  if ! selects_etcd "$own"; then
    [ "$(field "service/$name" '.spec.selector.kvorum\.io/cluster')" = "$CLUSTER" ] || fail "the Service $name must select $CLUSTER or $etcd"
    own=$(field "service/$name" '.metadata.annotations.kvorum\.io/former-selector')
    # The Service may have been redirected by hand, or etcd's labels may have changed.
    selects_etcd "$own" || own=$selector
    former=$(field "service/$name" '.metadata.annotations.kvorum\.io/former-ports')
    ports=$(kube get "service/$name" -o go-template='{{range $i, $each := .spec.ports}}{{if eq (print .targetPort) "2379" "etcd-client"}}{{$i}}:{{.port}} {{end}}{{end}}')
    for port in $ports; do
      if [[ $former =~ \"${port#*:}\":([^,\}]+) ]]; then target=${BASH_REMATCH[1]}; else target=$CLIENT_PORT needs_client_port=1; fi
      edits+=", {op: test, path: /spec/ports/${port%:*}/port, value: ${port#*:}}, {op: replace, path: /spec/ports/${port%:*}/targetPort, value: $target}"
    done
  fi
  patches+=("[{op: replace, path: /spec/selector, value: $own}$edits]")
done
# Each cut-over may have redirected another Service, even the one by which etcd's members find each other.
redirected=$(kube get services -l '!kvorum.io/cluster' -o "jsonpath={.items[?(@.spec.selector.kvorum\.io/cluster=='$CLUSTER')].metadata.name}")
for name in $redirected; do
  [[ " $SERVICE " == *" $name "* ]] || fail "the Service $name selects $CLUSTER too, and would lead nowhere; set SERVICE='$SERVICE $name', or delete it"
done

# The script knows one shape: Pods count from 0, and all state is in DATA_DIR, on one mount.
unknown=$(field "$etcd" ".spec.ordinals.start}{.spec.selector.matchExpressions}{.metadata.ownerReferences}{$container.volumeMounts[?(@.name=='$claim')].subPathExpr")
[ "${unknown:-0}" = 0 ] || fail "$etcd must have no first ordinal, matchExpressions, owner or subPathExpr, but has $unknown"
mounts=$(field "$etcd" "range $template..volumeMounts[?(@.name=='$claim')]}/{.subPath}{.subPathExpr} {end")
for mount in $mounts; do
  [ "$mount" = "/$sub_path" ] || fail "all mounts of $claim must have the same subPath, but one has '${mount#/}' and etcd's has '$sub_path'"
done
mounts=$(field "$etcd" "$container.volumeMounts[*].mountPath")
# Paths are compared as text, so each must have one spelling. A final slash is common, and ignored.
for path in "$DATA_DIR" $mounts; do
  [[ $path == /* && ! ${path%/}/ =~ /\.?\.?/ ]] || fail "the path $path must be absolute, and have no '//', '.' or '..'"
done
seen=
for path in $mounts; do
  [[ "$seen " != *" ${path%/}/ "* ]] || fail "the container $CONTAINER has two mounts at $path"
  seen+=" ${path%/}/"
done
[[ " $mounts" != *" ${mount_path%/}/"[!\ ]* ]] || fail "the container $CONTAINER has another mount below $mount_path"
settings=$(field "$etcd" "$container.command}{$container.args}{$container.env")
# Only etcd itself, alone in its Pod, is known to start from the new directory. Anything else might put a backup there.
parts=$(kube get "$etcd" -o go-template='
  {{- range .spec.template.spec.initContainers}}container/{{.name}} {{end}}
  {{- range .spec.template.spec.containers}}{{if ne .name "'"$CONTAINER"'"}}container/{{.name}} {{else}}
    {{- with or .command .args}}{{$first := index . 0}}
      {{- if not (or (eq $first "etcd" "/usr/local/bin/etcd") (eq (printf "%.2s" $first) "--"))}}command {{end}}
    {{- else}}entrypoint {{end}}
    {{- range $hook, $_ := .lifecycle}}{{$hook}} {{end}}
    {{- range .envFrom}}{{if and .secretRef (ne (print .prefix) "ETCD_ROOT_")}}secret/{{.secretRef.name}} {{end}}{{end}}
  {{- end}}{{end}}')
etcd_image=$(field "$etcd" "$container.image")
[[ /$etcd_image =~ /etcd([:@][^/]*)?$ ]] || parts+=" image"
read_config_maps() {
  local names name
  names=$(field "$etcd" "$1")
  for name in $names; do
    settings+=$(kube get "configmap/$name" --ignore-not-found -o 'jsonpath={.data}')
  done
}
read_config_maps "$container.envFrom[*].configMapRef.name"
[[ ! $settings =~ config-file|CONFIG_FILE ]] || parts+=" config-file"
[[ ! $settings =~ [[,]\"[a-z-]*\$\( ]] || parts+=" args"
for part in $parts; do
  [[ " $ACCEPT " == *" $part "* ]] \
    || fail "these parts of $etcd are not understood, and may replace the data or remove a member: $parts; if etcd starts from DATA_DIR as it is, list them in ACCEPT"
  [[ ${QUOTA_BYTES:-} && ${MAX_REQUEST_BYTES:-} && ${MAX_TXN_OPS:-} ]] \
    || fail "$part may change etcd's limits; set QUOTA_BYTES, MAX_REQUEST_BYTES and MAX_TXN_OPS to etcd's values"
done
# Scripts and files are searched for mistakes, but give no limit.
[ -z "$parts" ] || read_config_maps "$template.volumes[*].configMap.name"
# What stands between a setting and its value: in a flag, a variable or a file.
is='(","value)?[\"'\'':=, ]+'
# etcd's sample configuration and Bitnami's chart have these settings, and they are off.
off="(force-new-cluster|FORCE_NEW_CLUSTER|ETCD_DISASTER_RECOVERY)${is}(false|no)|wal-dir: *(''|"'\\"\\")?\\n'
while [[ $settings =~ $off ]]; do settings=${settings/"${BASH_REMATCH[0]}"/}; done
[[ ! $settings =~ wal-dir|WAL_DIR|force-new-cluster|FORCE_NEW_CLUSTER|ETCD_DISASTER_RECOVERY ]] \
  || fail "etcd might not start from the restored log; remove its setting ${BASH_REMATCH[0]}"
files='(cert|key|ca|crl|config)-file|(CERT|KEY|CA|CRL|CONFIG|PASSWORD)_FILE|(pub|priv)-key'
[[ ! $settings =~ ($files)$is"${mount_path%/}"/|(outputs|OUTPUTS)$is([a-z]+,)*"${mount_path%/}"/[[:alnum:]_.-]+/ ]] \
  || fail "the restored directory would hide etcd's other files on $claim; move them to another volume: ${BASH_REMATCH[0]}"
# An earlier restore may have left a second database on the claim, which would pass the test restore.
data_dir="(data-dir|ETCD_DATA_DIR)$is" end='[\"'\'' ]' rest=$settings
while [[ $rest =~ $data_dir(/[[:alnum:]_./-]+)$end(.*) ]]; do
  rest=${BASH_REMATCH[4]}
  [ "${BASH_REMATCH[3]%/}" = "${DATA_DIR%/}" ] \
    || fail "etcd has the data-dir ${BASH_REMATCH[3]}, so it may start empty; correct DATA_DIR, or remove that setting if it has no effect"
done

# limit SETTING DEFAULT VARIABLE: prints the smallest of its values. 0 stands for the default, and a negative one for no limit.
limit() {
  local smallest=0 value rest=$settings
  while [[ $rest =~ ($1)(.*) ]]; do
    rest=${BASH_REMATCH[2]}
    [[ $rest =~ ^$is(0|-?[1-9][0-9]*)(\"|$) ]] || fail "etcd's ${1%|*} is not a plain number; set $3 to its value"
    value=${BASH_REMATCH[2]}
    value=$((value < 0 ? 1 << 62 : value ? value : $2))
    smallest=$((smallest && smallest < value ? smallest : value))
  done
  echo $((smallest ? smallest : $2))
}
# Above its quota, etcd would reject all writes.
QUOTA_BYTES=${QUOTA_BYTES:-$(limit 'quota-backend-bytes|QUOTA_BACKEND_BYTES' $((2 << 30)) QUOTA_BYTES)}

# require_limit FIELD FLAG VARIABLE DEFAULT
require_limit() {
  local ours theirs
  theirs=${!3:-$(limit "$2|$3" "$4" "$3")}
  ours=$(field "$store" ".spec.config.$1")
  ((ours <= theirs)) || fail "etcd's $2 is $theirs, so it would reject requests that work today; raise it to $ours, or set $3=$ours to go on"
}
require_limit maxRequestBytes max-request-bytes MAX_REQUEST_BYTES 1572864
require_limit maxTxnOps max-txn-ops MAX_TXN_OPS 128

# require_listener SETTING SCHEME PORT REMEDY: the first three are regular expressions. An unknown setting passes.
require_listener() {
  [[ $settings =~ ($1)$is((https?://[^/\",\ ]+:[0-9]+,?)+) ]] || return 0
  local urls=${BASH_REMATCH[3]}
  [[ $urls, =~ $2://[^,]+:$3, ]] || fail "etcd listens at $urls; $4"
}
[[ -z $needs_client_port || $CLIENT_PORT == *[a-z]* ]] \
  || require_listener 'listen-client-urls|LISTEN_CLIENT_URLS' 'https?' "$CLIENT_PORT" "set CLIENT_PORT to that port, or to the name of a proxy's port"

# With a wrong PEER_URL, etcd would find no quorum after Kvorum has stopped.
namespace=$(field "$etcd" .metadata.namespace)
peer_service=$(field "$etcd" .spec.serviceName)
probes=$(field "$etcd" "$container.readinessProbe}{$container.startupProbe")
# Only a Pod's own name tells its port, because a Service may map one to another.
peer_port= domain=
if [[ $PEER_URL =~ ^https?://POD\.$peer_service(\.$namespace(\.svc(\.[^:]+)?)?)?:[0-9]+$ ]]; then
  peer_port=${PEER_URL##*:} domain=${BASH_REMATCH[3]:-}
  if ((REPLICAS > 1)); then
    publishes=$(field "service/$peer_service" .spec.publishNotReadyAddresses)
    [[ $publishes = true || -z $probes ]] \
      || fail "etcd's members must find each other before they are ready; set publishNotReadyAddresses in the Service $peer_service"
  fi
fi
require_listener 'listen-peer-urls|LISTEN_PEER_URLS' "${PEER_URL%%:*}" "${peer_port:-[0-9]+}" "correct PEER_URL, and etcd's initial-cluster if that is outdated"
if [[ $settings =~ ${pods[0]}=https?://[a-z0-9.-]+:[0-9]+ ]]; then
  for peer in ${peers//,/ }; do
    # A member that was added later may not be listed.
    [[ $settings != *"${peer%%=*}=http"* || "$settings," == *"$peer"[!0-9]* ]] \
      || fail "PEER_URL gives $peer, which etcd's settings lack; they have ${BASH_REMATCH[0]}"
  done
elif [ -z "$peer_port" ]; then
  fail "PEER_URL must have the host POD.$peer_service.$namespace.svc, unless a variable or flag of etcd lists $peers"
fi
echo "Not checked: the image, computed URLs and paths, TLS, the members' names, other settings, NetworkPolicies, and what ACCEPT lists."

partition=$(field "$etcd" .spec.updateStrategy.rollingUpdate.partition)
[ "${partition:-0}" = 0 ] || fail "$etcd would start some Pods on the old data; set its updateStrategy's partition to 0"
policy=$(field "$etcd" .spec.podManagementPolicy)
[[ $policy = Parallel || $REPLICAS = 1 || -z $probes ]] \
  || fail "$etcd starts its Pods one by one, and the first has no quorum; remove its readiness and startup probes until etcd is back"

security=$(field "$etcd" "$container.securityContext")
# On another node than etcd's, a claim of a hostPath volume is another directory.
affinity=$(field "$etcd" "$template.affinity.nodeAffinity")
inherited=
[ -z "$affinity" ] || inherited="  affinity: { nodeAffinity: $affinity }"$'\n'
for name in securityContext tolerations imagePullSecrets nodeName nodeSelector; do
  inherited+="  $name: $(field "$etcd" "$template.$name")"$'\n'
done

member=$(field "$store" .status.leader)
[ -n "$member" ] || fail "$CLUSTER has no leader; if it is scaled to 0, scale it up"
store_image=$(field "pod/$member" '.spec.containers[0].image')

patch_services() {
  local name i=0
  for name in $SERVICE; do
    kube patch "service/$name" --type=json -p "${patches[i++]}" "$@"
  done
}

# step NAME IMAGE MOUNT WORD...: prints a container.
step() {
  echo "{name: $1, image: '$2', command: [$(printf "'%s'," "${@:4}")], securityContext: ${security:-null}, volumeMounts: [$3, {name: rollback-work, mountPath: /tmp}]}"
}

suffix=
# The admin port takes a peer's certificate, whatever TLS and passwords the clients have.
ctl() {
  step "$1" "$store_image" '{name: rollback-tls, mountPath: /tls}' ctl "${@:2}" --dial-timeout=1m "--command-timeout=${TIMEOUT_SECONDS}s" \
    "--endpoints=https://$member.$CLUSTER-peer.$namespace.svc$suffix:2382" --cacert=/tls/ca.crt --cert=/tls/tls.crt --key=/tls/tls.key
}

# Kvorum's name resolves in PEER_URL's cluster domain only if that is right. Its certificate may lack that name.
finds_domain=${domain:+- $(suffix=$domain ctl domain-of-peer-url auth status --insecure-skip-tls-verify)}
# With a wrong DATA_DIR or node, etcd would start empty and without authentication.
finds_data=$(step old-data "$etcd_image" "$old_mount" "$ETCDUTL" snapshot status "$DATA_DIR/member/snap/db")

# restore NAME FENCE_STEP MOUNT DIRECTORY PERCENT_OF_QUOTA: restores a snapshot beside each claim, and prints the revisions of the users.
restore() {
  local pod deadline=$((SECONDS + TIMEOUT_SECONDS))
  for pod in "${pods[@]}"; do
    cat <<END
---
apiVersion: v1
kind: Pod
metadata: {name: $pod-$1, labels: {kvorum.io/rollback: $CLUSTER, kvorum.io/job-of: $CLUSTER}}
spec:
$inherited
  restartPolicy: Never
  enableServiceLinks: false
  volumes:
    - {name: $claim, persistentVolumeClaim: {claimName: $claim-$pod}}
    - {name: rollback-tls, secret: {secretName: $CLUSTER-peer-bundle}}
    - {name: rollback-work, emptyDir: {}}
  initContainers:
    $finds_domain
    - $finds_data
    ${2:+- $2}
    - $(ctl snapshot snapshot save /tmp/snapshot.db)
  containers:
    - $(step size "$etcd_image" "$3" "$ETCDUTL" snapshot status /tmp/snapshot.db --write-out=json)
    - $(ctl users auth status)
    - $(step restore "$etcd_image" "$3" "$ETCDUTL" snapshot restore /tmp/snapshot.db "--data-dir=$4" "--name=$pod" \
      "--initial-cluster=$peers" "--initial-cluster-token=$directory" "--initial-advertise-peer-urls=${PEER_URL//POD/$pod}")
END
  done | kube create -f - >/dev/null || exit
  for pod in "${pods[@]/%/-$1}"; do
    until kube wait "pod/$pod" '--for=jsonpath={.status.phase}=Succeeded' --timeout=5s &>/dev/null; do
      [[ $(field "pod/$pod" .status.phase) =~ Pending|Running|Succeeded && $SECONDS -lt $deadline ]] \
        || fail "the Pod $pod has not succeeded: $(kube logs "$pod" --all-containers --ignore-errors --tail=5 2>&1)"
    done
    [[ $(kube logs "$pod" -c size) =~ \"totalSize\":([0-9]+) ]] || fail "the Pod $pod does not tell the size of the data"
    ((BASH_REMATCH[1] <= QUOTA_BYTES / 100 * $5)) \
      || fail "the data has ${BASH_REMATCH[1]} bytes, over $5% of etcd's quota of $QUOTA_BYTES; raise its quota-backend-bytes, or set QUOTA_BYTES if that is larger"
    kube logs "$pod" -c users | grep AuthRevision || exit
  done
}

echo "1. Testing a restore, while $CLUSTER takes writes"
delete_pods
patch_services --dry-run=server >/dev/null
kube patch "$etcd" -p "$etcd_patch" --dry-run=server >/dev/null
kube patch "$store" --type=merge -p 'spec: {replicas: 0}' --dry-run=server >/dev/null
users_before=$(restore rehearse '' "$old_mount" /tmp/rehearsal 90)

echo "2. Fencing $CLUSTER, and restoring into $directory on each claim"
trap 'echo "rollback: $CLUSTER may be fenced; run this again, or give up with alarm disarm as docs/run/migration.md says" >&2' EXIT
# The member that has answered the fence has every acknowledged write, so each Pod asks it for both.
# etcd's user creates the directory. As a subPath it would belong to root, and some volumes ignore fsGroup.
new_data=${mount_path%/}/$directory${DATA_DIR#"${mount_path%/}"}
users_after=$(restore restore "$(ctl fence migrate fence)" "{name: $claim, mountPath: $mount_path}" "$new_data" 95)
# Changes of users pass the fence, so the snapshots could differ.
[ "$users_before" = "$users_after" ] || fail "users or roles have changed meanwhile; run this again"

require_etcd_stopped

trap - EXIT
echo "3. Stopping $CLUSTER"
# The Service changes first, so that no client logs in at a member that is about to stop.
patch_services
kube patch "$store" --type=merge -p "
metadata: {annotations: {kvorum.io/rollback: $directory@$((generation + 1))/$STATEFULSET}}
spec: {replicas: 0}"
start_etcd
