#!/usr/bin/env bash
# Moves a StoreCluster's data and clients back to the etcd that it was imported from.
# docs/run/moving-in.md explains the steps and the variables. Arguments, such as --namespace, are passed to kubectl.
set -euo pipefail
: "${CLUSTER:?}" "${STATEFULSET:?}" "${REPLICAS:?}" "${SERVICE:?}" "${DATA_DIR:?}" "${PEER_URL:?}"
: "${CONTAINER:=etcd}" "${CLIENT_PORT:=2379}" "${ETCDUTL:=etcdutl}" "${TIMEOUT_SECONDS:=1800}"

options=("$@")
kube() { kubectl ${options[@]+"${options[@]}"} "$@"; }
field() { kube get "$1" -o "jsonpath={$2}"; }
fail() { echo "go-back: $*" >&2; exit 1; }

etcd=statefulset/$STATEFULSET
[ "$(field "$etcd" .spec.replicas)/$(field "$etcd" .status.replicas)" = 0/0 ] || fail "$etcd must be scaled to 0, and have no Pods"
standby=$(field "kvc/$CLUSTER" .status.standby)
[ -z "$standby" ] || fail "the cut-over of $CLUSTER has not finished"
[ "$(field "kvc/$CLUSTER" .spec.paused)" != true ] || fail "$CLUSTER is paused, so it would be fenced and never stop"

template=.spec.template.spec
container="$template.containers[?(@.name=='$CONTAINER')]"
claim=$(field "$etcd" '.spec.volumeClaimTemplates[0].metadata.name')
old_mount=$(field "$etcd" "$container.volumeMounts[?(@.name=='$claim')]")
mount_path=$(field "$etcd" "$container.volumeMounts[?(@.name=='$claim')].mountPath")
[[ -n $mount_path && $DATA_DIR/ == "${mount_path%/}"/* ]] || fail "the container $CONTAINER has no claim at $DATA_DIR"
# With a claim for its log, etcd would replay the old log on the new data.
[ "$(field "$etcd" '.spec.volumeClaimTemplates[*].metadata.name')" = "$claim" ] || fail "$etcd has several claims for each Pod"
directory=restored-$(date -u +%Y%m%d-%H%M%S)
new_mount="{name: $claim, mountPath: $mount_path, subPath: $directory}"
etcd_image=$(field "$etcd" "$container.image")
security=$(field "$etcd" "$container.securityContext")
inherited=$(for name in securityContext tolerations imagePullSecrets; do echo "  $name: $(field "$etcd" "$template.$name")"; done)

member=$(field "kvc/$CLUSTER" .status.leader)
[ -n "$member" ] || fail "$CLUSTER has no leader"
store_image=$(field "pod/$member" '.spec.containers[0].image')
namespace=$(field "$etcd" .metadata.namespace)
service_patch="[{op: replace, path: /spec/selector, value: $(field "$etcd" .spec.selector.matchLabels)}$(kube get "service/$SERVICE" -o go-template='
  {{- range $i, $port := .spec.ports}}{{if eq (print $port.targetPort) "2379" -}}
  , {op: replace, path: /spec/ports/{{$i}}/targetPort, value: '"$CLIENT_PORT"'}{{end}}{{end}}')]"
etcd_patch="spec: {replicas: $REPLICAS, template: {spec: {containers: [{name: $CONTAINER, volumeMounts: [$new_mount]}]}}}"

pods=() peers=
for ((i = 0; i < REPLICAS; i++)); do
  pods+=("$STATEFULSET-$i")
  peers+=${peers:+,}${pods[i]}=${PEER_URL//POD/${pods[i]}}
  kube get "pvc/$claim-${pods[i]}" >/dev/null
done

# step NAME IMAGE MOUNT WORD...: prints a container.
step() {
  echo "{name: $1, image: '$2', command: [$(printf "'%s'," "${@:4}")], securityContext: ${security:-null}, volumeMounts: [$3, {name: go-back-work, mountPath: /tmp}]}"
}

# The admin port takes a peer's certificate, whatever TLS and passwords the clients have.
ctl() {
  step "$1" "$store_image" '{name: go-back-tls, mountPath: /tls}' ctl "${@:2}" --dial-timeout=1m "--command-timeout=${TIMEOUT_SECONDS}s" \
    "--endpoints=https://$member.$CLUSTER-peer.$namespace.svc:2382" --cacert=/tls/ca.crt --cert=/tls/tls.crt --key=/tls/tls.key
}

delete_pods() { kube delete pods -l "kvorum.io/go-back=$CLUSTER" >/dev/null; }

# restore NAME FIRST_STEP MOUNT DIRECTORY: restores a snapshot beside each claim, and prints the revisions of the users.
restore() {
  local pod deadline=$((SECONDS + TIMEOUT_SECONDS))
  for pod in "${pods[@]}"; do
    cat <<END
---
apiVersion: v1
kind: Pod
metadata: {name: $pod-$1, labels: {kvorum.io/go-back: $CLUSTER, kvorum.io/job-of: $CLUSTER}}
spec:
$inherited
  restartPolicy: Never
  enableServiceLinks: false
  volumes:
    - {name: $claim, persistentVolumeClaim: {claimName: $claim-$pod}}
    - {name: go-back-tls, secret: {secretName: $CLUSTER-peer-bundle}}
    - {name: go-back-work, emptyDir: {}}
  initContainers:
    - $2
    - $(ctl snapshot snapshot save /tmp/snapshot.db)
  containers:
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
    kube logs "$pod" -c users | grep AuthRevision || exit
  done
}

echo "1. Rehearsing, while $CLUSTER takes writes"
delete_pods
kube patch "service/$SERVICE" --type=json -p "$service_patch" --dry-run=server
kube patch "$etcd" -p "$etcd_patch" --dry-run=server
kube patch "kvc/$CLUSTER" --type=merge -p 'spec: {replicas: 0}' --dry-run=server
# With a wrong DATA_DIR, etcd would start empty and without authentication.
finds_data=$(step old-data "$etcd_image" "$old_mount" "$ETCDUTL" snapshot status "$DATA_DIR/member/snap/db")
users_before=$(restore rehearse "$finds_data" "$old_mount" /tmp/rehearsal)

echo "2. Fencing $CLUSTER, and restoring into $directory on each claim"
# The member that has answered the fence has every acknowledged write, so each Pod asks it for both.
users_after=$(restore restore "$(ctl fence migrate fence)" "$new_mount" "$DATA_DIR")
# Changes of users pass the fence, so the snapshots could differ.
[ "$users_before" = "$users_after" ] || fail "users or roles have changed meanwhile; run this again"

echo "3. Stopping $CLUSTER"
# The Service changes first, so that no client logs in at a member that is about to stop.
kube patch "service/$SERVICE" --type=json -p "$service_patch"
kube patch "kvc/$CLUSTER" --type=merge -p 'spec: {replicas: 0}'
kube wait "kvc/$CLUSTER" '--for=jsonpath={.status.health}=Hibernated' "--timeout=${TIMEOUT_SECONDS}s"
kube wait pods -l "kvorum.io/cluster=$CLUSTER,kvorum.io/member" --for=delete "--timeout=${TIMEOUT_SECONDS}s"

echo "4. Starting etcd"
kube patch "$etcd" -p "$etcd_patch"
kube wait "$etcd" "--for=jsonpath={.status.readyReplicas}=$REPLICAS" "--timeout=${TIMEOUT_SECONDS}s"
delete_pods
echo "etcd is back. Keep 'subPath: $directory' on its mount $mount_path."
